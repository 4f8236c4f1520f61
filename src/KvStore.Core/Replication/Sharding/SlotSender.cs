namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// The donor's part of a move: sends the keys, then their changes, and the last chunk once every replica has fenced the
/// ranges. Chunks are repeated as in go-back-N.
/// </summary>
internal sealed class SlotSender : MoveTask
{
    /// <summary>The importer applies a chunk in one turn, so this bounds how long its clients wait.</summary>
    private const int ChunkBytes = 64 * 1024;

    private const int StepsPerSlice = 2_048;

    /// <summary>With more changes than this they go before the walk, and the ranges are not fenced yet.</summary>
    private const int FewChanges = 4_096;

    private readonly MoveParts _parts;
    private readonly RangeReader _reader;
    private readonly Queue<SlotChunk> _unacknowledged = new();
    private long _lastNumber;
    private long _startedMs;
    private long _repeatAtMs;
    private MarkerWait _marker;
    private bool _isLastSent;

    public SlotSender(SlotMove move, MoveParts parts)
        : base(move, parts.Store.Map.Pins)
    {
        CorruptStateException.ThrowUnless(!parts.Contents.IsSendingKeys, "Two moves would send keys at once.");
        _parts = parts;
        _reader = new(parts.Contents, move.Region, Math.Min(ChunkBytes, parts.Context.Settings.MessageBytes));
        parts.Contents.IsSendingKeys = true;
        parts.Contents.Keyspace.Changes.Subscribe(_reader.Changes);
        Report = Report with { TotalKeys = parts.Contents.Keyspace.KeysIn(move.Region) };
    }

    /// <summary>The most chunks in flight.</summary>
    public static int Window => 4;

    public override bool HasWork =>
        Report.Stage is MoveStage.Working or MoveStage.Copied
        && !_isLastSent
        && _unacknowledged.Count < Window
        && (_reader.Chunks.Count > 0 || _reader.HasWork(IsThrottled));

    // Only the first copy is throttled. Changes must be sent as fast as they come, or the move would never end.
    private bool IsThrottled =>
        Report.Stage == MoveStage.Working
        && _parts.Store.Map.Plan.EntriesPerSecond is > 0 and var rate
        && _reader.Entries * 1000 > (_parts.Context.ElapsedMs - _startedMs) * rate;

    private bool IsCaughtUp => _reader.HasWalked && _reader.Changes.Count < FewChanges;

    // A value that is being fetched from a peer must not be left behind.
    private bool IsSound => !_parts.Syncs.MayLackValues(Move.Region.Ranges);

    public void OnAck(SlotChunkAck ack)
    {
        while (_unacknowledged.TryPeek(out var first) && first.Number <= ack.Number)
        {
            _unacknowledged.Dequeue();
            PostponeRepeat();
        }
    }

    public override void Settle()
    {
        if (Report.Stage == MoveStage.Failed)
            return;
        if (_parts.Contents.Keyspace.SuspectSlots is { Count: > 0 } suspects
            && suspects.Any(Move.Region.Ranges.ContainsSlot))
            _reader.Changes.Lose("memory corruption was detected in the moving slots");
        if (_reader.Changes.Loss is { } loss && !_isLastSent)
            Enter(MoveStage.Failed, loss);
        else if (Report.Stage == MoveStage.Waiting)
            StartIfAwaited();
        else if (Report.Stage == MoveStage.Working && IsCaughtUp && IsSound)
            Enter(MoveStage.Copied);
        else if (Report.Stage == MoveStage.Copied && !_isLastSent)
            FinishIfFenced();
        if (_unacknowledged.Count == 0 || _parts.Context.ElapsedMs < _repeatAtMs
            || !_parts.Context.Markers.MayRepeat(Move.Importer, ref _marker))
            return;
        PostponeRepeat();
        foreach (var chunk in _unacknowledged)
            _parts.Context.Outbox.SendAtOnce(Move.Importer, chunk);
    }

    public override void Work()
    {
        for (var step = 0; step < StepsPerSlice && _reader.Chunks.Count == 0 && _reader.HasWork(IsThrottled); step++)
        {
            if (!_reader.Step(prefersChanges: IsThrottled || _reader.Changes.Count > FewChanges))
                break;
        }
        if (_reader.Chunks.Count == 0 || !_reader.HasWork(IsThrottled))
            _reader.Seal();
        while (_unacknowledged.Count < Window && _reader.Chunks.TryDequeue(out var records))
            Send(records, isLast: false);
        Report = Report with { Keys = _reader.Keys };
    }

    public override void End()
    {
        _parts.Contents.IsSendingKeys = false;
        _parts.Contents.Keyspace.Changes.Unsubscribe(_reader.Changes);
    }

    private void StartIfAwaited()
    {
        if (_parts.Directory.Find(Move.Importer)?.Move is not { Stage: MoveStage.Working } importer
            || importer.Attempt != Move.Attempt)
            return;
        _startedMs = _parts.Context.ElapsedMs;
        Enter(MoveStage.Working);
    }

    private void FinishIfFenced()
    {
        var map = _parts.Store.Map;
        if (map.Move?.Phase != MovePhase.Fenced || !_parts.Barrier.HasPassed(map.Epoch) || !IsSound)
            return;
        _reader.Seal();
        if (_reader.Chunks.Count > 0 || _reader.HasWork(isThrottled: false) || _unacknowledged.Count >= Window)
            return;
        Send(ReadOnlyMemory<byte>.Empty, isLast: true);
    }

    private void Send(ReadOnlyMemory<byte> records, bool isLast)
    {
        CorruptStateException.ThrowUnless(
            !_isLastSent && _unacknowledged.Count < Window, "A chunk would follow the last one, or exceed the window.");
        _isLastSent = isLast;
        if (_unacknowledged.Count == 0)
            PostponeRepeat();
        var chunk = new SlotChunk(Move.Attempt, ++_lastNumber, _parts.Context.Clock.Last, isLast, records);
        _unacknowledged.Enqueue(chunk);
        _parts.Context.Outbox.SendAtOnce(Move.Importer, chunk);
    }

    private void PostponeRepeat() =>
        (_repeatAtMs, _marker) = (_parts.Context.ElapsedMs + _parts.Context.Settings.StatusIntervalMs, default);
}

using KvStore.Core.Storage.Cold;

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

    /// <summary>A move that has not advanced for this long is reported.</summary>
    private const long StallMs = 10_000;

    private readonly MoveParts _parts;
    private readonly RangeReader _reader;
    private readonly Convergence _convergence;
    private readonly Queue<SlotChunk> _unacknowledged = new();
    private long _lastNumber;
    private long _startedMs;
    private long _repeatAtMs;
    private long _awaitedSinceMs;
    private MarkerWait _marker;
    private bool _isLastSent;
    private bool _isTurnOfSmall;
    private long? _lastBeforeFence;
    private StreamMark? _streamAtFence;

    public SlotSender(SlotMove move, MoveParts parts)
        : base(move, parts.Store.Map.Pins)
    {
        CorruptStateException.ThrowUnless(!parts.Contents.IsSendingKeys, "Two moves would send keys at once.");
        _parts = parts;
        var chunkBytes = Math.Min(ChunkBytes, parts.Context.Settings.MessageBytes);
        _reader = new(parts, move.Region, chunkBytes);
        _convergence = new(move, parts, _reader);
        parts.Contents.IsSendingKeys = true;
        parts.Contents.Keyspace.Changes.Subscribe(_reader.Changes);
        Report = Report with { TotalKeys = parts.Contents.Keyspace.KeysIn(move.Region) };
    }

    /// <summary>The most chunks in flight.</summary>
    public static int Window => 4;

    public override bool HasWork => Report.Stage is MoveStage.Working or MoveStage.Copied && MaySend && HasRecords;

    /// <summary>Why the move makes no progress; null if it does.</summary>
    public MoveStall? Stall
    {
        get
        {
            if (SilenceMs >= StallMs)
                return new(IsOutrun: false, _reader.BulkKey);
            if (_parts.Context.RunningMs - _convergence.OutrunAtMs >= StallMs)
                return new(IsOutrun: true, _reader.BulkKey);
            return null;
        }
    }

    private bool MaySend => !_isLastSent && _unacknowledged.Count < Window;

    private bool HasRecords => Chunks.Count > 0 || CanRead;

    private long SilenceMs => _unacknowledged.Count == 0 ? 0 : _parts.Context.RunningMs - _awaitedSinceMs;

    private Queue<byte[]> Chunks => _reader.Encoder.Chunks;

    private bool CanRead => _reader.HasWork(IsThrottled) && _parts.Context.NowMs >= _reader.Encoder.AwaitedMs;

    // Only the first copy is throttled. Changes must be sent as fast as they come, or the move would never end.
    private bool IsThrottled => !_reader.HasWalked && (_reader.AwaitsDisk || IsAheadOfRate);

    private bool IsAheadOfRate =>
        _parts.Store.Map.Plan.EntriesPerSecond is > 0 and var rate
        && _reader.Entries * 1000 > (_parts.Context.ElapsedMs - _startedMs) * rate;

    // A value that is being fetched from a peer must not be left behind.
    private bool IsSound => !_parts.Syncs.MayLackValues(Move.Region.Ranges);

    public void OnAck(SlotChunkAck ack)
    {
        while (_unacknowledged.TryPeek(out var first) && first.Number <= ack.Number)
        {
            _unacknowledged.Dequeue();
            _awaitedSinceMs = _parts.Context.RunningMs;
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
        else if (!_isLastSent)
            Advance();
        if (_unacknowledged.Count == 0 || _parts.Context.ElapsedMs < _repeatAtMs
            || !_parts.Context.Markers.MayRepeat(Move.Importer, ref _marker))
            return;
        PostponeRepeat();
        foreach (var chunk in _unacknowledged)
            _parts.Context.Outbox.SendAtOnce(Move.Importer, chunk);
    }

    public override void Work()
    {
        _reader.Changes.Measure();
        // The bulk work gets at least every other slice, so that it ends under any load.
        _isTurnOfSmall = !_isTurnOfSmall && _reader.Changes.SmallBytes > _reader.FewBytes / 2;
        for (var step = 0; step < StepsPerSlice && Chunks.Count == 0 && _reader.HasWork(IsThrottled); step++)
        {
            if (!TryStep())
                break;
        }
        if (Chunks.Count == 0 || !_reader.HasWork(IsThrottled))
            _reader.Encoder.Seal();
        while (_unacknowledged.Count < Window && Chunks.TryDequeue(out var records))
            Send(records, isLast: false);
        Report = Report with { Keys = _reader.Keys };
    }

    public override void End()
    {
        _parts.Contents.IsSendingKeys = false;
        _parts.Contents.Keyspace.Changes.Unsubscribe(_reader.Changes);
    }

    private bool TryStep()
    {
        try
        {
            return _reader.Step(prefersSmall: IsThrottled || _isTurnOfSmall);
        }
        catch (UnreadableValueException error)
        {
            _reader.Changes.Lose(error.WithoutKey);
            return false;
        }
    }

    private void StartIfAwaited()
    {
        if (_parts.Directory.Find(Move.Importer)?.Move is not { Stage: MoveStage.Working } importer
            || importer.Attempt != Move.Attempt)
            return;
        _startedMs = _parts.Context.ElapsedMs;
        Enter(MoveStage.Working);
    }

    private void Advance()
    {
        _reader.Changes.Measure();
        var backlogBytes = _reader.BacklogBytes + _unacknowledged.Sum(static chunk => (long)chunk.Records.Length);
        if (SilenceMs < HeldWriters.LeaseMs)
            _convergence.Settle(backlogBytes);
        // A large write withdraws the request for a fence.
        var isCaughtUp = _reader.HasWalked && backlogBytes < _reader.FewBytes && IsSound;
        if (isCaughtUp != (Report.Stage == MoveStage.Copied))
            Report = Report with { Stage = isCaughtUp ? MoveStage.Copied : MoveStage.Working };
        if (isCaughtUp)
            FinishIfFenced();
    }

    // A boundary could otherwise drop a write that has moved, and its request would run again in the other group.
    private bool AreOwnWritesCopied()
    {
        if (_parts.Context.UsesTerms)
            return _parts.Commits.StandingOf(_streamAtFence ??= _parts.Commits.Request()) == CommitStanding.Committed;
        var copies = _parts.Stream.CopyWait;
        _lastBeforeFence ??= copies is { HasBoundaries: true, MustWait: true } ? copies.Request() : 0;
        return copies.Released >= _lastBeforeFence;
    }

    private void FinishIfFenced()
    {
        var map = _parts.Store.Map;
        if (map.Move?.Phase != MovePhase.Fenced || !_parts.Barrier.HasPassed(map.Epoch))
            return;
        if (!AreOwnWritesCopied())
            return;
        if (!_reader.HasWork(isThrottled: false))
            _reader.QueueDeadlines();
        _reader.Encoder.Seal();
        // The last chunk tells the importer that it has every change.
        if (Chunks.Count > 0 || _reader.HasWork(isThrottled: false))
            return;
        if (MaySend && _reader.Changes.Loss is null)
            Send(ReadOnlyMemory<byte>.Empty, isLast: true);
    }

    private void Send(ReadOnlyMemory<byte> records, bool isLast)
    {
        CorruptStateException.ThrowUnless(MaySend, "A chunk would follow the last one, or exceed the window.");
        _isLastSent = isLast;
        if (_unacknowledged.Count == 0)
        {
            _awaitedSinceMs = _parts.Context.RunningMs;
            PostponeRepeat();
        }
        var chunk = new SlotChunk(Move.Attempt, ++_lastNumber, _parts.Context.Clock.Last, isLast, records);
        _unacknowledged.Enqueue(chunk);
        _parts.Context.Outbox.SendAtOnce(Move.Importer, chunk);
    }

    private void PostponeRepeat() =>
        (_repeatAtMs, _marker) = (_parts.Context.ElapsedMs + _parts.Context.Settings.StatusIntervalMs, default);
}

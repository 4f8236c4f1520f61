using System.Buffers.Binary;
using KvStore.Core.Log;
using KvStore.Core.Replication.LogItems;

namespace KvStore.History.Replay;

/// <summary>A state from which the log can be replayed: a snapshot, or the empty start of the first segment.</summary>
internal sealed record ReplayBase(LogPosition Position, HistoryFile? Snapshot, LogHeader Header);

/// <summary>Takes an item, with its record's position and its index there. Returns false to stop the reading.</summary>
internal delegate bool ItemHandler(LogItem item, LogPosition record, int index);

/// <summary>The files of one source, read as items. An item's memory is valid only during its call.</summary>
internal sealed class SourceLog(IHistorySource source, Action<int> onRead, CancellationToken cancellation)
{
    private readonly Dictionary<long, (HistoryFile File, LogHeader Header)> _segments = [];

    // By the number of the previous segment. A restart's segment replaces the spare one.
    private readonly Dictionary<long, LogHeader> _successors = [];
    private long _completeUntilMs;
    private bool _lacksLastHeader;

    public string Name => source.Name;

    public string? Group => source.Group;

    /// <summary>Whether only its last marker tells how long the node ran.</summary>
    public bool IsStopped => source.CompleteUntilMs is null;

    /// <summary>In the order of the log.</summary>
    public List<ReplayBase> Bases { get; } = [];

    /// <summary>The files that could not be used, and why.</summary>
    public List<string> Problems { get; } = [];

    /// <summary>Runs a read. If the source is at fault, this notes the problem and returns false.</summary>
    public async Task<bool> TryAsync(Func<Task> read, Func<bool>? isCallersFault = null)
    {
        try
        {
            await read();
            return true;
        }
        catch (Exception error)
            when (error is IOException or FormatException or CorruptLogException && isCallersFault?.Invoke() != true)
        {
            Problems.Add($"{Name}: {error.Message.TrimEnd('.')}");
            return false;
        }
    }

    public async Task ListAsync()
    {
        var files = await source.ListAsync(cancellation);
        _completeUntilMs = source.CompleteUntilMs ?? 0;
        foreach (var file in files)
        {
            var isRead = await TryAsync(() => AddAsync(file));
            if (LogFormat.TrySegment(file.Name, out _))
                _lacksLastHeader = !isRead;
        }
        if (Bases.Count == 0 && _segments.Count > 0)
            throw new IOException($"the snapshot or the segment before {_segments.First().Value.File.Name} is missing");
    }

    public async Task ReadSnapshotAsync(ReplayBase from, Action<LogItem> take)
    {
        if (from.Snapshot is null)
            return;
        // A checksum covers its record's offset, so no block can be missing before the end.
        var file = new RecordFile(source, from.Snapshot, from.Header.Number, LogHeader.Size);
        while ((await file.ReadAsync(cancellation) ?? throw file.Damage()) is (LogRecordKind.Block, var payload))
        {
            onRead(payload.Length);
            foreach (var item in LogItemCodec.ReadAll(payload))
                take(FirstFormat.Convert(item, from.Header.Version));
        }
    }

    /// <summary>Reads the log after a base.</summary>
    /// <param name="from">The base.</param>
    /// <param name="take">Gets the items.</param>
    /// <param name="onEnd">Is called after the last item of each process, with a time that it lived to, or 0.</param>
    public async Task ReadAsync(ReplayBase from, ItemHandler take, Action<long> onEnd)
    {
        for (var at = from.Position; at.Segment != 0;)
            at = new(await ReadSegmentAsync(at, from, take, onEnd), LogHeader.Size);
    }

    // Returns the number of the next segment, or 0.
    private async Task<long> ReadSegmentAsync(LogPosition at, ReplayBase from, ItemHandler take, Action<long> onEnd)
    {
        if (!_segments.TryGetValue(at.Segment, out var segment) || segment.Header.Replica != from.Header.Replica)
            throw Missing(at.Segment);
        var file = new RecordFile(source, segment.File, at.Segment, at.Offset);
        var next = _successors.GetValueOrDefault(at.Segment);
        var restarts = next.Before.Offset > 0;
        for (; !restarts || at < next.Before; at = file.Position)
        {
            if (await file.ReadAsync(cancellation) is not var (kind, payload))
            {
                // Only a stopped node's segment may be listed with unwritten space.
                if (restarts || (!IsStopped && at.Offset < segment.File.Length) || await HasRecordsAsync(next.Number))
                    throw file.Damage();
                var later = _segments.Keys.Where(n => n > Math.Max(at.Segment, next.Number)).DefaultIfEmpty().Min();
                onEnd(later == 0 && !_lacksLastHeader ? _completeUntilMs : 0);
                return later == 0 ? 0 : throw Missing(_segments[later].Header.Before.Segment);
            }
            if (kind == LogRecordKind.Seal)
                return BinaryPrimitives.ReadInt64LittleEndian(payload.Span);
            onRead(payload.Length);
            var index = 0;
            foreach (var item in LogItemCodec.ReadAll(payload))
            {
                if (!take(FirstFormat.Convert(item, segment.Header.Version), at, index++))
                    return 0;
            }
        }
        onEnd(0);
        return next.Number;
    }

    private static IOException Missing(long segment) => new($"{LogFormat.SegmentName(segment)} is missing");

    private async Task<bool> HasRecordsAsync(long number) => _segments.TryGetValue(number, out var segment)
        && await new RecordFile(source, segment.File, number, LogHeader.Size).ReadAsync(cancellation) is not null;

    private async Task AddAsync(HistoryFile file)
    {
        var isSegment = LogFormat.TrySegment(file.Name, out var number);
        if (file.Length == 0 || (!isSegment && !LogFormat.TrySnapshot(file.Name, out number)))
            return;
        var kind = isSegment ? LogFileKind.Segment : LogFileKind.Snapshot;
        var header = await RecordFile.ReadHeaderAsync(source, file, kind, number, cancellation)
            ?? throw new IOException($"the header of {file.Name} is damaged");
        if (!isSegment)
        {
            Bases.Add(new(header.Before, file, header));
            return;
        }
        (_segments[number], _successors[header.Before.Segment]) = ((file, header), header);
        if (header.Before.Segment == 0 && _segments.Count == 1)
            Bases.Add(new(new(number, LogHeader.Size), Snapshot: null, header));
    }
}

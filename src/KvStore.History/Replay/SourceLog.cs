using System.Buffers.Binary;
using KvStore.Core;
using KvStore.Core.Log;
using KvStore.Core.Log.Reading;
using KvStore.Core.Replication.LogItems;

namespace KvStore.History.Replay;

/// <summary>A state from which the log can be replayed: a snapshot, or the empty start of the first segment.</summary>
internal sealed record ReplayBase(LogPosition Position, HistoryFile? Snapshot, LogHeader Header);

/// <summary>Takes an item, with its record's position and its index there. Returns false to stop the reading.</summary>
internal delegate bool ItemHandler(LogItem item, LogPosition record, int index);

/// <summary>The files of one source, read as items. An item's memory is valid only during its call.</summary>
internal sealed class SourceLog(IHistorySource source, Action<int> onRead, CancellationToken cancellation)
{
    private readonly SegmentChain _segments = new();
    private long _completeUntilMs;

    public string Name => source.Name;

    public string? Group => source.Group;

    /// <summary>Whether only its last marker tells how long the node ran.</summary>
    public bool IsStopped { get; private set; }

    /// <summary>The time at which an archive's chain ends; null for any other source.</summary>
    public long? ArchivedUntilMs => source.IsRunningNode ? null : source.CompleteUntilMs;

    /// <summary>Whether the header of its last segment is unreadable.</summary>
    public bool LacksLastHeader { get; private set; }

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
        (_completeUntilMs, IsStopped) = (source.CompleteUntilMs ?? 0, source.CompleteUntilMs is null);
        foreach (var file in files)
        {
            var isRead = await TryAsync(() => AddAsync(file));
            if (LogFormat.TrySegment(file.Name, out _))
                LacksLastHeader = !isRead;
        }
        if (Bases.Count == 0 && _segments.Files.FirstOrDefault() is { } first)
            throw new IOException($"the snapshot or the segment before {first.Name} is missing");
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

    /// <summary>Reads the log.</summary>
    /// <param name="from">The position of a record.</param>
    /// <param name="replica">The writer of all its segments; null for any.</param>
    /// <param name="take">Gets the items.</param>
    /// <param name="onEnd">Is called after the last item of each process, with a time that it lived to, or 0.</param>
    public async Task ReadAsync(LogPosition from, ReplicaId? replica, ItemHandler take, Action<long>? onEnd = null)
    {
        for (var at = from; at.Segment != 0;)
        {
            if (_segments.Find(at.Segment) is not { Header: { } header } segment
                || header.Replica != (replica ?? header.Replica))
                throw Missing(at.Segment);
            at = new(await ReadSegmentAsync(segment, at, take, onEnd), LogHeader.Size);
        }
    }

    /// <summary>Reads the header of a listed file. Call it in ordinal order.</summary>
    public async Task AddAsync(HistoryFile file)
    {
        var isSegment = LogFormat.TrySegment(file.Name, out var number);
        if (file.Length == 0 || (!isSegment && !LogFormat.TrySnapshot(file.Name, out number)))
            return;
        var kind = isSegment ? LogFileKind.Segment : LogFileKind.Snapshot;
        var header = await RecordFile.ReadHeaderAsync(source, file, kind, number, cancellation);
        if (!isSegment)
        {
            Bases.Add(new(header.Before, file, header));
            return;
        }
        _segments.Add(new(number, header, file.Length));
        if (header.Before.Segment == 0 && _segments.Files.Count == 1)
            Bases.Add(new(new(number, LogHeader.Size), Snapshot: null, header));
    }

    private static CorruptLogException Missing(long segment) =>
        new($"{LogFormat.SegmentName(segment)} is missing") { File = LogFormat.SegmentName(segment) };

    // Returns the number of the next segment, or 0.
    private async Task<long> ReadSegmentAsync(Segment segment, LogPosition at, ItemHandler take, Action<long>? onEnd)
    {
        var (file, next) = (Open(segment, at.Offset), _segments.After(at.Segment));
        var restarts = next?.EndOfPrevious > 0;
        for (; !restarts || at.Offset < next!.EndOfPrevious; at = at with { Offset = file.Offset })
        {
            if (await file.ReadAsync(cancellation) is not var (kind, payload))
            {
                // Only a stopped node's segment may be listed with unwritten space.
                if (restarts || (!IsStopped && at.Offset < segment.Length)
                    || (next is not null && await Open(next, LogHeader.Size).ReadAsync(cancellation) is not null))
                    throw file.Damage();
                var later = _segments.Files.FirstOrDefault(other => other.Number > (next ?? segment).Number);
                onEnd?.Invoke(later is null && !LacksLastHeader ? _completeUntilMs : 0);
                return later is null ? 0 : throw Missing(later.Header!.Value.Before.Segment);
            }
            if (kind == LogRecordKind.Seal)
                return BinaryPrimitives.ReadInt64LittleEndian(payload.Span);
            onRead(payload.Length);
            var index = 0;
            foreach (var item in LogItemCodec.ReadAll(payload))
            {
                if (!take(FirstFormat.Convert(item, segment.Header!.Value.Version), at, index++))
                    return 0;
            }
        }
        onEnd?.Invoke(0);
        return next.Number;
    }

    private RecordFile Open(Segment segment, long offset) =>
        new(source, new(segment.Name, segment.Length), segment.Number, offset);
}

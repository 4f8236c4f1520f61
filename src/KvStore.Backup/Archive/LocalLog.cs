using KvStore.Core.Log;
using KvStore.Core.Replication.LogItems;
using KvStore.History;
using KvStore.History.Replay;

namespace KvStore.Backup.Archive;

/// <summary>One listing of the uploading node's files.</summary>
internal sealed class LocalLog
{
    private readonly IHistorySource _source;

    public LocalLog(IHistorySource source, IReadOnlyList<HistoryFile> files, long untilMs)
    {
        (_source, UntilMs) = (source, untilMs);
        foreach (var file in files)
        {
            if (LogFormat.TrySegment(file.Name, out var number))
                Segments[number] = file.Length;
            else if (LogFormat.TrySnapshot(file.Name, out number))
                Snapshots[number] = file.Length;
        }
    }

    /// <summary>The files have all that was logged up to this Unix time.</summary>
    public long UntilMs { get; }

    /// <summary>The length of each segment, by its number.</summary>
    public SortedList<long, long> Segments { get; } = [];

    /// <summary>The length of each snapshot, by its number.</summary>
    public SortedList<long, long> Snapshots { get; } = [];

    /// <summary>The latest start that covers a time. If none does, the latest of all, to protect the present.</summary>
    public async Task<StartMark?> FindStartAsync(ChainId chain, long timeMs, CancellationToken cancellation)
    {
        StartMark? latest = null;
        foreach (var snapshot in Snapshots.Keys.Reverse().Append(0))
        {
            var start = await StartAtAsync(chain, snapshot, cancellation);
            if (!Segments.ContainsKey(start.Segment))
                continue;
            if (start.TimeMs <= timeMs)
                return start;
            latest ??= start;
        }
        return latest;
    }

    public async Task<StartMark> StartAtAsync(ChainId chain, long snapshot, CancellationToken cancellation)
    {
        if (snapshot == 0)
            return new(chain, await FirstTimeAsync(1, cancellation), Snapshot: 0, Segment: 1);
        var file = new HistoryFile(LogFormat.SnapshotName(snapshot), Snapshots[snapshot]);
        var header = await RecordFile.ReadHeaderAsync(_source, file, LogFileKind.Snapshot, snapshot, cancellation)
            ?? throw new IOException($"the header of {file.Name} is damaged");
        // The last block has the time of the snapshot's end.
        var (head, lastBlock) = (new byte[LogRecord.HeadBytes], (long)LogHeader.Size);
        for (var offset = lastBlock; ;)
        {
            await ReadAsync(file.Name, offset, head, cancellation);
            if (!LogRecord.TryReadHead(head, snapshot, offset, out var record))
                throw new IOException($"{file.Name} is damaged at offset {offset}");
            if (record.Kind != LogRecordKind.Block)
                break;
            (lastBlock, offset) = (offset, offset + record.Size);
        }
        var endMs = await TimeInAsync(new(_source, file, snapshot, lastBlock), LogRecordKind.Block, cancellation);
        return new(chain, endMs, snapshot, header.Before.Segment);
    }

    public async Task ReadAsync(string file, long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        for (var done = 0; done < buffer.Length;)
        {
            var read = await _source.ReadAsync(file, offset + done, buffer[done..], cancellation);
            done += read > 0 ? read : throw new IOException($"{file} of {_source.Name} is truncated");
        }
    }

    private Task<long> FirstTimeAsync(long segment, CancellationToken cancellation)
    {
        var file = new HistoryFile(LogFormat.SegmentName(segment), Segments.GetValueOrDefault(segment));
        return TimeInAsync(new(_source, file, segment, LogHeader.Size), LogRecordKind.Batch, cancellation);
    }

    // Files from before the history began have no marker. A later time is safe: it only makes pruning keep more.
    private async Task<long> TimeInAsync(RecordFile file, LogRecordKind kind, CancellationToken cancellation)
    {
        while (await file.ReadAsync(cancellation) is { } record && record.Kind == kind)
        {
            if (LogItemCodec.ReadAll(record.Payload).OfType<TimeItem>().FirstOrDefault() is { } marker)
                return marker.UnixMs;
        }
        return UntilMs;
    }
}

using KvStore.Core.Log;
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

    /// <summary>A file from before the history began counts from now, which only makes pruning keep more.</summary>
    public async Task<StartMark> StartAtAsync(ChainId chain, long snapshot, CancellationToken cancellation)
    {
        if (snapshot == 0)
        {
            var first = new HistoryFile(LogFormat.SegmentName(1), Segments.GetValueOrDefault(1));
            var beginMs = await StartTimes.OfSegmentAsync(_source, first, 1, cancellation) ?? UntilMs;
            return new(chain, beginMs, Snapshot: 0, Segment: 1);
        }
        var file = new HistoryFile(LogFormat.SnapshotName(snapshot), Snapshots[snapshot]);
        var header = await RecordFile.ReadHeaderAsync(_source, file, LogFileKind.Snapshot, snapshot, cancellation);
        var endMs = await StartTimes.OfSnapshotAsync(_source, file, snapshot, cancellation) ?? UntilMs;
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
}

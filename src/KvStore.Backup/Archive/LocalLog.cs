using KvStore.Core.Log;
using KvStore.Core.Replication.LogItems;
using KvStore.History;
using KvStore.History.Replay;

namespace KvStore.Backup.Archive;

/// <summary>
/// One listing of the uploading node's files. Its checks use a restore's reader, and throw a
/// <see cref="CorruptLogException"/> that names the file.
/// </summary>
internal sealed class LocalLog
{
    private readonly IHistorySource _source;
    private SourceLog? _reader;

    public LocalLog(IHistorySource source, IEnumerable<HistoryFile> files, long untilMs)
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
        var endMs = await StartTimes.OfSnapshotAsync(_source, file, cancellation) ?? UntilMs;
        return new(chain, endMs, snapshot, header.Before.Segment);
    }

    /// <summary>Checks the log's records from one, up to the first at or after a position.</summary>
    /// <param name="from">The position of a record, which is never before that of an earlier call.</param>
    /// <param name="to">The position.</param>
    /// <param name="onIntact">Gets the position of intact records, and a time that the log before each covers.</param>
    /// <param name="cancellation">Stops the work.</param>
    /// <returns>The position at which the check goes on.</returns>
    public async Task<LogPosition> CheckLogAsync(
        LogPosition from, LogPosition to, Action<LogPosition, long> onIntact, CancellationToken cancellation)
    {
        if (_reader is null)
        {
            _reader = new(_source, static _ => { }, cancellation);
            foreach (var (number, length) in Segments.Where(segment => segment.Key >= from.Segment))
                await _reader.AddAsync(new(LogFormat.SegmentName(number), length));
        }
        var next = new LogPosition(Segments.Keys[^1], Segments.Values[^1]);
        await _reader.ReadAsync(from, replica: null, (item, record, index) =>
        {
            if (item is TimeItem time && index == 0)
                onIntact(record, time.UnixMs - 1);
            if (record >= to)
                next = record;
            return record < to;
        });
        return next;
    }

    /// <summary>Checks a snapshot's records between two offsets, and returns where the check goes on.</summary>
    public Task<long> CheckSnapshotAsync(long snapshot, long from, long to, CancellationToken cancellation) =>
        new RecordFile(_source, new(LogFormat.SnapshotName(snapshot), Snapshots[snapshot]), snapshot, from)
            .CheckSnapshotAsync(to, cancellation);

    public async Task ReadAsync(string file, long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        for (var done = 0; done < buffer.Length;)
        {
            var read = await _source.ReadAsync(file, offset + done, buffer[done..], cancellation);
            done += read > 0 ? read : throw new IOException($"{file} of {_source.Name} is truncated");
        }
    }
}

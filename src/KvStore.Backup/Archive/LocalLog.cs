using KvStore.Core.Log;
using KvStore.History;

namespace KvStore.Backup.Archive;

/// <summary>One listing of the uploading node's files.</summary>
internal sealed class LocalLog
{
    private readonly IHistorySource _source;
    private readonly Func<string?, long> _writtenAtMs;

    public LocalLog(IHistorySource source, IReadOnlyList<HistoryFile> files, Func<string?, long> writtenAtMs)
    {
        (_source, _writtenAtMs) = (source, writtenAtMs);
        foreach (var file in files)
        {
            if (LogFormat.TrySegment(file.Name, out var number))
                Segments[number] = file.Length;
            else if (LogFormat.TrySnapshot(file.Name, out number))
                Snapshots[number] = file.Length;
        }
        // A spare segment is created while the one before it still grows.
        while (Segments.Count > 0 && Segments.Values[^1] <= LogHeader.Size)
            Segments.RemoveAt(Segments.Count - 1);
    }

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
            return new(chain, _writtenAtMs(null), Snapshot: 0, Segment: 1);
        var (file, header) = (LogFormat.SnapshotName(snapshot), new byte[LogHeader.Size]);
        await ReadAsync(file, 0, header, cancellation);
        var before = LogHeader.BeforeOf(header) ?? throw new IOException($"the header of {file} is damaged");
        return new(chain, _writtenAtMs(file), snapshot, before.Segment);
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

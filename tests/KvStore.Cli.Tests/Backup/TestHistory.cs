using KvStore.Core.Binary;
using KvStore.Core.Log;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.TestKit;
using KvStore.History;

namespace KvStore.Cli.Tests.Backup;

/// <summary>A node's log files in memory, written item by item.</summary>
internal sealed class TestHistory : IHistorySource
{
    private long _segment;
    private long _snapshot;

    public TestHistory() => BeginSegment(default);

    public string Name => "n1";

    public bool IsRunningNode => CompleteUntilMs is not null;

    public long? CompleteUntilMs { get; set; }

    public SortedDictionary<string, List<byte>> Files { get; } = new(StringComparer.Ordinal);

    public long BytesRead { get; private set; }

    public long ReadableBytes { get; set; } = long.MaxValue;

    public LogPosition End => new(_segment, Segment.Count);

    private List<byte> Segment => Files[LogFormat.SegmentName(_segment)];

    public TestHistory At(long unixMs, params IEnumerable<LogItem> items)
    {
        Append(Segment, _segment, LogRecordKind.Batch, Encode([new TimeItem(unixMs), .. items]));
        return this;
    }

    public TestHistory Seal()
    {
        Append(Segment, _segment, LogRecordKind.Seal, BitConverter.GetBytes(_segment + 1));
        return BeginSegment(new(_segment, 0));
    }

    public TestHistory Restart() => BeginSegment(End);

    public void AddSnapshot(LogPosition from, params IEnumerable<LogItem> items)
    {
        List<byte> file = [.. new LogHeader(LogFileKind.Snapshot, ++_snapshot, new(1), from).ToArray()];
        Append(file, _snapshot, LogRecordKind.Block, Encode(items));
        Append(file, _snapshot, LogRecordKind.SnapshotEnd, new byte[16]);
        Files[LogFormat.SnapshotName(_snapshot)] = file;
    }

    public Task<IReadOnlyList<HistoryFile>> ListAsync(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<HistoryFile>>([.. Files.Select(f => new HistoryFile(f.Key, f.Value.Count))]);

    // In short reads, which end within records.
    public ValueTask<int> ReadAsync(string file, long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        if (BytesRead >= ReadableBytes)
            throw new FileNotFoundException("pruned");
        var count = Math.Min(Math.Min(buffer.Length, 4_001), Files[file].Count - (int)offset);
        Files[file].Slice((int)offset, count).CopyTo(buffer.Span);
        BytesRead += count;
        return new(count);
    }

    private static byte[] Encode(IEnumerable<LogItem> items)
    {
        var bytes = new ByteWriter();
        foreach (var item in items)
            item.Write(bytes);
        return bytes.ToArray();
    }

    private static void Append(List<byte> file, long number, LogRecordKind kind, byte[] payload) =>
        file.AddRange(LogRecords.Encode(new(number, file.Count), kind, payload));

    private TestHistory BeginSegment(LogPosition before)
    {
        var header = new LogHeader(LogFileKind.Segment, ++_segment, new(1), before);
        Files[LogFormat.SegmentName(_segment)] = [.. header.ToArray()];
        return this;
    }
}

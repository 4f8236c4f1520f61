using System.Buffers;
using System.Buffers.Binary;
using KvStore.Commands.Values.Rdb;
using KvStore.DataTypes.Streams.Storage;

namespace KvStore.DataTypes.Streams;

/// <summary>DUMP of a stream, in Redis 7.0's encoding. <see cref="StreamDumpReader"/> has the grammar.</summary>
internal static class StreamDumpWriter
{
    // Redis's default sizes of a node.
    private const int NodeEntries = 100;
    private const int NodeBytes = 4096;

    public static void Write(StoredStream stream, DumpOutput output)
    {
        var entries = stream.Entries;
        var nodes = CountNodes(entries, out var bytes);
        output.ThrowIfTooLong(bytes);
        output.Begin(StreamDumpReader.WithCounters);
        RdbText.WriteLength(output, nodes.Count);
        var listpack = new ListpackWriter();
        for (int node = 0, first = 0; node < nodes.Count; first += nodes[node++])
            WriteNode(output, listpack, entries.Skip(first).Take(nodes[node]));
        var state = stream.State;
        RdbText.WriteLength(output, entries.Count);
        WriteId(output, state.LastId);
        WriteId(output, entries.FirstId);
        WriteId(output, state.MaxDeletedId);
        WriteNumber(output, (ulong)Math.Max(state.EntriesAdded, entries.Count));
        var groups = ConsumerGroup.CountIn(stream);
        RdbText.WriteLength(output, groups);
        for (var i = 0; i < groups; i++)
            WriteGroup(output, ConsumerGroup.At(stream, i));
    }

    // The number of entries in each node. Those that share an id stay in one, because each node needs an id of its own.
    private static List<int> CountNodes(EntryList entries, out long bytes)
    {
        var nodes = new List<int>();
        for (bytes = 0; entries.Count > 0; entries = entries.Skip(nodes[^1]))
        {
            var (count, end) = (0, bytes + NodeBytes);
            for (var entry = entries.GetEnumerator(); count < NodeEntries && bytes < end && entry.MoveNext(); count++)
                bytes += entry.Value.Length;
            nodes.Add(entries.Take(count).Count);
        }
        return nodes;
    }

    private static void WriteNode(DumpOutput output, ListpackWriter listpack, EntryList entries)
    {
        var first = entries.FirstId;
        RdbText.WriteLength(output, StreamId.Size);
        WriteRawId(output, first);
        // No entry is deleted, and none shares the node's fields.
        foreach (var number in (ReadOnlySpan<int>)[entries.Count, 0, 0, 0])
            listpack.Add(number);
        foreach (var member in entries)
        {
            var entry = new StreamEntry(member);
            var (id, count) = (entry.Id, entry.PartCount);
            listpack.Add(0);
            listpack.Add(unchecked((long)(id.Ms - first.Ms)));
            listpack.Add(unchecked((long)(id.Sequence - first.Sequence)));
            listpack.Add(count / 2);
            var parts = entry.Parts;
            for (var left = count; left > 0 && parts.TryRead(out var part); left--)
                listpack.Add(part);
            listpack.Add(count + 4);
        }
        listpack.MoveTo(output);
    }

    // Redis allows an id one owner, so of several the first keeps it.
    private static void WriteGroup(DumpOutput output, ConsumerGroup group)
    {
        RdbText.Write(output, group.Name);
        WriteId(output, group.Position.LastDelivered);
        WriteNumber(output, unchecked((ulong)group.Position.EntriesRead));
        var consumers = group.Owners();
        var pending = group.PendingByConsumer();
        var ranges = new (int First, int End)[consumers.Count];
        for (var i = 0; i < ranges.Length; i++)
            ranges[i] = pending.RangeOf(group.PendingOf(consumers[i].Name));
        var (repeated, count) = (new HashSet<int>(), 0);
        for (var merge = new PendingMerge(pending, ranges); merge.MoveNext(); count++)
        {
            if (merge.IsRepeated)
                repeated.Add(merge.Index);
        }
        RdbText.WriteLength(output, count - repeated.Count);
        for (var merge = new PendingMerge(pending, ranges); merge.MoveNext();)
        {
            if (merge.IsRepeated)
                continue;
            var entry = pending[merge.Index];
            WriteRawId(output, entry.Id);
            WriteTime(output, entry.Delivery.AtMs);
            WriteNumber(output, unchecked((ulong)entry.Delivery.Count));
        }
        RdbText.WriteLength(output, consumers.Count);
        foreach (var ((name, times), (first, end)) in consumers.Zip(ranges))
        {
            RdbText.Write(output, name);
            WriteTime(output, times.SeenAtMs);
            var owned = Enumerable.Range(first, end - first).Where(index => !repeated.Contains(index));
            RdbText.WriteLength(output, owned.Count());
            foreach (var index in owned)
                WriteRawId(output, pending[index].Id);
        }
    }

    private static void WriteId(DumpOutput output, StreamId id)
    {
        WriteNumber(output, id.Ms);
        WriteNumber(output, id.Sequence);
    }

    private static void WriteRawId(DumpOutput output, StreamId id)
    {
        id.Write(output.GetSpan(StreamId.Size));
        output.Advance(StreamId.Size);
    }

    private static void WriteTime(DumpOutput output, long unixMs)
    {
        BinaryPrimitives.WriteInt64LittleEndian(output.GetSpan(sizeof(long)), unixMs);
        output.Advance(sizeof(long));
    }

    private static void WriteNumber(DumpOutput output, ulong number)
    {
        if (number <= int.MaxValue)
        {
            RdbText.WriteLength(output, (int)number);
            return;
        }
        output.Write([(byte)0x81]);
        BinaryPrimitives.WriteUInt64BigEndian(output.GetSpan(sizeof(ulong)), number);
        output.Advance(sizeof(ulong));
    }
}

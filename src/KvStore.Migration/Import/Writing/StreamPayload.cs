using System.Buffers;
using System.Buffers.Binary;
using KvStore.Commands.Values.Rdb;
using KvStore.Core.Memory;
using KvStore.DataTypes.Streams;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Writing;

/// <summary>The counters of a stream; see <see cref="IRecordSink.Counters"/>.</summary>
internal sealed record StreamCounters(EntryId LastId, long EntriesAdded, EntryId MaxDeletedId);

/// <summary>A consumer group, with each consumer's times and the pending entries.</summary>
internal sealed record StreamGroup(byte[] Name, EntryId LastDeliveredId, long EntriesRead)
{
    public Dictionary<byte[], (long SeenAtMs, long ActiveAtMs)> Consumers { get; } = new(BytesComparer.Instance);

    public Dictionary<EntryId, (byte[] Consumer, long DeliveredAtMs, long Deliveries)> Pending { get; } = [];
}

/// <summary>Encodes a stream for RESTORE, as Redis 7.2 does. The grammar is in the node's StreamDumpReader.</summary>
internal static class StreamPayload
{
    private const int IdBytes = 16;

    /// <summary>The number of entries in a listpack that Redis uses by default.</summary>
    private const int NodeEntries = 100;

    public static ReadOnlySpan<byte> Of(
        IReadOnlyList<(EntryId Id, byte[][] Fields)> entries,
        StreamCounters counters,
        List<StreamGroup> groups,
        bool isForRedis70 = false)
    {
        var output = DumpPayload.Begin(isForRedis70 ? StreamDumpReader.WithCounters : StreamDumpReader.WithActiveTime);
        RdbText.WriteLength(output, (entries.Count + NodeEntries - 1) / NodeEntries);
        foreach (var node in entries.Chunk(NodeEntries))
            WriteNode(output, node);
        RdbText.WriteLength(output, entries.Count);
        var firstId = entries.Count > 0 ? entries[0].Id : default;
        foreach (var id in (EntryId[])[counters.LastId, firstId, counters.MaxDeletedId])
            WriteNumbers(output, id.Ms, id.Sequence);
        WriteNumbers(output, (ulong)counters.EntriesAdded, (ulong)groups.Count);
        groups.ForEach(group => WriteGroup(output, group, isForRedis70));
        return DumpPayload.Seal(output);
    }

    private static void WriteNode(ArrayBufferWriter<byte> output, (EntryId Id, byte[][] Fields)[] entries)
    {
        var first = entries[0].Id;
        RdbText.WriteLength(output, IdBytes);
        WriteRaw(output, first);
        var listpack = new ListpackWriter();
        void Add(params ReadOnlySpan<long> numbers)
        {
            foreach (var number in numbers)
                listpack.Add(number);
        }
        Add(entries.Length, 0, 0, 0);
        foreach (var (id, fields) in entries)
        {
            Add(0, unchecked((long)(id.Ms - first.Ms)), unchecked((long)(id.Sequence - first.Sequence)));
            Add(fields.Length / 2);
            foreach (var field in fields)
                listpack.Add(field);
            Add(fields.Length + 4);
        }
        listpack.MoveTo(output);
    }

    private static void WriteGroup(ArrayBufferWriter<byte> output, StreamGroup group, bool isForRedis70)
    {
        RdbText.Write(output, group.Name);
        var (ms, sequence) = group.LastDeliveredId;
        WriteNumbers(output, ms, sequence, unchecked((ulong)group.EntriesRead), (ulong)group.Pending.Count);
        foreach (var (id, (_, deliveredAtMs, deliveries)) in group.Pending.OrderBy(static p => p.Key.Order))
        {
            WriteRaw(output, id);
            WriteTime(output, deliveredAtMs);
            WriteNumbers(output, unchecked((ulong)deliveries));
        }
        var owned = group.Pending.ToLookup(static p => p.Value.Consumer, static p => p.Key, BytesComparer.Instance);
        RdbText.WriteLength(output, group.Consumers.Count);
        foreach (var (name, (seenAtMs, activeAtMs)) in group.Consumers)
        {
            RdbText.Write(output, name);
            WriteTime(output, seenAtMs);
            if (!isForRedis70)
                WriteTime(output, activeAtMs);
            RdbText.WriteLength(output, owned[name].Count());
            foreach (var id in owned[name])
                WriteRaw(output, id);
        }
    }

    private static void WriteRaw(ArrayBufferWriter<byte> output, EntryId id)
    {
        BinaryPrimitives.WriteUInt128BigEndian(output.GetSpan(IdBytes), id.Order);
        output.Advance(IdBytes);
    }

    private static void WriteTime(ArrayBufferWriter<byte> output, long unixMs)
    {
        BinaryPrimitives.WriteInt64LittleEndian(output.GetSpan(sizeof(long)), unixMs);
        output.Advance(sizeof(long));
    }

    // Always in the 64-bit form of an RDB length, which is valid for any number.
    private static void WriteNumbers(ArrayBufferWriter<byte> output, params ReadOnlySpan<ulong> numbers)
    {
        foreach (var number in numbers)
        {
            var room = output.GetSpan(1 + sizeof(ulong));
            room[0] = 0x81;
            BinaryPrimitives.WriteUInt64BigEndian(room[1..], number);
            output.Advance(1 + sizeof(ulong));
        }
    }
}

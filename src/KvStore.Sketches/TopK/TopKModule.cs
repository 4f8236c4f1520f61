using System.Buffers.Binary;
using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Modules;
using KvStore.Sketches.Blocks;
using static KvStore.Commands.Execution.CommandFlags;

namespace KvStore.Sketches.TopK;

/// <summary>Top-k sketches: the commands <c>TOPK.*</c>.</summary>
internal sealed class TopKModule() : SketchModule<TopKHeader>(TopKSketch.Kind, "TopK-TYPE", "topk", "add")
{
    private const string Items = "key item [item ...]";
    private const string PerItem = "O(K + D) an item, for a depth of D.";

    // Redis saves its heap as it is in memory: fingerprint:4 length:4 pointer:8 count:4 padding:4.
    private const int RedisEntryBytes = 24;
    private const int RedisCountAt = 16;

    /// <summary>A place of the heap, in its copies on the way to the reply.</summary>
    private const int DumpBytesPerEntry = 128;

    public override ModuleView View { get; } = new("top-k sketch", "TOPK.INFO")
    {
        Add = ["TOPK.ADD", "Item"],
        Contents = new("Most frequent items", ["Item", "Count"], ["TOPK.LIST", "WITHCOUNT"]),
    };

    public override IReadOnlyList<CommandSpec> Commands => field ??=
    [
        Command("reserve", -3, Grows | Fast, TopKCommands.Reserve, "key topk [width depth decay]",
            "Create a top-k sketch"),
        Command("add", -3, Grows, TopKCommands.Add, Items, "Add items to a top-k sketch", PerItem, 2 * RowsBytes),
        Command("incrby", -4, Grows, TopKCommands.IncreaseBy, "key item increment [item increment ...]",
            "Increase the counts of items in a top-k sketch", PerItem, RowsBytes),
        Command("query", -3, Reads, TopKCommands.Query, Items, "Check whether items are among the top", PerItem),
        Command("count", -3, Reads, TopKCommands.Count, Items, "Estimate the counts of items in a top-k sketch",
            PerItem),
        Command("list", -2, Reads, TopKCommands.List, "key [WITHCOUNT]", "List the top items", "O(K log K)"),
        Command("info", 2, Reads | Fast, TopKCommands.Info, "key", "Describe a top-k sketch"),
    ];

    protected override Part LastPart => Part.Items;

    // k width depth decay buckets heap { item NUL }
    protected override TopKHeader Read(RedisDump dump, ref ByteCursor input)
    {
        var header = new TopKHeader(
            RedisDump.Integer(ref input), new(RedisDump.Integer(ref input), RedisDump.Integer(ref input)),
            RedisDump.Number(ref input));
        if (!header.IsValid)
            return header;
        dump.AddCells(ref input, CellBytesOf(header));
        var saved = dump.Text(ref input, header.K * RedisEntryBytes);
        var heap = new HeapEntry[dump.TrySpend(saved.Length) ? saved.Length / RedisEntryBytes : 0];
        HashSet<long> ids = [];
        for (var i = 0; i < heap.Length; i++)
        {
            var count = BinaryPrimitives.ReadUInt32LittleEndian(saved[((i * RedisEntryBytes) + RedisCountAt)..]);
            if (dump.Text(ref input) is not [.. var item, 0])
                return default;
            if (count == 0 && item.IsEmpty)
                continue;
            heap[i] = new(HeapEntry.IdOf(item), count);
            if (ids.Add(heap[i].Id))
                dump.Add(Part.Items, heap[i].Id, item);
        }
        dump.AddBlocks(Part.Heap, MemoryMarshal.AsBytes(heap.AsSpan()));
        return header;
    }

    protected override long CellBytesOf(TopKHeader header) => header.Grid.Cells * sizeof(long);

    protected override bool TryWrite(ModuleFields fields, SketchMembers members, TopKHeader header, DumpedCells cells)
    {
        fields.Numbers(header.K, header.Grid.Width, header.Grid.Depth);
        fields.Doubles(header.Decay);
        cells.WriteTo(fields);
        members.Charge(header.K * DumpBytesPerEntry);
        var heap = new TopKSketch(members, header).Heap;
        var entries = heap.Repaired();
        var saved = new byte[entries.Length * RedisEntryBytes];
        for (var i = 0; i < entries.Length; i++)
        {
            if (entries[i].Id == 0)
                continue;
            var item = heap.ItemOf(entries[i]);
            var entry = saved.AsSpan(i * RedisEntryBytes);
            BinaryPrimitives.WriteUInt32LittleEndian(entry, TopKSketch.FingerprintOf(item));
            BinaryPrimitives.WriteInt32LittleEndian(entry[sizeof(uint)..], item.Length);
            BinaryPrimitives.WriteUInt32LittleEndian(entry[RedisCountAt..], uint.CreateSaturating(entries[i].Count));
        }
        fields.Text(saved);
        foreach (var entry in entries)
            fields.Text([.. heap.ItemOf(entry), 0]);
        return true;
    }
}

using KvStore.Commands.Execution;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Modules;
using KvStore.Sketches.Blocks;
using static KvStore.Commands.Execution.CommandFlags;

namespace KvStore.Sketches.CountMin;

/// <summary>Count-min sketches: the commands <c>CMS.*</c>.</summary>
internal sealed class CountMinModule()
    : SketchModule<CountMinHeader>(CountMinSketch.Kind, "CMSk-TYPE", "cms", "incrby")
{
    private const string PerItem = "O(D) an item, for a depth of D.";

    public override ModuleView View { get; } = new("count-min sketch", "CMS.INFO")
    {
        Add = ["CMS.INCRBY", "Item", "Increment"], Count = "count", LookUp = ["CMS.QUERY", "Estimated count"],
    };

    public override IReadOnlyList<CommandSpec> Commands => field ??=
    [
        Command("initbydim", 4, Grows | Fast, CountMinCommands.InitByDimensions, "key width depth",
            "Create a count-min sketch of a size"),
        Command("initbyprob", 4, Grows | Fast, CountMinCommands.InitByProbability, "key error probability",
            "Create a count-min sketch for an error bound"),
        Command("incrby", -4, Grows, CountMinCommands.IncreaseBy, "key item increment [item increment ...]",
            "Increase the counts of items in a count-min sketch", PerItem, RowsBytes),
        Command("query", -3, Reads, CountMinCommands.Query, "key item [item ...]",
            "Estimate the counts of items in a count-min sketch", PerItem),
        Command("merge", -4, Grows, CountMinCommands.Merge,
            "destination numkeys source [source ...] [WEIGHTS weight [weight ...]]",
            "Replace a count-min sketch with the sum of others", "O(N) for N counters in all sketches."),
        Command("info", 2, Reads | Fast, CountMinCommands.Info, "key", "Describe a count-min sketch"),
    ];

    // width depth count counters
    protected override CountMinHeader Read(RedisDump dump, ref ByteCursor input)
    {
        var grid = new Grid(RedisDump.Integer(ref input), RedisDump.Integer(ref input));
        var count = long.CreateSaturating((ulong)RedisDump.Integer(ref input));
        dump.AddCells(ref input, grid.Cells * sizeof(uint));
        return new(grid, count);
    }

    protected override long CellBytesOf(CountMinHeader header) => header.Grid.Cells * sizeof(uint);

    protected override bool TryWrite(
        ModuleFields fields, SketchMembers members, CountMinHeader header, DumpedCells cells)
    {
        fields.Numbers(header.Grid.Width, header.Grid.Depth, header.Count);
        cells.WriteTo(fields);
        return true;
    }
}

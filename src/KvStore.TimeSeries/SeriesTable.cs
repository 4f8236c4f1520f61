using KvStore.Commands.Execution;
using KvStore.TimeSeries.Queries;
using KvStore.TimeSeries.Storage;
using KvStore.TimeSeries.Writing;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.TimeSeries;

/// <summary>The commands on time series.</summary>
internal static class SeriesTable
{
    private const CommandFlags Grows = Write | DenyOom | Ordered;

    private const string Options = "[RETENTION ms] [ENCODING COMPRESSED | UNCOMPRESSED] [CHUNK_SIZE size] "
        + "[DUPLICATE_POLICY policy] [IGNORE ms difference] [LABELS [label value [label value ...]]]";

    private const string Range = "from to [LATEST] [FILTER_BY_TS timestamp [timestamp ...]] "
        + "[FILTER_BY_VALUE min max] [COUNT count] [ALIGN align] "
        + "[AGGREGATION aggregators ms [BUCKETTIMESTAMP bt] [EMPTY]]";

    private const string Filters = "filter [filter ...]";
    private const string Filter = $"[WITHLABELS | SELECTED_LABELS label [label ...]] FILTER {Filters}";
    private const string Ranges = $"{Range} {Filter} [GROUPBY label REDUCE reducer]";
    private const string Change = $"key amount [TIMESTAMP timestamp] {Options}";

    private const string Seeks = "O(log N)";
    private const string Adds = "O(log N) a sample and rule. An earlier sample also reads its bucket for each rule.";
    private const string Reads = "O(log N + M), for M samples in the range.";
    private const string Scans = "O(S + M), for S series with the rarest required label and M samples that are read.";

    public static CommandSpec[] Commands { get; } =
    [
        Of("create", -2, Grows | Fast, OneKey, DefinitionCommands.Create, $"key {Options}", "Create a time series"),
        Of("alter", -2, Grows, OneKey, DefinitionCommands.Alter, $"key {Options}", "Change the settings of a series"),
        Of("createrule", -6, Write | Ordered | Fast, new(1, 2, 1), DefinitionCommands.CreateRule,
            "source destination AGGREGATION aggregator ms [align]", "Compact a series into another", Seeks),
        Of("deleterule", 3, Write | Ordered | Fast, new(1, 2, 1), DefinitionCommands.DeleteRule,
            "source destination", "Delete a compaction rule", Seeks),
        Of("add", -4, Grows, OneKey, SampleCommands.Add,
            $"key timestamp value [ON_DUPLICATE policy] {Options}", "Add a sample to a series", Adds),
        Of("madd", -4, Grows, new(1, -1, 3), SampleCommands.MultiAdd,
            "key timestamp value [key timestamp value ...]", "Add samples to existing series", Adds),
        Of("incrby", -3, Grows, OneKey, SampleCommands.Increment, Change, "Add to the last value of a series", Adds),
        Of("decrby", -3, Grows, OneKey, SampleCommands.Decrement, Change, "Subtract from a series' last value", Adds),
        Of("del", 4, Write | Ordered, OneKey, SampleCommands.Delete, "key from to", "Delete a range of samples", Reads),
        Of("get", -2, ReadOnly, OneKey, SeriesCommands.Get, "key [LATEST]", "Get the last sample of a series", Seeks),
        Of("range", -4, ReadOnly, OneKey, SeriesCommands.Range, $"key {Range}", "Get a range of samples", Reads),
        Of("revrange", -4, ReadOnly, OneKey, SeriesCommands.Range, $"key {Range}", "Get a range, latest first", Reads),
        Of("info", -2, ReadOnly | Fast, OneKey, SeriesCommands.Info, "key [DEBUG]", "Describe a series", "O(N)"),
        Of("queryindex", -2, ReadOnly, NoKey, LabelSearch.Run, Filters, "Find series by their labels", Scans),
        Of("mget", -3, ReadOnly, NoKey, LabelSearch.Run, $"[LATEST] {Filter}", "Get last samples by labels", Scans),
        Of("mrange", -4, ReadOnly, NoKey, LabelSearch.Run, Ranges, "Get ranges of samples by labels", Scans),
        Of("mrevrange", -4, ReadOnly, NoKey, LabelSearch.Run, Ranges, "Get ranges by labels, latest first", Scans),

        // Tools send this once MODULE LIST shows the module.
        new(new("timeseries"), "timeseries.refreshcluster", 1, Fast | Extension, NoKey,
            static (ref context) => context.Reply.Ok())
        {
            Summary = "Do nothing; every node knows the groups",
        },
    ];

    private static CommandSpec Of(
        string name, int arity, CommandFlags flags, KeyPositions keys, CommandMethod method, string syntax,
        string summary, string complexity = "O(1)") =>
        new(new("timeseries"), "ts." + name, arity, flags | Extension, keys, method)
        {
            Syntax = syntax,
            Summary = summary,
            Complexity = complexity,
            // It also removes a rule whose destination has moved to another group.
            Reach = name is "deleterule" ? Reach.FirstKey : Reach.None,
            IsQuick = name is "add" or "incrby" or "decrby",
            MemberOverheadBytes = Chunk.NameBytes + Chunk.MaxBytes,
            Join = keys == NoKey ? LabelSearch.Join : null,
        };
}

using System.Globalization;
using KvStore.Commands.Execution;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Modules;
using KvStore.Commands.Views.Types;
using KvStore.TimeSeries.Dumps;
using KvStore.TimeSeries.Rules;
using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries;

/// <summary>
/// A time series is a collection of <see cref="SeriesMembers"/>. No library compresses the samples, because their
/// chunks must merge after a partition.
/// </summary>
internal sealed class SeriesModule() : TypeModule(SeriesMembers.Kind, RedisName)
{
    public const string RedisName = "TSDB-TYPE";

    public override IReadOnlyList<CommandSpec> Commands => SeriesTable.Commands;

    public override ModuleView View { get; } = new("time series", "TS.INFO")
    {
        Add = ["TS.ADD", "Timestamp", "Value"], AddCreates = true, Noun = "sample", Count = "totalSamples",
        Plot = PlotOf,
        Contents = new("Latest samples", ["Time", "Value"], ["TS.REVRANGE", "-", "+", "COUNT", "10"]),
        Times = ["firstTimestamp", "lastTimestamp", "Time"],
    };

    public override KeyEvent MemberWritten => SeriesEvents.Added;

    public override KeyEvent MemberRemoved => SeriesEvents.Named("ts.del") with { RemovesMembers = true };

    /// <summary>None, because each command names its own.</summary>
    public override IEnumerable<(string Command, CommandEvents Events)> Events => [];

    public override bool IsValid(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) =>
        SeriesMembers.IsValid(name, value);

    public override void OnRenamed(
        ReadOnlySpan<byte> oldKey, ReadOnlySpan<byte> key, ref readonly CommandContext context) =>
        Compactions.Of(new(context.Keyspace, key.ToArray()), in context).OnRenamed(oldKey);

    public override IReadOnlyList<string> ReferenceFields { get; } = ["sourceKey", "rules"];

    public override bool IsReference(ReadOnlySpan<byte> name) => SeriesMembers.NamesReference(name);

    public override bool TryAddReferences(
        List<(byte[] Name, byte[] Value)> members, Func<string, List<string>> wordsOf) =>
        DescribedRules.TryAdd(members, wordsOf);

    public override (string Module, int Version)? OldestReaderOf(ulong moduleId) =>
        ("timeseries", (moduleId - ModuleDump.IdOf(RedisName, 0)) switch
        {
            RedisDumpWriter.NaNVersion => 8_06_00,
            RedisDumpWriter.IgnoringVersion => 1_12_00,
            _ => 1_08_00,
        });

    protected override bool TryDumpAsRedis(IKeyspace keyspace, ReadOnlySpan<byte> key, DumpOutput output)
    {
        new RedisDumpWriter(new(keyspace, key.ToArray()), output).Write();
        return true;
    }

    protected override DumpedMembers? ReadRedisDump(ulong moduleId, ref ByteCursor input, DumpBudget budget) =>
        moduleId - ModuleDump.IdOf(RedisName, 0) is var version and >= RedisDump.OldestVersion
            and <= RedisDump.NewestVersion
            ? new RedisDump((int)version, budget).Read(ref input)
            : null;

    private static string[] PlotOf(IReadOnlyDictionary<string, string> info, int points)
    {
        var (first, last) = (TimeOf("firstTimestamp"), TimeOf("lastTimestamp"));
        var durationMs = Sample.Later(Math.Max(last - first, 0) / Math.Max(points, 1), 1);
        return ["TS.RANGE", Text(first), Text(last), "ALIGN", "-", "AGGREGATION", "avg,min,max", Text(durationMs)];

        long TimeOf(string name) =>
            long.TryParse(info.GetValueOrDefault(name), NumberStyles.None, null, out var time) ? time : 0;

        static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
    }
}

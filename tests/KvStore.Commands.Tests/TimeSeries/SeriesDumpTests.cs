using System.Globalization;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Modules;
using KvStore.TimeSeries;
using KvStore.TimeSeries.Storage;

namespace KvStore.Commands.Tests.TimeSeries;

public sealed class SeriesDumpTests : SeriesSpec
{
    private static readonly string[] AggregatorNames =
        [.. Enum.GetValues<Aggregator>().Skip(1).Select(Aggregators.NameOf)];

    [Theory]
    [InlineData("ENCODING COMPRESSED CHUNK_SIZE 48")]
    [InlineData("ENCODING UNCOMPRESSED CHUNK_SIZE 48")]
    [InlineData("RETENTION 30")]
    public void A_restored_series_and_its_rules_go_on_like_the_original(string options)
    {
        var (random, time) = (new Random(TestSeed.Value), 0L);
        foreach (var name in (string[])["a", "b"])
        {
            Ask($"TS.CREATE {name} {options}");
            foreach (var aggregator in AggregatorNames)
            {
                Ask($"TS.CREATE {name}{aggregator}");
                Ask($"TS.CREATERULE {name} {name}{aggregator} AGGREGATION {aggregator} 256");
            }
        }
        for (var step = 0; step < 400; step++)
        {
            // Mostly within a bucket, and sometimes with each width of Redis's encoding.
            time += step % 10 == 0 ? 1L << random.Next(34) : random.Next(1, 20);
            var value = random.Next(20) == 0 ? double.NaN : random.Next(-999, 999) / 7.0;
            Ask(string.Create(CultureInfo.InvariantCulture, $"TS.ADD a {time} {value}; TS.ADD b {time} {value}"));
            if (random.Next(5) == 0)
                Restore("b", Dump("b")).ShouldBe("+OK");
        }

        foreach (var suffix in AggregatorNames.Append(""))
            SamplesOf($"b{suffix}").ShouldBe(SamplesOf($"a{suffix}"), suffix);
    }

    [Theory]
    [InlineData("TS.ADD k 1 1", 7)]
    [InlineData("TS.CREATE k IGNORE 1 1", 8)]
    [InlineData("TS.ADD k 1 nan", 9)]
    [InlineData("TS.CREATE k; TS.CREATE d; TS.CREATERULE k d AGGREGATION countall 1", 9)]
    public void A_dump_has_the_oldest_version_that_can_describe_the_series(string commands, int version)
    {
        Ask(commands);

        var input = new ByteCursor(Dump("k").AsSpan(1));

        RdbText.ReadLength(ref input).ShouldBe(ModuleDump.IdOf(SeriesModule.RedisName, version));
    }

    [Fact]
    public void A_series_without_a_duplicate_policy_gets_the_default()
    {
        var fields = ModuleFields.Begin(new(), SeriesModule.RedisName, version: 7);
        fields.Text("k"u8);
        fields.Numbers(0, 4_096, 2, 0);
        fields.Doubles(0);
        // No samples, policy, source, labels, rules or chunks.
        fields.Numbers(0, 0, 0, 0, 0, 0);
        Ask("CONFIG SET ts-duplicate-policy sum");

        fields.End();
        Restore("k", fields.Output.Seal().ToArray()).ShouldBe("+OK");

        Ask("TS.ADD k 1 2; TS.ADD k 1 3; TS.GET k").ShouldEndWith(":1 +5");
    }

    [Fact]
    public void The_rules_that_Redis_only_describes_are_added_to_its_dump()
    {
        Ask("TS.ADD k 5 1; TS.ADD k 12 2; TS.ADD k 14 4; TS.CREATE d");
        var (source, destination) = (Completed("k", "rules", "d", "10", "SUM", "0"), Completed("d", "sourceKey", "k"));
        Restore("k", source).ShouldBe("+OK");
        Restore("d", destination).ShouldBe("+OK");

        Ask("TS.ADD k 16 8; TS.ADD k 20 1; TS.RANGE d - +").ShouldEndWith("*1 *2 :10 +14");
    }

    // The order of additions differs in the last digits of a weighted average.
    private string[] SamplesOf(string key) =>
    [
        .. Ask($"TS.RANGE {key} - + LATEST").Split(' ').Select(static word => word is ['+', ..]
            && double.TryParse(word.AsSpan(1), CultureInfo.InvariantCulture, out var number)
            ? number.ToString("G9", CultureInfo.InvariantCulture)
            : word),
    ];

    private byte[] Completed(string key, string field, params string[] words)
    {
        var (module, payload) = (new SeriesModule(), Dump(key));
        var input = new ByteCursor(payload.AsSpan(1));
        var members = module.ReadDump(new(payload[0], DumpPayload.VersionOf(payload)), ref input, new(1 << 20))!.All;
        module.TryAddReferences(members, name => name == field ? [.. words] : []).ShouldBeTrue();
        return ModuleDump.PayloadOf(members).ToArray();
    }
}

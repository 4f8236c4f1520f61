namespace KvStore.Commands.Tests.TimeSeries;

public sealed class LateSampleTests : SeriesSpec
{
    private static readonly string[] Aggregators = ["avg", "twa", "last", "std.p", "countnan"];

    [Fact]
    public void One_command_with_many_samples_compacts_as_one_command_for_each_does()
    {
        var random = new Random(TestSeed.Value);
        for (var round = 0; round < 60; round++)
        {
            var (retention, kept) = (random.GetItems([0, 0, 15, 60], 1)[0], random.GetItems([0, 0, 50], 1)[0]);
            Ask("FLUSHALL");
            foreach (var side in (string[])["all", "each"])
            {
                Ask($"TS.CREATE {side} RETENTION {retention} DUPLICATE_POLICY last");
                foreach (var (i, name) in Aggregators.Index())
                {
                    Ask($"TS.CREATE {side}{name} RETENTION {kept} DUPLICATE_POLICY sum");
                    Ask($"TS.CREATERULE {side} {side}{name} AGGREGATION {name} {10 + (5 * i)} {i}").ShouldBe("+OK");
                }
            }
            for (var (batch, now) = (0, 0); batch < 3; batch++)
            {
                List<string> samples = [];
                while (samples.Count < 40)
                {
                    var time = random.Next(2) == 0 ? now += random.Next(9) : Math.Max(now - random.Next(45), 0);
                    var value = random.Next(8) == 0 ? "nan" : $"{random.Next(100)}.1";
                    var suffix = random.Next(15) == 0 ? random.GetItems(Aggregators, 1)[0] : "";
                    samples.Add($"{suffix} {(suffix == "" ? time : time / 10 * 10)} {value}");
                }

                var replies = Ask($"TS.MADD {string.Join(' ', samples.Select(static sample => "all" + sample))}");

                replies.ShouldBe($"*40 {Ask(string.Join("; ", samples.Select(static s => "TS.ADD each" + s)))}");
                foreach (var name in Aggregators)
                    Ask($"TS.RANGE all{name} - + LATEST").ShouldBe(Ask($"TS.RANGE each{name} - + LATEST"), name);
            }
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10_000_000)]
    public void Late_samples_read_their_bucket_once_even_between_new_ones(int start)
    {
        Ask("TS.CREATE k; TS.CREATE d; TS.CREATERULE k d AGGREGATION count 10000000");
        Fill(19_000, static i => i % 7);
        var samples = Enumerable.Range(0, 200).Select(i => $"k {start + (i * 1_000) + 1} 1 k {19_000_000 + i} 1");
        var before = GC.GetAllocatedBytesForCurrentThread();

        Ask($"TS.MADD {string.Join(' ', samples)}").ShouldNotContain("ERR");

        // Reading the bucket allocates over 500 KB.
        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(10_000_000);
        Ask("TS.RANGE d - + LATEST AGGREGATION sum 100000000").ShouldBe("*1 *2 :0 +19400");
    }

    [Fact]
    public void Late_samples_whose_buckets_are_too_many_and_too_full_are_refused_whole()
    {
        Ask("TS.CREATE k");
        Fill(100_000, static i => i % 7);
        for (var rule = 0; rule < 250; rule++)
            Ask($"TS.CREATE d{rule}; TS.CREATERULE k d{rule} AGGREGATION count 10000000").ShouldBe("+OK +OK");

        Ask($"TS.MADD {string.Join(' ', Enumerable.Range(0, 10).Select(static i => $"k {(i * 10_000_000) + 1} 1"))}")
            .ShouldBe("-ERR the command takes more than 8000000 steps; split it into several");

        Ask("TS.RANGE k 1 1; TS.GET d0").ShouldBe("*0 *0");
    }
}

namespace KvStore.Commands.Tests.Counting;

/// <summary>Compares each sketch with exact counts, and tries its limits.</summary>
public sealed class ErrorBoundTests : CountingSpec
{
    private readonly Random _random = new(TestSeed.Value);

    [Fact]
    public void A_merged_count_is_never_too_low_and_seldom_beyond_the_error()
    {
        var items = Skewed(20_000);
        Ask("CMS.INITBYPROB a 0.005 0.01; CMS.INITBYPROB b 0.005 0.01");
        AddAll("CMS.INCRBY a", items[..5_000].Select(static item => $"{item} 3"));
        AddAll("CMS.INCRBY b", items[5_000..].Select(static item => $"{item} 1"));
        Ask("CMS.MERGE a 2 a b WEIGHTS 1 3").ShouldBe("+OK");

        var excess = items.CountBy(static item => item)
            .Select(exact => Number($"CMS.QUERY a {exact.Key}") - (3 * exact.Value)).ToList();

        excess.Min().ShouldBeGreaterThanOrEqualTo(0);
        excess.Count(over => over > 0.005 * 3 * items.Length).ShouldBeLessThanOrEqualTo(excess.Count / 100);
    }

    [Fact]
    public void The_top_has_the_frequent_items_and_no_count_is_too_high()
    {
        var items = Skewed(20_000);
        Ask("TOPK.RESERVE k 40 400 5 0.9");
        AddAll("TOPK.ADD k", items);

        var exact = items.CountBy(static item => (double)item).ToDictionary();
        var top = Numbers("TOPK.LIST k WITHCOUNT").Chunk(2).ToDictionary(static p => p[0], static p => p[1]);

        top.Count.ShouldBe(40);
        top.ShouldAllBe(listed => listed.Value <= exact[listed.Key]);
        exact.Where(static item => item.Value > 200)
            .ShouldAllBe(item => top.GetValueOrDefault(item.Key) >= 0.95 * item.Value);
    }

    [Fact]
    public void A_large_increment_decays_a_bucket_as_single_additions_would()
    {
        // Lowering a count from C takes 2^C trials on average, so 2 + 4 + 8 of the 1,000, less the last one.
        var counts = Enumerable.Range(0, 1_000)
            .Select(_ => Number("DEL k; TOPK.RESERVE k 1 1 1 0.5; TOPK.INCRBY k a 3 b 1000; TOPK.COUNT k b"));

        counts.Average().ShouldBe(987, tolerance: 1.5);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_quantile_is_off_by_less_than_two_percent_of_the_ranks_and_less_at_the_ends(bool isSorted)
    {
        var values = Enumerable.Range(0, 20_000).Select(_ => (long)(-1e9 * Math.Log(1 - _random.NextDouble())))
            .ToArray();
        if (isSorted)
            Array.Sort(values);
        Ask("TDIGEST.CREATE k; TDIGEST.CREATE o");
        AddAll("TDIGEST.ADD k", values[..15_000]);
        AddAll("TDIGEST.ADD o", values[15_000..]);
        Ask("TDIGEST.MERGE k 1 o").ShouldBe("+OK");
        Array.Sort(values);

        foreach (var (rank, error) in new[] { (0, 0), (20, 20), (200, 40), (10_000, 400), (19_800, 40), (19_999, 0) })
        {
            var estimate = Numbers($"TDIGEST.BYRANK k {rank}")[0];
            values.Count(value => value < estimate).ShouldBeInRange(rank - error, rank + error);
            Number($"TDIGEST.RANK k {values[rank]}").ShouldBeInRange(rank - error, rank + error);
        }
    }

    [Fact]
    public void A_digest_bears_the_greatest_values_and_weights()
    {
        Ask("TDIGEST.CREATE k COMPRESSION 1");
        AddAll("TDIGEST.ADD k", Enumerable.Range(0, 64).Select(static i => i % 2 == 0 ? "1.7e308" : "-1.7e308"));
        for (var doubling = 0; doubling < 56; doubling++)
            Ask("TDIGEST.MERGE k 1 k").ShouldBe("+OK");

        Ask("TDIGEST.MERGE k 1 k").ShouldBe("-ERR T-Digest: overflow detected");
        Numbers("TDIGEST.QUANTILE k 0.1 0.5 0.9; TDIGEST.CDF k 0 1e308").ShouldAllBe(static n => double.IsFinite(n));
        Ask("TDIGEST.INFO k").ShouldContain($"+Observations :{1L << 62} ");
    }

    [Theory]
    [InlineData("CMS.INITBYDIM k 100000000 40", "CMS.INCRBY k", 8_000, "bytes of the sketch")]
    [InlineData("TOPK.RESERVE k 1000000", "TOPK.ADD k", 200, "steps")]
    public void A_command_beyond_a_limit_writes_nothing(string setup, string command, int arguments, string error)
    {
        var before = Ask($"{setup}; DUMP k")["+OK ".Length..];

        Ask($"{command} {string.Join(' ', Enumerable.Range(0, arguments))}").ShouldContain(error);

        Ask("DUMP k").ShouldBe(before);
    }

    [Theory]
    [InlineData("CMS.INITBYDIM o 1 1; CMS.INITBYDIM k 1 1", "CMS.MERGE")]
    [InlineData("TDIGEST.CREATE o; TDIGEST.CREATE k", "TDIGEST.MERGE")]
    public void A_merge_needs_read_access_to_its_sources(string setup, string merge)
    {
        Ask($"{setup}; ACL SETUSER u on nopass +@all ~k %R~o; AUTH u x");

        Ask($"{merge} k 1 o").ShouldBe("+OK");
        Ask($"{merge} k 1 secret").ShouldStartWith("-NOPERM");
    }

    private int[] Skewed(int count) =>
        [.. Enumerable.Range(0, count).Select(_ => (int)Math.Pow(5_000, _random.NextDouble()))];
}

namespace KvStore.Hosting.Tests.ClientMethods;

[Collection(nameof(ProtectedNode))]
public sealed class CountingSketchTests(ProtectedNode node)
{
    private readonly KvClient _kv = node.Client;

    [Fact]
    public async Task Count_min_sketches_count_and_merge()
    {
        await _kv.CountMinCreateAsync("cms", width: 200, depth: 7);
        await _kv.CountMinReserveAsync("cms2", error: 0.01, probability: 0.01);
        (await _kv.CountMinIncrementAsync("cms", "a", 2)).ShouldBe(2);
        await _kv.CountMinMergeAsync("cms2", ["cms"], [3]);
        await _kv.CountMinMergeAsync("cms", ["cms", "cms2"]);

        (await _kv.CountMinQueryAsync("cms", ["a", "b"])).ShouldBe([8, 0]);
        (await _kv.CountMinInfoAsync("cms")).ShouldBe((200, 7, 8));
        await Should.ThrowAsync<KvErrorException>(_kv.CountMinIncrementAsync("cms", "a", uint.MaxValue));
    }

    [Fact]
    public async Task A_top_k_sketch_expels_its_least_item()
    {
        await _kv.TopKReserveAsync("top", k: 1);
        (await _kv.TopKAddAsync("top", ["a"]))[0].IsNull.ShouldBeTrue();
        (await _kv.TopKIncrementAsync("top", "b", 3)).ToString().ShouldBe("a");

        (await _kv.TopKContainsAsync("top", ["a", "b"])).ShouldBe([false, true]);
        (await _kv.TopKCountAsync("top", ["b"])).ShouldBe([3]);
        (await _kv.TopKListAsync("top")).ShouldBe([("b", 3)]);
        (await _kv.TopKInfoAsync("top")).ShouldBe((1, 8, 7, 0.9));
        await Should.ThrowAsync<KvErrorException>(_kv.TopKIncrementAsync("top", "a", -1));
    }

    [Fact]
    public async Task A_t_digest_estimates_quantiles_and_ranks()
    {
        await _kv.TDigestCreateAsync("td", compression: 50);
        await _kv.TDigestAddAsync("td", [1, 2, 3, 4.5]);
        await _kv.TDigestMergeAsync("td2", ["td"], replaces: true);
        await _kv.TDigestResetAsync("td");

        double.IsNaN(await _kv.TDigestMinAsync("td")).ShouldBeTrue();
        (await _kv.TDigestMaxAsync("td2")).ShouldBe(4.5);
        (await _kv.TDigestQuantilesAsync("td2", [0.5])).ShouldBe([3]);
        (await _kv.TDigestCdfAsync("td2", [2.5])).ShouldBe([0.5]);
        (await _kv.TDigestRanksAsync("td2", [1], isDescending: true)).ShouldBe([3]);
        (await _kv.TDigestByRanksAsync("td2", [1, 4])).ShouldBe([2, double.PositiveInfinity]);
        (await _kv.TDigestTrimmedMeanAsync("td2", 0, 0.5)).ShouldBe(1.5);
        (await _kv.TDigestInfoAsync("td2")).ShouldBe((50, 4));
    }
}

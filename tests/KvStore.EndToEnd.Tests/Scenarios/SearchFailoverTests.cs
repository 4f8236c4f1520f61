using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Scenarios;

[Trait("Category", "Slow")]
public sealed class SearchFailoverTests
{
    private const int Documents = 6_000;
    private const string Count = "FT.SEARCH i \"@n:[0 +inf] runs\" LIMIT 0 0";

    [Fact]
    public async Task Search_goes_on_without_the_leader_and_is_whole_on_it_after_its_restart()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3, "--set", "kv.consistency.voters=3");
        var leader = await cluster.UntilOneLeaderAsync();
        await leader.AskAllAsync(Enumerable.Range(0, Documents).Select(static n => $"HSET d{n} n {n} w running"));
        await cluster.WaitUntilIdenticalAsync(Documents);
        (await leader.AskAsync("FT.CREATE i SCHEMA n NUMERIC w TEXT")).ShouldBe("OK");

        // A cluster that is still adding its voters needs its first one.
        foreach (var node in cluster.Nodes)
        {
            await Eventually.AreTrueAsync(
                async () => await node.TalkAsync("KVDATA VOTERS\nKVDATA VOTERS PENDING\n") == "n1\nn2\nn3\n\n(nil)\n",
                () => node.Output);
        }

        await leader.KillAsync();
        foreach (var node in cluster.Nodes.Where(node => node != leader))
            (await node.AskAsync(Count)).ShouldBe($"{Documents}");
        var next = await cluster.UntilOneLeaderAsync(except: leader);
        (await next.TalkAsync($"CONSISTENCY linearizable\nDEL d0\n{Count}\n"))
            .ShouldStartWith($"OK\n1\n{Documents - 1}\n");

        var restarted = await cluster.RestartAsync(leader);
        await cluster.WaitUntilIdenticalAsync(Documents - 1);
        (await restarted.AskAsync(Count)).ShouldBe($"{Documents - 1}");
    }

    [LinuxFact]
    public async Task A_node_loads_no_code_for_search_until_it_has_an_index()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(1);
        var node = cluster.Nodes[0];
        await node.TalkAsync("HSET d n 1\nINFO everything\nFLUSHALL\n");
        (await File.ReadAllTextAsync($"/proc/{node.Pid}/maps")).ShouldNotMatch("KvStore.Search|Lucene|Tensors");

        (await node.AskAsync("FT.CREATE i SCHEMA n NUMERIC")).ShouldBe("OK");
        (await File.ReadAllTextAsync($"/proc/{node.Pid}/maps")).ShouldContain("KvStore.Search");
    }
}

using Akka.Streams.Dsl;
using static KvStore.Hosting.Tests.Journal.JournalKit;

namespace KvStore.Hosting.Tests.Journal;

[Trait("Category", "Slow")]
public sealed class JournalClusterSpecs
{
    [Theory]
    [InlineData("crash")]
    [InlineData("partition")]
    [InlineData("stop")]
    public async Task Writes_and_a_live_query_continue_when_their_node_which_leads_fails(string fault)
    {
        await using var cluster = await KvTestCluster.StartAsync(3);
        var leader = await cluster.GetLeaderAsync();
        await using var kv = new KvClient(
            string.Join(',', cluster.Nodes.OrderBy(node => node != leader).Select(static n => n.ConnectionString)));
        using var kit = new JournalKit(kv, "akka:");
        object[] events = [.. Enumerable.Range(1, 200).Select(static i => $"e{i}")];
        var live = kit.EventsAsync(kit.Queries.EventsByTag("t").Take(events.Length));

        var failing = Task.CompletedTask;
        for (var i = 0; i < events.Length; i++)
        {
            var write = kit.WriteAsync("a", i + 1, Tag(events[i], "t"));
            if (i == 20 && fault == "partition")
                cluster.Isolate(leader);
            else if (i == 20)
                failing = fault == "crash" ? cluster.CrashAsync(leader) : cluster.StopAsync(leader);
            await write;
        }
        await failing;

        (await live).ShouldBe(events);
        await kit.ShouldRecoverAsync("a", events.Length, events);
    }

    [Fact]
    public async Task Without_a_majority_writes_and_current_queries_fail_and_a_live_query_waits()
    {
        await using var cluster = await KvTestCluster.StartAsync(3);
        using var majority = new JournalKit(cluster[0].Client, "akka:");
        using var minority = new JournalKit(cluster[2].Client, "akka:", "circuit-breaker.call-timeout = 2s");
        await majority.WriteAsync("a", 1, "x");
        var live = minority.EventsAsync(minority.Queries.EventsByPersistenceId("a", 1, 2));
        cluster.Isolate(cluster[2]);
        await majority.WriteAsync("a", 2, "y");

        (await minority.TryWriteAsync(Atomic("a", "stale", 2, "z"))).ShouldNotBe("stored");
        var error = await Record.ExceptionAsync(() => minority.ListAsync(minority.Queries.CurrentPersistenceIds()));
        error.ShouldNotBeNull().Message.ShouldContain("call-timeout");
        await cluster.HealAsync();
        (await live).ShouldBe(["x", "y"]);
    }

    [Fact]
    public async Task With_two_groups_only_tags_need_a_pin_and_neither_group_may_evict()
    {
        await using var cluster = await KvTestCluster.StartAsync(
            1, static node => node.Hocon = $"kv.group = g{node.Name![1..]}");
        using var kit = new JournalKit(cluster.Client, "akka:");
        await kit.WriteAsync("early", 1, Tag("x", "t"));
        await cluster.AddNodeAsync();
        await MoveAsync(cluster.Client, "START");

        foreach (var id in (string[])["{}", "}", "{a}", "b", "c"])
        {
            await kit.WriteAsync(id, 1, "x", "y");
            await kit.SaveAsync(id, 1, "state");
            await kit.DeleteAsync(id, 1);
            (await kit.TryWriteAsync(Atomic(id, "w", 3, Tag("z", "t")))).ShouldContain("kv shards pin 'akka:'");
            await kit.ShouldRecoverAsync(id, 2, "y");
        }
        var error = await Record.ExceptionAsync(() => kit.EventsAsync(kit.Queries.CurrentEventsByTag("t")));
        error.ShouldNotBeNull().Message.ShouldContain("kv shards pin 'akka:'");

        await MoveAsync(cluster.Client, "PIN", 0, "akka:");
        await kit.WriteAsync("b", 3, Tag("z", "t"));
        await kit.DeleteAsync("early", 1);
        (await kit.EventsAsync(kit.Queries.CurrentEventsByTag("t"))).ShouldBe(["z"]);

        await cluster[1].Client.ExecuteAsync("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
        using var refused = new JournalKit(cluster[0].Client, "akka:");
        (await refused.TryWriteAsync(Atomic("b", "w", 4, "x"))).ShouldContain("allkeys");

        async Task MoveAsync(KvClient kv, params KvValue[] change)
        {
            await kit.AwaitAssertAsync(() => kv.ExecuteAsync(["KVSHARDS", .. change]), Patience);
            await kit.AwaitConditionAsync(
                async () => (await kv.ExecuteAsync("KVSHARDS", "STATUS")).Find("rebalance")!.Find("running")
                    is { Integer: 0 },
                Patience,
                TimeSpan.FromMilliseconds(50));
        }
    }
}

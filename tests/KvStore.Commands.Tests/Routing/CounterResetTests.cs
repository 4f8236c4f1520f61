using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Routing;

/// <summary>A blind write that replaces a number with a number prefers the leader, which is n1.</summary>
public sealed class CounterResetTests
{
    [Theory]
    [InlineData("INCRBY k 5", "SET k 100", "105")]
    [InlineData("INCRBY k 5", "SET k 100 EX 60", "105")]
    [InlineData("INCRBY k 5", "PUT k 100", "105")]
    [InlineData("INCRBY k 5", "SETEX k 60 100", "105")]
    [InlineData("DECRBY k 5", "PSETEX k 60000 -100", "-105")]
    [InlineData("INCRBY k 5", "MSET a text b 1 k 100", "105")]
    [InlineData("INCRBYFLOAT k 0.5", "SET k 1e2", "100.5")]
    [InlineData("HINCRBY h f 5", "HSET h name ann f 100", "105")]
    [InlineData("HINCRBYFLOAT h f -0.5", "HMSET h f 100.25", "99.75")]
    public void An_increment_does_not_overwrite_a_reset(string increment, string reset, string expected)
    {
        using var nodes = TestGroups.OfDefaultGroup("n1", "n2");
        nodes.Connect("n2").Lines("SELECT 3", increment);
        HoldWritesOf(nodes, "n2");

        nodes.Connect("n2").Lines("SELECT 3", reset).ShouldNotContain("ERR");

        nodes.Connect("n1").Lines("SELECT 3", increment).ShouldBe($"OK {expected}");
    }

    [Fact]
    public void Other_writes_stay_local()
    {
        using var nodes = TestGroups.OfDefaultGroup("n1", "n2");
        var client = nodes.Connect("n2");
        client.Lines("MSET a 5 b 5 c 5 d 5 text x date 2026-01-01", "HSET h count 5 name ann");

        client.Lines(
            "SET new 1", "SET text 1", "SET date 2026-01-02", "SET a x EX 60", "SETEX b 60 x", "MSET c x other 1",
            "HSET h name bob age 30", "SET h 1", "CONSISTENCY one", "SET d 100").ShouldNotContain("ERR");

        nodes["n2"].Replica.Leadership.Forwards.Sent.ShouldBe(0);
    }

    [Fact]
    public void A_node_that_is_cut_off_resets_its_own_copy()
    {
        using var nodes = TestGroups.OfDefaultGroup("n1", "n2", "n3");
        var (client, cut) = (nodes.Connect("n3"), nodes["n3"].Replica.Incarnation);
        client.Lines("INCR k", "HINCRBY h f 1");
        nodes.Net.Loses = (from, to, _) => from == cut || to == cut;
        var sinceMs = nodes.Net.NowMs;

        client.Lines("SET k 100", "HSET h f 7", "GET k", "HGET h f").ShouldBe("OK 0 100 7");
        client.Lines("SET k 200", "GET k").ShouldBe("OK 200");

        (nodes.Net.NowMs - sinceMs).ShouldBeLessThan(3_000);
    }

    [Theory]
    [InlineData("SET k 100", "INCR other")]
    [InlineData("INCR other", "SET k 100")]
    public void A_reset_does_not_fail_with_its_neighbour_in_a_pipeline(string first, string second)
    {
        using var nodes = TestGroups.OfDefaultGroup("n1", "n2", "n3");
        var (client, cut) = (nodes.Connect("n3"), nodes["n3"].Replica.Incarnation);
        client.Lines("INCR k");
        nodes.Net.Loses = (from, to, _) => from == cut || to == cut;

        client.Lines(first, second);

        client.Lines("GET k").ShouldBe("100");
    }

    [Fact]
    public void A_split_reset_works_without_the_leader_of_its_own_group()
    {
        using var groups = new TestGroups(replicas: 2);
        var (client, cut) = (groups.Connect("g1-2"), groups["g1-1"].Replica.Incarnation);
        client.Lines($"INCR {groups.KeyOf("g1")}");
        groups.Net.Loses = (from, to, _) => from == cut || to == cut;

        client.Lines($"MSET {groups.KeyOf("g1")} 100 {groups.KeyOf("g2")} 100").ShouldBe("OK");
    }

    [Fact]
    public void A_follower_of_another_group_runs_a_reset_itself()
    {
        using var groups = new TestGroups(replicas: 2);
        var key = groups.KeyOf("g2");
        groups.Connect("g2-2").Lines($"INCR {key}");
        var writers = new HashSet<Core.IncarnationId>();
        groups.Net.Loses = (_, _, message) =>
        {
            if (message is Mutations { Count: > 0 } mutations)
                writers.Add(mutations.Origin);
            return false;
        };

        for (var i = 0; i < 2; i++)
            groups.Connect("g1-1").Lines($"SET {key} 100").ShouldBe("OK");
        groups.Tick();

        writers.ShouldContain(groups["g2-2"].Replica.Incarnation);
    }

    private static void HoldWritesOf(TestGroups nodes, string node) =>
        nodes.Delays = (_, message) => (message as Mutations)?.Origin == nodes[node].Replica.Incarnation;
}

using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Routing;

/// <summary>Commands while only some links have failed.</summary>
public sealed class PartialPartitionTests
{
    [Theory]
    [InlineData("g2-2", "g2-3")]
    [InlineData("g1-1")]
    public void Another_groups_clients_leave_a_leader_that_is_cut_off_from_its_group_or_from_them(params string[] cut)
    {
        using var groups = new TestGroups(replicas: 3);
        var key = groups.KeyOf("g2");
        Cut(groups, "g2-1", cut);
        groups.Run(3_500);

        groups.Connect("g1-1").Lines("CONSISTENCY linearizable", $"INCR {key}").ShouldBe("OK 1");
        Enumerable.Range(0, 3).Select(_ => groups.Connect("g1-1").Lines($"GET {key}")).ShouldBe(["1", "1", "1"]);
    }

    [Theory]
    [InlineData("leader", "NOLEADER")]
    [InlineData("linearizable", "NOQUORUM")]
    public void A_node_that_cannot_reach_the_majoritys_leader_names_it_in_its_errors(string level, string code)
    {
        using var nodes = TestGroups.OfDefaultGroup("n1", "n2", "n3");
        nodes["n2"].Replica.Leadership.Declines = true;
        Cut(nodes, "n1", ["n3"]);
        nodes.Run(2_000);

        nodes.Connect("n3").Lines($"CONSISTENCY {level}", "INCR n")
            .ShouldMatch($"^OK ERR {code} .*not applied .this node cannot reach n1, the leader");
    }

    [Fact]
    public void A_request_does_not_stay_at_a_former_leader_whose_link_carries_only_heartbeats()
    {
        using var nodes = TestGroups.OfDefaultGroup("n1", "n2", "n3");
        var (client, sick) = (nodes.Connect("n3"), nodes["n1"].Replica.Incarnation);
        client.Lines("INCR n");
        nodes.Run(2_000);
        nodes.Net.Loses = (from, to, message) =>
            (from == sick || to == sick) && message is not LinkSegment { Number: 0 };
        var sinceMs = nodes.Net.NowMs;

        client.Lines("INCR n").ShouldBe("2");
        (nodes.Net.NowMs - sinceMs).ShouldBeLessThan(4_000);
        client.Lines("INCR n").ShouldBe("3");
    }

    [Fact]
    public void A_lost_lease_is_granted_again_with_the_next_tick()
    {
        using var nodes = TestGroups.OfDefaultGroup("n1", "n2", "n3");
        nodes.Run(100);
        var (client, sinceMs) = (nodes.Connect("n3"), nodes.Net.NowMs);
        nodes.Net.Loses = (_, _, message) => message is LinkSegment { Number: 0, Address.IsFromCaller: true }
            && nodes.Net.NowMs == sinceMs;

        client.Lines("INCR n").ShouldBe("1");
        (nodes.Net.NowMs - sinceMs).ShouldBe(100);
    }

    [Fact]
    public void A_former_leader_that_confirms_a_reset_is_not_awaited_for_its_lease()
    {
        // The lease began with the leader's last heartbeat, up to half a second earlier.
        (WaitMs(losesResets: true) - WaitMs(losesResets: false)).ShouldBeGreaterThanOrEqualTo(700);

        static long WaitMs(bool losesResets)
        {
            using var nodes = TestGroups.OfDefaultGroup("n1", "n2", "n3");
            var (client, sick) = (nodes.Connect("n3"), nodes["n1"].Replica.Incarnation);
            client.Lines("INCR n");
            nodes.Run(2_000);
            nodes.Net.Loses = (from, to, message) => (from == sick || to == sick)
                && (message is ReachReport or Mutations || (from == sick && message is LinkSegment { Number: > 0 })
                    || (losesResets && message is LinkReset));
            // The leader acknowledges the request, which keeps its lease alive, and waits for this write.
            nodes.Connect("n3").Lines("CONSISTENCY one", "SET unseen 1");
            var sinceMs = nodes.Net.NowMs;
            client.Lines("INCR n").ShouldStartWith("ERR TIMEOUT");
            return nodes.Net.NowMs - sinceMs;
        }
    }

    [Fact]
    public void A_new_node_does_not_outwait_a_lease_at_a_replica_that_has_never_answered()
    {
        using var groups = new TestGroups(replicas: 3);
        var (key, sick) = (groups.KeyOf("g2"), groups["g2-3"].Replica.Incarnation);
        var caller = groups.Start("g1-4", "g1");
        groups.Net.Loses = (from, to, _) => from == caller.Incarnation && to == sick;
        groups.RunUntil(() => caller.Ready);
        groups.Tick();
        var sinceMs = groups.Net.NowMs;

        // Connections take the replicas in turn.
        for (var i = 0; i < 3; i++)
            groups.Connect("g1-4").Lines("CONSISTENCY one", $"SET {key} v").ShouldBe("OK OK");

        (groups.Net.NowMs - sinceMs).ShouldBeInRange(300, 1_000);
    }

    private static void Cut(TestGroups groups, string node, string[] others)
    {
        var one = groups[node].Replica.Incarnation;
        var ends = others.Select(other => groups[other].Replica.Incarnation).ToList();
        groups.Net.Loses = (from, to, _) => (from == one && ends.Contains(to)) || (to == one && ends.Contains(from));
    }
}

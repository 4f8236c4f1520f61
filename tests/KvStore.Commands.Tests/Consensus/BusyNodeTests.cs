using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Health;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Consensus;

public sealed class BusyNodeTests : RoundSpec
{
    [Theory]
    [InlineData(8, "1")]
    [InlineData(36, "TIMEOUT")]
    public void A_round_waits_a_bounded_time_for_busy_voters(int seconds, string reply)
    {
        ProposeOnly(Client, "INCR n");
        KeepBusy(Nodes, "n2", seconds);
        Heal();

        Client.AwaitLines().Split(' ').ShouldContain(reply);
    }

    [Fact]
    public void Steady_load_between_statuses_extends_no_timeout()
    {
        ProposeOnly(Client, "INCR n");
        KeepBusy(Nodes, "n2", seconds: 6, signals: 2);

        Client.IsWaiting.ShouldBeFalse();
    }

    [Fact]
    public void A_busy_leader_that_hears_nobody_is_replaced()
    {
        // Older protocols have no reach reports.
        var leader = Nodes["n1"].Replica.Incarnation;
        Nodes.Net.Loses = (from, to, message) => to == leader || (from == leader && message is ReachReport);
        KeepBusy(Nodes, "n1", seconds: 6);

        Nodes["n3"].Replica.Leadership.LeaderName.ShouldNotBe("n1");
    }

    [Fact]
    public void A_round_does_not_wait_for_busy_voters_that_are_then_cut_off()
    {
        var client = Connect("n1");
        ProposeOnly(client, "INCR n");
        KeepBusy(Nodes, "n2", seconds: 3);
        Isolate("n1");
        // It takes a new incarnation, and outwaits the lease of its former link.
        Nodes.Run(2_700);

        client.IsWaiting.ShouldBeFalse();
    }

    [Fact]
    public void A_timeout_that_the_operator_has_chosen_does_not_grow()
    {
        using var nodes = TestGroups.OfDefaultGroup(new ReplicaSettings { QuorumTimeoutMs = 2_000 }, "n1", "n2", "n3");
        var client = nodes.Connect("n1");
        client.Lines("CONSISTENCY linearizable", "INCR n");
        nodes.Net.Loses = static (_, _, message) => message is Accepted;
        client.Begin("INCR n");
        KeepBusy(nodes, "n2", seconds: 3);

        client.IsWaiting.ShouldBeFalse();
    }

    [Theory]
    [InlineData(typeof(LinkSegment))]
    [InlineData(typeof(Mutations))]
    public void A_follower_waits_for_the_reply_and_the_writes_of_a_busy_leader(Type late)
    {
        var client = Nodes.Connect("n3");
        Nodes.Delays = (to, message) => to == Nodes["n3"].Replica
            && (message.GetType() == late || message is not (ReplicaStatus or ReachReport or LinkMessage));
        Nodes.Paused = late == typeof(LinkSegment) ? Nodes["n1"] : null;
        client.Begin("INCR n");
        KeepBusy(Nodes, "n1", seconds: 12);
        Nodes.Delays = static (_, _) => false;

        client.AwaitLines().ShouldBe("1");
    }

    [Fact]
    public void A_write_in_doubt_outlasts_changes_of_the_leader_among_busy_nodes()
    {
        Nodes.Net.Loses = static (_, _, message) => message is QuorumMessage;
        Client.Begin("INCR n");
        for (var move = 0; move < 10; move++)
        {
            var (from, to) = move % 2 == 0 ? ("n1", "n2") : ("n2", "n1");
            KeepBusy(Nodes, to, seconds: 1);
            Nodes[from].Turn(() => Nodes[from].Replica.Leadership.MoveTo(to));
        }
        Heal();

        Client.AwaitLines().ShouldBe("1");
    }

    private static void KeepBusy(
        TestGroups nodes, string name, int seconds, int signals = HealthTracker.SignalsOfLongTurn)
    {
        for (var i = 0; i < 2 * seconds; i++)
        {
            foreach (var host in nodes.Hosts.Where(host => host != nodes[name]))
            {
                for (var sent = 0; sent < signals; sent++)
                    host.Turn(() => host.Receive(new StillBusy(nodes[name].Replica.Incarnation)));
            }
            nodes.Run(500);
        }
    }
}

using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Context;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Consensus;
using KvStore.Core.Tests.Sharding;

namespace KvStore.Core.Tests.Replication.Removing;

/// <summary>A running node is retired without the loss of a write, a majority or the slot map.</summary>
public sealed class RemovalTests
{
    private static readonly ReplicaSettings Durable = new() { Durable = true };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Three_nodes_shrink_to_one_that_commits_after_a_power_cut(bool asksTheRemoved)
    {
        using var cluster = Formed(3, Durable with { LeastVoters = 3, WaitsForMajority = true });
        var (client, survivor) = (new QuorumClient(cluster), cluster.Replicas[2]);
        foreach (var node in cluster.Replicas.Take(2))
        {
            client.Append(node, "k", "a");
            Start(cluster, asksTheRemoved ? node : survivor, node);
            Run(cluster, node).ShouldBe(RemovalStep.Removed);
            cluster.Kill(node);
            survivor.Removals.Start(NameOf(node)).Step.ShouldBe(RemovalStep.Removed);
        }

        cluster.Kill(survivor);
        survivor = cluster.Join(cluster.StartAgain(survivor.Incarnation, syncedOnly: true));
        cluster.Run(5_000);
        client.Append(survivor, "k", "b").ShouldBe("aab");
        survivor.Removals.Start("n3").Refusal.ShouldBe("n3 is the last node, and has the only copy of the data");
    }

    [Fact]
    public void A_node_stays_until_every_other_has_synced_its_last_write()
    {
        using var cluster = Formed(3);
        var (slow, node) = (cluster.Replicas[1], cluster.Replicas[2]);
        Start(cluster, node, node);
        Run(cluster, node, RemovalStep.Clients);
        cluster.Stalled = slow;
        cluster.Turn(node, static r => ReplicaCluster.Set(r, "k", "1"));

        Run(cluster, node).ShouldBe(RemovalStep.Writes);
        node.Status.Refusal.ShouldNotBeNull();
        slow.Removals.AwaitsSync.ShouldBeTrue();
        slow.Removals.ProgressOf("n3").Detail.ShouldBe("waiting for n2 to sync its writes");

        cluster.Stalled = null;
        Run(cluster, node).ShouldBe(RemovalStep.Removed);
        ReplicaCluster.Get(slow, "k").ShouldBe("1");
        slow.Removals.AwaitsSync.ShouldBeFalse();
    }

    [Fact]
    public void A_node_stays_until_the_other_voters_have_installed_the_change()
    {
        using var cluster = Formed(2);
        var node = cluster.Replicas[1];
        cluster.Loses = static (_, _, message) => VoterChanges.Need(message);
        Start(cluster, node, node);

        Run(cluster, node).ShouldBe(RemovalStep.Vote);
        node.Removals.Own.Detail.ShouldBe("waiting for n1 to install the new voters");
    }

    [Fact]
    public void A_node_is_forgotten_only_after_its_folder_is_marked_and_does_not_rejoin()
    {
        using var cluster = Formed(2);
        var (other, node) = (cluster.Replicas[0], cluster.Replicas[1]);
        Start(cluster, other, node);
        Run(cluster, node, RemovalStep.Folder);
        cluster.Turn(node, static r => r.Removals.FolderMarked("disk full"));
        cluster.Run(3_000);
        other.Removals.ProgressOf("n2").Detail.ShouldBe("disk full");

        Run(cluster, node).ShouldBe(RemovalStep.Removed);
        other.Status.Registry.Current.ShouldHaveSingleItem();
        node.Administration.RebuildReason.ShouldBeNull();
    }

    [Theory]
    [InlineData(RemovalStep.Vote)]
    [InlineData(RemovalStep.Writes)]
    [InlineData(RemovalStep.Folder)]
    public void A_removal_that_a_restart_has_interrupted_can_be_repeated(RemovalStep step)
    {
        using var cluster = Formed(2);
        var (node, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        Start(cluster, other, node);
        Run(cluster, node, step).ShouldBe(step);
        cluster.Kill(node);
        node = cluster.Join(cluster.StartAgain(node.Incarnation, syncedOnly: true));
        cluster.Run(5_000);

        Start(cluster, other, node);
        Run(cluster, node).ShouldBe(RemovalStep.Removed);
        new QuorumClient(cluster).Set(other, "k", "1").ShouldBe("OK");
    }

    [Fact]
    public void Two_nodes_that_are_removed_at_once_leave_a_voter()
    {
        using var cluster = Formed(2);
        foreach (var node in cluster.Replicas)
            Start(cluster, node, node);
        cluster.Run(5_000);

        var stays = cluster.Replicas.First(static r => r.Removals.Own.Step == RemovalStep.None);
        new QuorumClient(cluster).Set(stays, "k", "1").ShouldBe("OK");
    }

    [Fact]
    public void Nothing_is_removed_while_a_node_is_absent()
    {
        using var cluster = Formed(3);
        var (asked, node) = (cluster.Replicas[0], cluster.Replicas[1]);
        Start(cluster, asked, node);
        cluster.Kill(cluster.Replicas[2]);

        Run(cluster, node).ShouldBe(RemovalStep.None);
        node.Quorum.IsVoting.ShouldBeTrue();
        asked.Removals.Start("n2").Detail.ShouldStartWith("n3 is absent, so the rest could lose their majority");
        asked.Removals.Start("n3").Detail.ShouldMatch("writes that no other node has.*'kv forget n3'");
        asked.Removals.Start("n9").Detail.ShouldStartWith("group g1 has no replica 'n9'");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_node_takes_its_vote_back_if_the_other_voters_lose_their_majority(bool isChangeInstalled)
    {
        using var cluster = Formed(3, Durable with { LeastVoters = 3 });
        var (other, dead, node) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        var client = new QuorumClient(cluster);
        cluster.Loses = (from, to, message) => isChangeInstalled
            ? from == dead.Incarnation && to == node.Incarnation && message is ReplicaStatus or RelayedStatus
            : VoterChanges.Need(message);
        Start(cluster, other, node);
        cluster.Run(700);
        (node.Removals.Own.Step, node.Quorum.HasLostVote).ShouldBe((RemovalStep.Vote, true));
        other.Quorum.IsVoting.ShouldBe(isChangeInstalled);
        if (isChangeInstalled)
            client.Append(other, "k", "a").ShouldBe("a");
        cluster.Kill(dead);
        cluster.Loses = static (_, _, _) => false;

        Run(cluster, node, RemovalStep.None).ShouldBe(RemovalStep.None);
        cluster.DeliverAll();
        foreach (var asked in (Replica[])[other, node])
            asked.Removals.ProgressOf("n3").Detail.ShouldMatch("^n2 is absent.*n3 has its vote back");
        client.Append(node, "k", "b").ShouldBe(isChangeInstalled ? "ab" : "b");

        var back = cluster.Join(cluster.StartAgain(dead.Incarnation));
        cluster.Run(5_000);
        cluster.Kill(other);
        client.Append(back, "k", "c").ShouldBe(isChangeInstalled ? "abc" : "bc");
    }

    [Fact]
    public void A_node_without_clients_votes_again_until_the_absent_voter_is_back_and_is_then_removed()
    {
        using var cluster = Formed(3, Durable with { LeastVoters = 3 });
        var (other, dead, node) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        var client = new QuorumClient(cluster);
        Start(cluster, other, node);
        Run(cluster, node, RemovalStep.Clients).ShouldBe(RemovalStep.Clients);
        cluster.Kill(dead);

        Run(cluster, node).ShouldBe(RemovalStep.Writes);
        node.Removals.Own.Detail.ShouldMatch("^waiting with its vote: n2 is absent");
        client.Append(other, "k", "a").ShouldBe("a");

        var back = cluster.Join(cluster.StartAgain(dead.Incarnation));
        Run(cluster, node).ShouldBe(RemovalStep.Removed);
        cluster.Kill(node);
        client.Append(back, "k", "b").ShouldBe("ab");
    }

    [Fact]
    public void A_node_whose_vote_is_not_needed_waits_for_the_absent_one()
    {
        using var cluster = Formed(4);
        var (other, dead, node) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[3]);
        cluster.Loses = static (_, _, message) => VoterChanges.Need(message);
        Start(cluster, other, node);
        cluster.Run(700);
        cluster.Kill(dead);
        cluster.Loses = static (_, _, _) => false;

        Run(cluster, node).ShouldBe(RemovalStep.Vote);
        node.Removals.Own.Detail.ShouldMatch("^waiting without its vote: n2 is absent");
        new QuorumClient(cluster).Set(other, "k", "1").ShouldBe("OK");

        cluster.Join(cluster.StartAgain(dead.Incarnation));
        Run(cluster, node).ShouldBe(RemovalStep.Removed);
    }

    [Fact]
    public void A_node_that_learns_only_after_a_refusal_that_its_vote_was_taken_takes_it_back()
    {
        using var cluster = Formed(3);
        var (other, node) = (cluster.Replicas[0], cluster.Replicas[2]);
        cluster.Loses = (_, to, _) => to == node.Incarnation;
        Start(cluster, node, node);
        cluster.Run(10_000);
        node.Removals.Own.Step.ShouldBe(RemovalStep.None);
        other.Status.Registry.VotingNodes.ShouldBe(2);

        cluster.Loses = static (_, _, _) => false;
        cluster.Run(10_000);
        cluster.Replicas.ShouldAllBe(static r => r.Quorum.IsVoting);

        cluster.Turn(other, static r => r.Administration.ChangeVoters(added: null, "n3").ShouldBeNull());
        cluster.Run(5_000);
        node.Quorum.LacksVote.ShouldBeTrue("an operator has taken the vote this time");
    }

    [Fact]
    public void The_last_node_with_a_data_folder_is_refused()
    {
        using var cluster = Formed(1);
        cluster.Told = static settings => settings with { Durable = false };
        var other = cluster.Start("n2");
        cluster.Run(5_000);
        other.Removals.Start("n1").Detail.ShouldStartWith("n1 is the last node with a data folder");
    }

    [Fact]
    public void An_acceptor_stays_until_the_slot_map_does_without_it()
    {
        using var groups = new GroupCluster(groups: 2, replicas: 2);
        var (cluster, node, other) = (groups.Net, groups["g1-1"], groups["g1-2"]);
        cluster.Run(5_000);
        cluster.Loses = static (_, _, message) => message is MapProposal;
        Start(cluster, other, node);
        Run(cluster, node).ShouldBe(RemovalStep.Vote);

        cluster.Loses = static (_, _, _) => false;
        Run(cluster, node).ShouldBe(RemovalStep.Removed);
        cluster.Kill(node);
        groups.Map.Acceptors.ShouldBe([other.Status.ReplicaId]);
        other.Removals.Start("g1-2").Detail.ShouldEndWith("run 'kv rebalance --drain g1' first");
        groups.Rebalance();
    }

    private static string NameOf(Replica node) => node.Administration.Settings.Name;

    private static ReplicaCluster Formed(int nodes, ReplicaSettings? settings = null)
    {
        var cluster = new ReplicaCluster(nodes, settings ?? Durable);
        cluster.Run(10_000);
        return cluster;
    }

    private static void Start(ReplicaCluster cluster, Replica at, Replica node) =>
        cluster.Turn(at, r => r.Removals.Start(NameOf(node)).Refusal.ShouldBeNull());

    /// <summary>Acts as the node's owner for 8 s, or until a step. Returns the step that it has reached.</summary>
    private static RemovalStep Run(ReplicaCluster cluster, Replica node, RemovalStep? until = null)
    {
        for (var ticks = 0; ticks < 80 && node.Removals.Own.Step != until; ticks++)
        {
            if (node.Removals.Own.Step == RemovalStep.Clients)
                cluster.Turn(node, static r => r.Removals.ClientsDrained());
            else if (node.Removals.Own.Step == RemovalStep.Folder)
                cluster.Turn(node, static r => r.Removals.FolderMarked());
            else
                cluster.Run(100);
        }
        return node.Removals.Own.Step;
    }
}

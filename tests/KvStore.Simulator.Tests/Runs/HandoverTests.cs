using KvStore.Simulator.Cluster;
using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>Takeovers from a leader that resumes or returns, on whole nodes in virtual time.</summary>
public sealed class HandoverTests
{
    private static readonly TimeSpan Gap = TimeSpan.FromMilliseconds(400);

    [Fact]
    public void A_leader_of_two_that_is_downed_and_joins_again_keeps_its_role()
    {
        using var stage = new FailoverStage(nodes: 2, hasTerms: false);
        var incarnation = ReplicaOf(stage.Leader).Incarnation;
        var membership = stage.Leader.Process!.Membership;

        membership.Down(membership.SelfAddress);
        stage.Nodes.Run(seconds: 10);

        ReplicaOf(stage.Nodes.Leader).Incarnation.ShouldBe(incarnation);
    }

    [Fact]
    public void A_leader_that_resumes_holds_its_clients_until_it_knows_its_boundary()
    {
        using var stage = new FailoverStage(hasTerms: false);
        var (nodes, leader) = (stage.Nodes, stage.Leader);
        stage.Cluster.Network.DelayAt[stage.Followers[0].Name] = TimeSpan.FromMilliseconds(10);
        leader.Process!.Lifetime.PausedUntil = nodes.Now + TimeSpan.FromSeconds(2);
        for (var step = 0; step < 2_000 && !stage.Followers.All(HasBoundary); step++)
            nodes.Run(seconds: 0.001);
        // The leader gets the proposal when it resumes, and the boundary only later.
        foreach (var follower in stage.Followers)
            stage.Cluster.Network.Clog(follower.Name, leader.Name, leader.Process.Lifetime.PausedUntil + Gap);
        nodes.Run((leader.Process.Lifetime.PausedUntil + (Gap / 2) - nodes.Now).TotalSeconds);

        nodes.Ask(leader, "INCR n").ShouldBe("1");
        // A request of its old incarnation would have had to outwait its link's lease.
        nodes.LongestWait.ShouldBeLessThan(1);
    }

    [Fact]
    public void A_commit_that_only_the_old_leader_knows_outlasts_a_dropped_deletion()
    {
        using var stage = new FailoverStage(nodes: 2, hasTerms: false);
        var (nodes, leader) = (stage.Nodes, stage.Leader);
        nodes.Ask(leader, "HSET h old 1");
        stage.Cluster.Network.DelayAt[leader.Name] = TimeSpan.FromMilliseconds(50);
        nodes.Ask(leader, "CONSISTENCY linearizable", "SET term 1", "HSET h other 1");
        nodes.Ask(leader, "CONSISTENCY linearizable", "HSET h committed 1").ShouldBe("1");
        // The news of the commit is still on its way.
        stage.DieWithTail("DEL h");

        stage.Cluster.Start(leader);
        for (var step = 0; step < 20_000 && leader.Process is not { Replica.Ready: true }; step++)
            nodes.Run(seconds: 0.001);

        nodes.Ask(leader, "CONSISTENCY READ one", "HMGET h old committed").ShouldBe("[1, 1]");
    }

    private static bool HasBoundary(Machine machine) => ReplicaOf(machine).Status.Boundaries.Count > 0;
}

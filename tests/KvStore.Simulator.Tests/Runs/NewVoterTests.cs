using KvStore.Simulator.Cluster;
using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>A third node joins a pair, which then survives the loss of any node.</summary>
public sealed class NewVoterTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Once_the_new_node_is_ready_the_others_can_lose_one(bool losesLeader)
    {
        using var stage = new MajorityStage(nodes: 2);
        var added = Add(stage);
        stage.Cluster.Network.DelayAt[stage.Followers[0].Name] = TimeSpan.FromMilliseconds(100);

        stage.Nodes.RunUntil(() => added.Process!.Replica is { Ready: true, Quorum.AwaitsVote: false });
        stage.Cluster.Kill(losesLeader ? stage.Leader : stage.Followers[0]);

        stage.Nodes.Ask(added, "INCR n").ShouldBe("1");
    }

    [Fact]
    public void If_one_of_the_pair_fails_during_the_change_the_other_says_so()
    {
        using var stage = new MajorityStage(nodes: 2);
        var added = Add(stage);

        stage.Nodes.RunUntil(() => added.Process!.Replica?.Quorum.Electorate.Voters.Count == 3);
        stage.Cluster.Kill(stage.Followers[0]);
        stage.Nodes.Run(seconds: 3);

        stage.Nodes.Ask(stage.Leader, "INCR n").ShouldStartWith(
            $"{MajorityStage.Refused}the voters were changing, and wait for {stage.Followers[0].Name}");
        stage.Start(stage.Followers[0]);
        stage.Nodes.Ask(stage.Leader, "INCR n").ShouldBe("1");
    }

    [Fact]
    public void Voters_that_lack_nothing_change_without_a_sync_session()
    {
        using var stage = new MajorityStage(nodes: 2);
        var leader = ReplicaOf(stage.Leader);
        Add(stage);
        stage.Nodes.RunUntil(() => leader.Quorum.Electorate.Voters.Count == 3);
        var sessions = leader.Status.Counters.SyncSessionsCompleted;

        stage.Nodes.RunUntil(() => leader.Quorum.IsVoting);

        leader.Status.Counters.SyncSessionsCompleted.ShouldBe(sessions);
    }

    [Fact]
    public void A_new_node_is_ready_without_a_vote_while_a_voter_is_down()
    {
        using var stage = new MajorityStage();
        stage.Cluster.Kill(stage.Followers[0]);
        stage.Nodes.Run(seconds: 10);

        var added = Add(stage);
        stage.Nodes.Run(seconds: 20);

        ReplicaOf(added).Ready.ShouldBeTrue();
        ReplicaOf(added).Quorum.AwaitsVote.ShouldBeFalse();
    }

    private static Machine Add(MajorityStage stage)
    {
        var added = stage.Cluster.Add(stage.Leader.Group);
        stage.Cluster.Start(added);
        return added;
    }
}

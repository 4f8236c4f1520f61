using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Consensus;

namespace KvStore.Core.Tests.Replication.Leader;

/// <summary>The replica that is next in line starts with a clock that is wrong, but within the allowed drift.</summary>
public sealed class LeaderClockTests : IDisposable
{
    private readonly ConsensusStage _stage = new();

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData(45_000)]
    [InlineData(-45_000)]
    public void It_gets_the_role_neither_from_an_operator_nor_in_a_failover(long aheadMs)
    {
        Restart(2, aheadMs);
        // Seniority goes by each replica's own clock.
        _stage.Cluster.Run(45_000);
        Restart(3, aheadMs: 0);
        TakeLock(1).ShouldBe("taken");
        _stage.N1.Leadership.MoveTo("n2").ShouldEndWith("its clock is wrong");

        _stage.Cluster.Kill(_stage.N1);
        _stage.Cluster.Run(15_000);
        TakeLock(2).ShouldBe("held");
        _stage.N2.Leadership.LeaderName.ShouldBe("n3");
    }

    [Fact]
    public void Of_two_replicas_that_never_heard_a_third_the_one_with_the_earlier_time_leads()
    {
        TakeLock(1).ShouldBe("taken");
        _stage.Cluster.Run(500);
        _stage.Cluster.Kill(_stage.N1);
        Restart(2, aheadMs: 45_000);
        Restart(3, aheadMs: 0);

        TakeLock(2).ShouldBe("held");
    }

    [Fact]
    public void It_leads_if_no_other_replica_is_left()
    {
        Restart(2, aheadMs: 45_000);
        _stage.Cluster.Kill(_stage.N1);
        _stage.Cluster.Kill(_stage.N3);
        foreach (var name in (string[])["n1", "n3"])
            _stage.Cluster.Turn(_stage.N2, r => r.Administration.Forget(name).ShouldBeNull());
        _stage.Cluster.Run(3_000);

        _stage.N2.Leadership.IsLeading.ShouldBeTrue();
    }

    [Fact]
    public void If_all_clocks_differ_the_one_in_the_middle_leads()
    {
        Restart(2, aheadMs: 45_000);
        Restart(3, aheadMs: 20_000);

        _stage.N3.Leadership.IsLeading.ShouldBeTrue();
    }

    [Fact]
    public void Two_replicas_that_each_trust_only_the_time_of_the_other_have_a_leader()
    {
        Restart(2, aheadMs: -45_000);
        _stage.Cluster.Kill(_stage.N1);
        // After a power cut it would wait for n1.
        _stage.Cluster.Created = again => again.Persistence.Boot = _stage.N3.Persistence.Boot;
        Restart(3, aheadMs: 0);

        TakeLock(3).ShouldBe("taken");
    }

    [Fact]
    public void Late_statuses_do_not_make_the_leader_look_ahead()
    {
        var changes = _stage.N1.Leadership.Changes;
        _stage.Cluster.Receives = static (replica, message) =>
            replica.Receive(message is ReplicaStatus status ? status with { NowMs = status.NowMs - 4_000 } : message);
        _stage.Cluster.Run(4_000);

        _stage.N1.Leadership.Changes.ShouldBe(changes);
    }

    private void Restart(int node, long aheadMs)
    {
        _stage.Restart(node, aheadMs: aheadMs);
        _stage.Cluster.Run(8_000);
    }

    private string TakeLock(int node) => _stage.Client.Execute(_stage[node], static r =>
    {
        if (ReplicaCluster.Get(r, "lock") is not null)
            return "held";
        ReplicaCluster.Set(r, "lock", "v", r.NowMs + 30_000);
        return "taken";
    });
}

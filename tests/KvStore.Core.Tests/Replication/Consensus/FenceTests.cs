using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Consensus;

public sealed class FenceTests
{
    // Otherwise all replicas could be beyond that boundary when a later claimant commits it.
    [Fact]
    public void No_sync_session_takes_a_replica_beyond_the_boundary_of_its_undecided_record()
    {
        using var stage = ConsensusStage.WithTerm();
        var (cluster, leader) = (stage.Cluster, stage.N1.Incarnation);
        cluster.Loses = (from, _, message) => from == leader || message is Accept;
        for (var ticks = 0; ticks < 100 && stage.N2.Quorum.Tail.Proposal is null; ticks++)
        {
            cluster.Tick();
            cluster.DeliverAll();
        }
        var boundary = TermRecord.Of(stage.N2.Quorum.Tail.Proposal!.Entry)!.Boundaries.Single();
        boundary.Origin.ShouldBe(leader);

        cluster.Loses = static (_, _, message) => message is QuorumMessage;
        cluster.Turn(stage.N1, static replica => ReplicaCluster.Set(replica, "late", "1"));
        cluster.Run(500);
        cluster.Turn(stage.N2, static replica => replica.Administration.Repair().ShouldBe(2));
        cluster.Run(1_000);

        stage.N1.Status.Vector()[leader].Number.ShouldBeGreaterThan(boundary.End.Number);
        stage.N2.Status.Vector()[leader].Number.ShouldBe(boundary.End.Number);
    }
}

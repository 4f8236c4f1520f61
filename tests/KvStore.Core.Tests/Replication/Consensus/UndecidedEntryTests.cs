using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Sharding;
using static KvStore.Core.Tests.Replication.Consensus.ConsensusStage;

namespace KvStore.Core.Tests.Replication.Consensus;

/// <summary>What waits for an entry that is stamped, but not yet applied everywhere.</summary>
public sealed class UndecidedEntryTests
{
    [Fact]
    public void No_tombstone_is_collected_above_an_undecided_entry()
    {
        using var stage = WithTerm();
        stage.Cluster.Loses = static (_, _, message) => message is Accept;
        stage.Propose(stage.N1, "v");
        DeleteAnotherKey(stage);

        stage.Heal(10_000);
        stage.Values().ShouldBe(["v", "v", "v"]);
        stage.Cluster.Replicas.ShouldAllBe(static r => r.Data.Tombstones == 0);
    }

    [Fact]
    public void No_tombstone_is_collected_above_a_committed_entry_that_a_replica_lacks()
    {
        using var stage = WithTerm();
        var origin = stage.N1.Quorum.Sequencer.Origin;
        stage.Cluster.Loses = (_, to, message) => to == stage.N3.Incarnation
            && (message is Accept or DigestReply || (message as Mutations)?.Origin == origin);
        stage.Propose(stage.N1, "v").State.ShouldBe(RoundState.Committed);
        DeleteAnotherKey(stage);

        stage.Heal(10_000);
        stage.Values().ShouldBe(["v", "v", "v"]);
        stage.Cluster.Replicas.ShouldAllBe(static r => r.Data.Tombstones == 0);
    }

    [Fact]
    public void An_expired_key_is_not_collected_while_an_entry_that_may_renew_it_is_undecided()
    {
        using var stage = WithTerm();
        stage.Cluster.Turn(stage.N1, static r => ReplicaCluster.Set(r, "short", "v", r.NowMs + 3_000));
        stage.Cluster.Run(2_000);
        stage.Cluster.Loses = static (_, _, message) => message is Accept;
        stage.Propose(stage.N1, "v");
        stage.Cluster.Run(15_000);
        stage.Cluster.Replicas.ShouldAllBe(static r => r.Data.Tombstones == 1);

        stage.Heal(10_000);
        stage.Cluster.Replicas.ShouldAllBe(static r => r.Data.Tombstones == 0);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void No_expiry_is_settled_while_an_entry_that_may_renew_a_key_is_undecided(int node)
    {
        using var stage = WithTerm();
        stage.Cluster.Loses = static (_, _, message) => message is Accept;
        stage.Propose(stage.N1, "v");
        var proposedMs = stage.Cluster.NowMs;
        SettleFor(stage, node, 3_000).ShouldBeLessThanOrEqualTo(proposedMs);

        stage.Heal(runMs: 0);
        SettleFor(stage, node, 3_000).ShouldBeGreaterThan(proposedMs);
    }

    [Fact]
    public void Expiries_are_settled_again_when_the_only_replica_with_a_tail_has_died()
    {
        using var stage = WithTerm();
        stage.Cluster.Loses = static (_, _, message) => message is Accept;
        stage.Propose(stage.N1, "v");
        SettleFor(stage, node: 2, 1_000);
        stage.Cluster.Kill(stage.N1);
        stage.Heal(runMs: 0);
        var diedMs = stage.Cluster.NowMs;

        SettleFor(stage, node: 2, 3_000).ShouldBeGreaterThan(diedMs);
    }

    [Fact]
    public void A_range_is_not_handed_over_while_an_entry_of_its_group_is_undecided()
    {
        using var cluster = new GroupCluster(groups: 2);
        var (client, key) = (new QuorumClient(cluster.Net), GroupCluster.MovingKey());
        client.Set(cluster["g1-1"], key, "old").ShouldBe("OK");
        cluster.Net.Loses = static (_, _, message) => message is Accept;
        var round = client.Propose(cluster["g1-1"], r => ReplicaCluster.Set(r, key, "new"));
        cluster.Plan();
        cluster.Net.Run(5_000);

        cluster.Net.Loses = static (_, _, _) => false;
        cluster.RunUntil(() => round.State == RoundState.Committed && cluster.IsAtRest);
        cluster.Serving(key).ShouldBe(cluster.Of("g2"));
        cluster.Of("g2").Select(r => ReplicaCluster.Get(r, key)).ShouldBe(["new", "new", "new"]);
    }

    [Fact]
    public void No_key_is_imported_while_a_flush_of_the_receiver_is_undecided()
    {
        using var cluster = new GroupCluster(groups: 2);
        var (client, key) = (new QuorumClient(cluster.Net), GroupCluster.MovingKey());
        client.Set(cluster["g1-1"], key, "v").ShouldBe("OK");
        client.Get(cluster["g2-1"], key).ShouldBe("(nil)");
        cluster.Net.Loses = static (_, _, message) => message is Accept;
        var round = client.Propose(cluster["g2-1"], static r => r.Writes.FlushAll());
        cluster.Plan();
        cluster.Net.Run(5_000);
        cluster.Map.Move.ShouldNotBeNull().Phase.ShouldBe(MovePhase.Copying);
        cluster.Of("g2").ShouldAllBe(r => ReplicaCluster.Get(r, key) == null);

        cluster.Net.Loses = static (_, _, _) => false;
        cluster.RunUntil(() => round.State == RoundState.Committed && cluster.IsAtRest);
        cluster.Of("g2").Select(r => ReplicaCluster.Get(r, key)).ShouldBe(["v", "v", "v"]);
    }

    private static void DeleteAnotherKey(ConsensusStage stage)
    {
        stage.Cluster.Run(100);
        stage.Cluster.Turn(stage.N2, static r =>
        {
            ReplicaCluster.Set(r, "other", "v");
            r.Writes.Delete("other"u8);
        });
        stage.Cluster.Run(10_000);
    }

    private static long SettleFor(ConsensusStage stage, int node, long runMs)
    {
        var settledMs = 0L;
        for (var endMs = stage.Cluster.NowMs + runMs; stage.Cluster.NowMs < endMs;)
        {
            stage.Cluster.Run(100);
            settledMs = stage[node].Renewals.Advance();
        }

        return settledMs;
    }
}

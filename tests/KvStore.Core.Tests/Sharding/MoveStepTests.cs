using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using static KvStore.Core.Tests.Sharding.GroupCluster;

namespace KvStore.Core.Tests.Sharding;

/// <summary>Steps of a move whose omission shows only under faults that random seeds rarely line up.</summary>
public sealed class MoveStepTests
{
    [Fact]
    public void A_flush_on_a_receiver_that_has_not_heard_of_the_move_spares_the_imported_keys()
    {
        using var cluster = new GroupCluster(groups: 2, replicas: 2);
        var (key, unaware) = (MovingKey(), FollowerOf(cluster, "g2"));
        cluster.Set(key, "kept");
        cluster.Net.Loses = (_, to, message) => to == unaware.Incarnation && message is MapUpdate;
        cluster.Plan();
        cluster.Net.Run(2_000);
        cluster.Net.Turn(unaware, static r => r.Writes.FlushAll());
        cluster.Net.Loses = static (_, _, _) => false;
        cluster.RunUntil(() => cluster.IsAtRest);
        cluster.Of("g2").Select(r => ReplicaCluster.Get(r, key)).ShouldBe(["kept", "kept"]);
    }

    [Fact]
    public void A_move_is_not_committed_before_every_donor_replica_has_the_fence_on_disk()
    {
        using var cluster = new GroupCluster(groups: 2);
        cluster.Plan();
        cluster.RunUntil(() => cluster.Map.Move is not null);
        cluster.Net.Stalled = FollowerOf(cluster, "g1");
        cluster.Net.Run(2_000);
        cluster.Map.Move.ShouldNotBeNull().Phase.ShouldBe(MovePhase.Fenced);
        cluster.Net.Stalled = null;
        cluster.RunUntil(() => cluster.Map.HasMoved);
    }

    [Fact]
    public void No_map_is_decided_before_a_majority_of_acceptors_has_its_vote_on_disk()
    {
        using var cluster = new GroupCluster(groups: 2, replicas: 2);
        var epoch = cluster.Map.Epoch;
        cluster.Net.Stalled = FollowerOf(cluster, "g1");
        cluster.Plan();
        cluster.Net.Run(2_000);
        cluster.Map.Epoch.ShouldBe(epoch);
        cluster.Net.Stalled = null;
        cluster.RunUntil(() => cluster.Map.Epoch > epoch);
    }

    [Fact]
    public void A_new_rebalancer_finishes_the_map_that_its_predecessor_had_decided()
    {
        using var cluster = new GroupCluster(groups: 2);
        var leader = cluster.Of("g1").Single(static r => r.Leadership.IsLeading);
        cluster.Net.Loses = (from, _, message) => from == leader.Incarnation && message is MapUpdate;
        cluster.Plan(entriesPerSecond: 7);
        cluster.RunUntil(() => leader.Groups.Map.Plan.Number == 1);
        var decided = leader.Groups.Map;
        cluster.Crash(leader);
        cluster.RunUntil(() => cluster.Of("g1").Any(static r => r.Leadership.IsLeading));
        cluster.Cancel();
        cluster.RunUntil(() => cluster.Map.Epoch >= decided.Epoch);
        cluster.Map.Plan.ShouldBe(decided.Plan);
    }

    private static Replica FollowerOf(GroupCluster cluster, string group) =>
        cluster.Of(group).First(static r => !r.Leadership.IsLeading);
}

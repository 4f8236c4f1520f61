using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using static KvStore.Core.Tests.Sharding.GroupCluster;

namespace KvStore.Core.Tests.Sharding;

/// <summary>A replica that restarts from an older copy of its folder has forgotten votes and slot maps.</summary>
public sealed class OlderCopyTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_acceptor_that_lost_its_vote_helps_to_decide_no_second_map(bool restartsAgain)
    {
        using var cluster = new GroupCluster(groups: 2);
        var (leader, restored, unaware) = Acceptors(cluster);
        var copy = cluster.Net.Written(restored).ToList();
        cluster.Net.Loses = (from, to, message) => from == leader.Incarnation
            && (message is MapUpdate || (message is MapProposal && to == unaware.Incarnation));
        cluster.Plan(entriesPerSecond: 7);
        cluster.RunUntil(() => leader.Groups.Map.Plan.Number == 1);
        var decided = leader.Groups.Map;
        var restartLeader = cluster.Crash(leader);
        restored = Restore(cluster, restored, copy);
        if (restartsAgain)
            cluster.Crash(restored)();

        // Its group gets no leader, but the acceptor itself proposes a map, in order to count again.
        cluster.RunUntil(() => cluster.Net.UnderWay.Exists(static sent => sent.Message is MapProposal));
        cluster.Cancel();
        cluster.Net.Run(5_000);
        cluster.Map.Epoch.ShouldBe(decided.Epoch - 1);

        restartLeader();
        cluster.RunUntil(() => unaware.Groups.Map.Epoch >= decided.Epoch);
        unaware.Groups.Map.Plan.ShouldBe(decided.Plan);
    }

    [Fact]
    public void An_acceptor_that_has_caught_up_counts_for_a_majority_again_also_after_a_restart()
    {
        using var cluster = new GroupCluster(groups: 2);
        var (_, restored, other) = Acceptors(cluster);
        restored = Restore(cluster, restored, [.. cluster.Net.Written(restored)]);
        cluster.Net.Run(5_000);
        cluster.Crash(restored)();
        cluster.Crash(other);
        cluster.Net.Run(5_000);

        cluster.Plan();
        cluster.Net.Run(2_000);
        cluster.Map.Plan.Number.ShouldBe(1);
    }

    [Fact]
    public void Forgetting_an_acceptor_that_is_gone_lets_the_rest_decide()
    {
        using var cluster = new GroupCluster(groups: 2);
        var (leader, restored, gone) = Acceptors(cluster);
        var name = gone.Administration.Settings.Name;
        cluster.Crash(gone);
        Restore(cluster, restored, [.. cluster.Net.Written(restored)]);
        cluster.Net.Run(5_000);
        cluster.Plan();
        cluster.Net.Run(5_000);
        cluster.Map.Plan.Number.ShouldBe(0);

        cluster.Net.Turn(leader, r => r.Administration.Forget(name).ShouldBeNull());
        cluster.RunUntil(() => cluster.Map.HasMoved);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_small_group_decides_again_when_all_its_acceptors_run(int acceptors)
    {
        using var cluster = new GroupCluster(groups: 2, replicas: acceptors);
        Restore(cluster, cluster["g1-1"], [.. cluster.Net.Written(cluster["g1-1"])]);
        cluster.Net.Run(5_000);
        cluster.Rebalance();
        cluster.Map["g2"].Owned.Unpinned.Count.ShouldBe(32);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_replica_does_not_serve_by_the_map_of_its_copy_while_it_hears_nobody(int replicas)
    {
        using var cluster = new GroupCluster(groups: 2, replicas);
        var copy = cluster.Net.Written(cluster["g1-1"]).ToList();
        cluster.Rebalance();
        cluster.Net.Loses = static (_, _, _) => true;
        var restored = Restore(cluster, cluster["g1-1"], copy);
        cluster.Net.Run(30_000);
        cluster.Serving(MovingKey()).ShouldAllBe(static r => r.Groups.Name == "g2");

        cluster.Net.Loses = static (_, _, _) => false;
        cluster.RunUntil(() => restored.Ready);
        cluster.Serving(MovingKey()).ShouldAllBe(static r => r.Groups.Name == "g2");
    }

    [Fact]
    public void Restored_replicas_do_not_vouch_for_each_other()
    {
        using var cluster = new GroupCluster(groups: 2);
        var copies = cluster.Of("g1").Select(r => (r, Items: cluster.Net.Written(r).ToList())).ToList();
        cluster.Rebalance();
        var receivers = cluster.Of("g2").Select(static r => r.Incarnation).ToHashSet();
        cluster.Net.Loses = static (_, _, _) => true;
        var restored = copies.ConvertAll(copy => Restore(cluster, copy.r, copy.Items));
        cluster.Net.Loses = (from, to, _) => receivers.Contains(from) != receivers.Contains(to);
        cluster.Net.Run(30_000);
        cluster.Serving(MovingKey()).ShouldAllBe(static r => r.Groups.Name == "g2");

        cluster.Net.Loses = static (_, _, _) => false;
        cluster.RunUntil(() => restored.TrueForAll(static r => r.Ready));
        cluster.Serving(MovingKey()).ShouldAllBe(static r => r.Groups.Name == "g2");
    }

    private static (Replica Leader, Replica Second, Replica Third) Acceptors(GroupCluster cluster)
    {
        var acceptors = cluster.Of("g1").OrderByDescending(static r => r.Leadership.IsLeading).ToList();
        return (acceptors[0], acceptors[1], acceptors[2]);
    }

    // As a start with kv.log.accept-damage does.
    private static Replica Restore(GroupCluster cluster, Replica replica, IReadOnlyList<LogItem> copy)
    {
        var incarnation = replica.Incarnation;
        cluster.Net.Kill(replica);
        cluster.Net.RestoreCopy(incarnation, copy);
        var restored = cluster.Net.StartAgain(incarnation);
        cluster.Net.Turn(restored, static r => r.Persistence.ForgetVote());
        return cluster.Net.Join(restored);
    }
}

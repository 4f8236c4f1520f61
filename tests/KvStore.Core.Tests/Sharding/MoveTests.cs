using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;
using static KvStore.Core.Tests.Sharding.GroupCluster;

namespace KvStore.Core.Tests.Sharding;

[Trait("Category", "Gate")]
public sealed class MoveTests
{
    [Fact]
    public void A_cluster_with_one_group_sends_nothing_about_groups()
    {
        using var cluster = new GroupCluster(groups: 1);
        var sent = new List<PeerMessage>();
        cluster.Net.Loses = (_, _, message) =>
        {
            sent.Add(message);
            return false;
        };
        cluster.Net.Run(2_000);
        sent.ShouldNotBeEmpty();
        sent.OfType<GroupMessage>().ShouldBeEmpty();
        cluster["g1-1"].Groups.IsRouting.ShouldBeFalse();
        cluster["g1-1"].Groups.Nodes.Select(static n => n.Name).ShouldBe(["g1-1", "g1-2", "g1-3"]);
    }

    [Fact]
    public void A_rebalance_leaves_each_key_on_the_replicas_of_one_group_with_a_later_version()
    {
        using var cluster = new GroupCluster(groups: 3);
        var keys = Enumerable.Range(0, 300).Select(static n => $"k{n}").ToList();
        cluster.Net.AheadMs[cluster["g1-1"]] = 30_000;
        keys.ForEach(key => cluster.Set(key, key + "v"));
        var before = keys.ToDictionary(static key => key, key => cluster["g1-1"].Data.NewestVersion(Bytes(key)));
        cluster.Rebalance();
        cluster.Map.Groups.Select(static g => g.Owned.Unpinned.Count).ShouldBe([22, 21, 21]);
        foreach (var key in keys)
        {
            var holders = cluster.Net.Replicas.Where(r => ReplicaCluster.Get(r, key) == key + "v").ToList();
            holders.ShouldBe(cluster.Serving(key));
            holders.Count.ShouldBe(3);
            holders[0].Data.NewestVersion(Bytes(key)).ShouldBeGreaterThanOrEqualTo(before[key]);
        }
    }

    [Fact]
    public void A_key_that_was_deleted_before_its_move_is_written_again_with_a_later_version()
    {
        using var cluster = new GroupCluster(groups: 2);
        var (key, donor) = (MovingKey(), cluster["g1-2"]);
        cluster.Net.AheadMs[donor] = 30_000;
        cluster.Net.Turn(donor, r => ReplicaCluster.Set(r, key, "lock"));
        var token = donor.Data.NewestVersion(Bytes(key));
        cluster.Net.Turn(donor, r => r.Writes.Delete(Bytes(key)));
        cluster.Rebalance();
        cluster.Net.Turn(cluster["g2-3"], r => ReplicaCluster.Set(r, key, "lock"));
        cluster["g2-3"].Data.NewestVersion(Bytes(key)).ShouldBeGreaterThan(token);
    }

    [Theory]
    [InlineData(KeyType.Hash)]
    [InlineData(KeyType.List)]
    public void A_large_collection_arrives_with_the_changes_made_while_it_was_copied(KeyType type)
    {
        using var cluster = new GroupCluster(groups: 2);
        var key = Bytes(MovingKey());
        byte[] Member(int number) => new StorageKey(3, key, type, Bytes($"m{number:d5}")).ToArray();
        var donor = cluster["g1-2"];
        for (var number = 0; number < 2_000; number++)
            cluster.Net.Turn(donor, r => r.Writes.Set(Member(number), "old"u8));
        cluster.Net.DeliverAll();
        cluster.Plan(entriesPerSecond: 1_000);
        cluster.RunUntil(() => cluster["g2-1"].Data.Count > 500);
        cluster.Net.Turn(donor, r => (r.Writes.Delete(Member(0)) && r.Writes.Delete(Member(1_999))).ShouldBeTrue());
        cluster.Net.Turn(donor, r => r.Writes.Set(Member(1), "new"u8));
        cluster.RunUntil(() => cluster.Map.Fenced != RangeSet.None);
        var deadline = cluster.Net.NowMs + 500_000;
        cluster.Net.Turn(donor, r => r.Writes.SetExpiry(new StorageKey(3, key).ToArray(), deadline));
        cluster.RunUntil(() => cluster.IsAtRest);
        var members = cluster["g2-2"].Data.Members(new StorageKey(3, key).ToArray(), out _);
        (members.Type, members.Count, members.ExpiresAtMs).ShouldBe((type, 1_998, deadline));
        cluster["g2-2"].Data.Live.TryGet(Member(1), out var changed).ShouldBeTrue();
        changed.Value.ToArray().ShouldBe("new"u8.ToArray());
        donor.Data.Count.ShouldBe(0);
    }

    [Fact]
    public void Each_member_arrives_with_its_own_deadline()
    {
        using var cluster = new GroupCluster(groups: 2);
        var (key, deadline) = (Bytes(MovingKey()), cluster.Net.NowMs + 500_000);
        byte[] Member(string name) => new StorageKey(0, key, KeyType.Hash, Bytes(name)).ToArray();
        cluster.Net.Turn(cluster["g1-2"], r => r.Writes.Set(Member("old"), "1"u8, deadline));
        cluster.Net.Turn(cluster["g1-2"], r => r.Writes.Set(Member("new"), "2"u8));
        cluster.Rebalance();
        cluster["g2-2"].Data.Live.TryGet(Member("old"), out var old).ShouldBeTrue();
        cluster["g2-2"].Data.Live.TryGet(Member("new"), out var later).ShouldBeTrue();
        (old.ExpiresAtMs, later.ExpiresAtMs).ShouldBe((deadline, 0));
    }

    [Fact]
    public void A_write_on_a_replica_that_has_not_heard_of_the_fence_is_moved()
    {
        using var cluster = new GroupCluster(groups: 2);
        var (key, late) = (MovingKey(), cluster["g1-3"]);
        cluster.Net.Loses = (_, to, message) =>
            to == late.Incarnation && message is MapUpdate { Map.Fenced.IsEmpty: false };
        cluster.Plan();
        cluster.RunUntil(() => !cluster.Map.Fenced.IsEmpty);
        cluster.Net.Run(1_000);
        cluster.Serving(key).ShouldBe([late]);
        cluster.Net.Loses = static (_, _, message) => message is Mutations { First: 1 };
        cluster.Set(key, "late");
        cluster.Net.Run(1_000);
        cluster.Net.Loses = static (_, _, _) => false;
        cluster.RunUntil(() => cluster.IsAtRest);
        cluster.Of("g2").Select(r => ReplicaCluster.Get(r, key)).ShouldBe(["late", "late", "late"]);
    }

    [Fact]
    public void The_move_waits_before_the_fence_while_a_donor_replica_is_away()
    {
        using var cluster = new GroupCluster(groups: 2);
        var restart = cluster.Crash(cluster["g1-3"]);
        cluster.Net.Run(3_000);
        cluster.Plan();
        cluster.Net.Run(5_000);
        (cluster.Map.IsRebalancing, cluster.Map.Fenced).ShouldBe((true, RangeSet.None));
        cluster["g1-1"].Groups.Self.Missing.ShouldBe("g1-3");
        restart();
        cluster.RunUntil(() => cluster.IsAtRest);
        cluster.Map["g2"].Owned.Unpinned.Count.ShouldBe(32);
    }

    [Theory]
    [InlineData("g1")]
    [InlineData("g2")]
    public void A_fence_is_lifted_when_the_sender_or_the_importer_begins_to_stop(string group)
    {
        using var cluster = new GroupCluster(groups: 2);
        var key = MovingKey();
        cluster.Set(key, "v");
        cluster.Net.Loses = static (_, _, message) => message is SlotChunk { IsLast: true };
        cluster.Plan();
        cluster.RunUntil(() => !cluster.Map.Fenced.IsEmpty);
        cluster.Of(group).Single(static r => r.Leadership.IsLeading).Leadership.Declines = true;
        // The sender is also the rebalancer here, and its successor may need a second ballot.
        cluster.Net.Run(1_000);
        cluster.Serving(key).ShouldBe(cluster.Of("g1"));

        cluster.Net.Loses = static (_, _, _) => false;
        cluster.RunUntil(() => cluster.IsAtRest);
        cluster.Of("g2").Select(r => ReplicaCluster.Get(r, key)).ShouldBe(["v", "v", "v"]);
    }

    [Theory]
    [InlineData("g1-3")]
    [InlineData("g2-3")]
    public void A_fence_is_lifted_at_once_when_another_replica_leaves(string name)
    {
        using var cluster = new GroupCluster(groups: 2);
        cluster.Set(MovingKey(), "v");
        cluster.Net.Loses = static (_, _, message) => message is SlotChunk { IsLast: true };
        cluster.Plan();
        cluster.RunUntil(() => !cluster.Map.Fenced.IsEmpty);
        cluster.Net.Kill(cluster[name]);
        cluster.Net.Run(100);
        cluster.Serving(MovingKey()).ShouldBe(cluster.Of("g1"));
    }

    [Theory]
    [MemberData(nameof(Deaths))]
    public void A_move_survives_a_power_cut_of_any_node_in_any_phase(string victim, MovePhase phase)
    {
        using var cluster = new GroupCluster(groups: 2);
        var key = MovingKey();
        cluster.Set(key, "before");
        cluster.Plan();
        cluster.RunUntil(() => cluster.Map.Move?.Phase == phase);
        var restart = cluster.Crash(cluster[victim]);
        cluster.Net.Run(6_000);
        // The fence does not wait for the node.
        cluster.Serving(key).Count.ShouldBeGreaterThanOrEqualTo(2);
        cluster.Serving(key).ShouldAllBe(r => ReplicaCluster.Get(r, key) == "before");
        cluster.Set(key, "after");
        restart();
        cluster.RunUntil(() => cluster.IsAtRest && cluster.Net.Replicas.All(static r => r.Ready));
        cluster.Net.Replicas.Where(r => ReplicaCluster.Get(r, key) == "after").ShouldBe(cluster.Of("g2"));
    }

    public static TheoryData<string, MovePhase> Deaths()
    {
        var deaths = new TheoryData<string, MovePhase>();
        foreach (var victim in (string[])["g1-1", "g1-2", "g2-1", "g2-3"])
        {
            foreach (var phase in (MovePhase[])[MovePhase.Copying, MovePhase.Fenced, MovePhase.Committed])
                deaths.Add(victim, phase);
        }
        return deaths;
    }

    [Fact]
    public void A_cancelled_move_leaves_the_keys_with_the_donor_only()
    {
        using var cluster = new GroupCluster(groups: 2);
        for (var number = 0; number < 400; number++)
            cluster.Set($"k{number}", "v");
        cluster.Plan(entriesPerSecond: 50);
        cluster.RunUntil(() => cluster["g2-2"].Data.Count > 10);
        cluster["g2-2"].Data.CountsOf(0).Keys.ShouldBe(0);
        cluster.Cancel();
        cluster.RunUntil(() => cluster.IsAtRest);
        cluster.Net.Replicas.Select(static r => r.Data.Count).ShouldBe([400, 400, 400, 0, 0, 0]);
        cluster["g1-1"].Groups.IsRouting.ShouldBeFalse();
    }

    [Fact]
    public void A_drained_first_group_hands_the_map_over_and_can_be_removed()
    {
        using var cluster = new GroupCluster(groups: 2);
        cluster.Set("k", "v");
        cluster.Rebalance(drained: "g1");
        cluster.RunUntil(() => cluster.Map.FirstGroup == "g2" && cluster.IsAtRest);
        foreach (var replica in cluster.Of("g1").ToList())
            cluster.Crash(replica);
        cluster.StartGroup("g3");
        cluster.Rebalance();
        cluster.RunUntil(() => cluster.Map.Groups.Count == 2);
        cluster.Map.Groups.Select(static g => (g.Name, g.Owned.Unpinned.Count)).ShouldBe([("g2", 32), ("g3", 32)]);
        cluster.Serving("k").Select(static r => ReplicaCluster.Get(r, "k")).ShouldBe(["v", "v", "v"]);
    }

    [Fact]
    public void A_receiver_that_reaches_its_memory_limit_stops_the_rebalance()
    {
        using var cluster = new GroupCluster(groups: 2);
        for (var number = 0; number < 40; number++)
            cluster.Set($"k{number}", new string('v', 100_000));
        foreach (var replica in cluster.Of("g2"))
            replica.Administration.ChangeMemoryLimit(1 << 20, EvictionPolicy.AllKeysLru);
        cluster.Rebalance();
        cluster.Map.Plan.Error.ShouldBe("group g2 has reached kv.limits.memory");
        cluster.Net.Replicas.Select(static r => r.Data.Count).ShouldBe([40, 40, 40, 0, 0, 0]);
    }

    [Fact]
    public void A_receiver_that_reaches_its_ceiling_stops_the_rebalance()
    {
        using var cluster = new GroupCluster(groups: 2, replicas: 1, new() { CapacityBytes = 1 << 20 });
        for (var number = 0; number < 40; number++)
            cluster.Set($"k{number}", new string('v', 100_000));
        cluster.Rebalance();
        cluster.Map.Plan.Error.ShouldBe("group g2 has reached its ceiling");
        cluster.Net.Replicas.Select(static r => r.Data.Count).ShouldBe([40, 0]);
    }

    [Fact]
    public void A_complete_group_gets_its_share_automatically()
    {
        var settings = new ReplicaSettings { Group = new() { RebalancesAutomatically = true, ReplicationFactor = 3 } };
        using var cluster = new GroupCluster(groups: 1, settings: settings);
        cluster.StartGroup("g2", replicas: 2);
        cluster.Map.Plan.Number.ShouldBe(0);
        cluster.Start("g2-3", "g2");
        cluster.RunUntil(() => cluster.Map["g2"].Owned.Unpinned.Count == 32);
    }

    [Fact]
    public void Without_a_default_group_that_of_the_first_seed_owns_every_slot()
    {
        using var cluster = new GroupCluster(groups: 0, settings: new() { Group = new() { IsFounder = true } });
        cluster.StartGroup("east");
        cluster.StartGroup("west");
        cluster.Net.Replicas.ShouldAllBe(static r => r.Groups.Map.OwnerOf(0).Name == "east");
    }

    [Fact]
    public void A_replica_on_a_new_disk_does_not_serve_before_it_has_the_map()
    {
        using var cluster = new GroupCluster(groups: 2);
        cluster.Rebalance();
        cluster.Net.Loses = static (_, _, message) => message is GroupMessage;
        var added = cluster.Start("g1-4", "g1");
        cluster.Net.Run(30_000);
        added.Ready.ShouldBeFalse();
        cluster.Net.Loses = static (_, _, _) => false;
        cluster.RunUntil(() => added.Ready);
        added.Groups.Served.Unpinned.Count.ShouldBe(32);
    }
}

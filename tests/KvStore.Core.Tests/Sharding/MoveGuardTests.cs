using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;
using static KvStore.Core.Tests.Sharding.GroupCluster;

namespace KvStore.Core.Tests.Sharding;

/// <summary>Cases in which a move or a new map would hide or damage data.</summary>
public sealed class MoveGuardTests
{
    [Fact]
    public void A_first_group_that_starts_again_without_its_disk_takes_the_map_of_the_others()
    {
        using var cluster = new GroupCluster(groups: 2, replicas: 1);
        cluster.Rebalance();
        var (map, other) = (cluster.Map, cluster["g2-1"]);
        cluster.Crash(cluster["g1-1"]);
        var restart = cluster.Crash(other);
        var fresh = cluster.Start("g1-1", "g1");
        cluster.StartGroup("g3", replicas: 1);
        cluster.RunUntil(() => fresh.Groups.Map.Epoch > 0);
        restart();
        cluster.RunUntil(() => cluster.Net.Replicas.All(r => r.Ready && r.Groups.Map.Lineage == map.Lineage));
        cluster.Serving(MovingKey()).ShouldBe([cluster["g2-1"]]);
    }

    [Fact]
    public void A_first_group_without_its_disk_does_not_trust_the_heartbeat_of_one_node_that_has_no_map_either()
    {
        using var cluster = new GroupCluster(groups: 2, replicas: 1);
        cluster.Rebalance();
        var owner = cluster["g2-1"].Incarnation;
        cluster.Crash(cluster["g1-1"]);
        cluster.Net.Loses = (from, _, _) => from == owner;
        cluster.Start("g3-1", "g3");
        cluster.Start("g1-1", "g1");
        cluster.Net.Run(1_500);
        cluster.Serving(MovingKey()).ShouldBe([cluster["g2-1"]]);
    }

    [Fact]
    public void A_cluster_with_keys_ignores_the_map_of_another_cluster()
    {
        using var cluster = new GroupCluster(groups: 1, replicas: 1);
        cluster.Set("k", "v");
        var map = SlotMap.Initial.With(new("g1", default, default), new("g2", RangeSet.All, RangeSet.All));
        var foreign = new MapUpdate(new(99), map with { Lineage = 99, Epoch = 7 })
        {
            Definitions = DefinitionSet.Empty,
        };
        cluster.Net.Turn(cluster["g1-1"], r => r.Receive(foreign));
        cluster.Serving("k").ShouldBe([cluster["g1-1"]]);
    }

    [Fact]
    public void No_range_is_moved_from_a_group_that_has_started_again_without_its_data()
    {
        using var cluster = new GroupCluster(groups: 2, replicas: 1);
        cluster.Rebalance();
        cluster.Net.Loses = static (_, _, message) => message is SlotChunk;
        cluster.Plan(0, "g2");
        cluster.RunUntil(() => cluster.Map.Move is not null);
        cluster.Crash(cluster["g2-1"]);
        cluster.Net.Loses = static (_, _, _) => false;
        cluster.Start("g2-new", "g2");
        cluster.RunUntil(() => cluster.IsAtRest);
        cluster.Map.Plan.Error.ShouldEndWith("has started again without its data");
        cluster.Map["g2"].Owned.Unpinned.Count.ShouldBe(32);
    }

    [Fact]
    public void A_heartbeat_names_a_missing_node_before_one_that_has_returned_on_a_new_disk()
    {
        using var cluster = new GroupCluster(groups: 2);
        cluster.Crash(cluster["g2-2"]);
        cluster.Crash(cluster["g2-3"]);
        cluster.Net.Run(3_000);
        var first = cluster["g2-1"].Groups.Self.Missing;
        cluster.Start(first, "g2");
        cluster.Net.Run(3_000);
        cluster["g2-1"].Groups.Self.Missing.ShouldBe(first == "g2-2" ? "g2-3" : "g2-2");
    }

    [Fact]
    public void No_range_is_moved_to_a_group_whose_clock_is_far_ahead()
    {
        using var cluster = new GroupCluster(groups: 2, replicas: 1);
        cluster.Net.AheadMs[cluster["g2-1"]] = 3_600_000;
        cluster.Net.Run(1_000);
        cluster.Rebalance();
        cluster.Map.Plan.Error.ShouldBe("the clocks of g1-1 and g2-1 differ by more than kv.clock.max-drift");
    }

    [Fact]
    public void Keys_in_slots_that_a_group_does_not_own_are_deleted_only_if_the_plan_says_so()
    {
        using var cluster = new GroupCluster(groups: 2, replicas: 1);
        var (key, receiver) = (MovingKey(), cluster["g2-1"]);
        cluster.Net.Turn(receiver, r => ReplicaCluster.Set(r, key, "stray"));
        cluster.Rebalance();
        cluster.Map.Plan.Error.ShouldBe("group g2 stores 1 keys in slots that it does not own");
        ReplicaCluster.Get(receiver, key).ShouldBe("stray");
        cluster.PlanDiscardingStrays();
        cluster.RunUntil(() => cluster.Map.HasMoved);
        ReplicaCluster.Get(receiver, key).ShouldBeNull();
    }

    [Fact]
    public void A_sender_whose_clock_is_behind_moves_the_successor_of_an_expired_collection()
    {
        using var cluster = new GroupCluster(groups: 2, replicas: 2);
        var (key, sender, writer) = (Bytes(MovingKey()), cluster["g1-1"], cluster["g1-2"]);
        var (element, field) = (MemberOf(KeyType.List), MemberOf(KeyType.Hash));
        cluster.Net.AheadMs[writer] = 20_000;
        cluster.RunUntil(() => writer.NowMs > sender.NowMs + 15_000);
        cluster.Net.Turn(sender, r => r.Writes.Set(element, "old"u8, expiresAtMs: sender.NowMs + 10_000));
        cluster.Net.Run(500);
        cluster.Net.Turn(writer, r => r.Writes.Set(field, "new"u8));
        cluster.Net.Run(500);
        sender.Data.Live.TypeOfCollection(key).ShouldBe(KeyType.List);

        cluster.Rebalance();

        cluster.Net.Run(10_000);
        cluster["g2-1"].Data.Live.TypeOfCollection(key).ShouldBe(KeyType.Hash);

        byte[] MemberOf(KeyType type) => new StorageKey(0, key, type, Bytes("member")).ToArray();
    }

    [Fact]
    public void A_key_that_is_being_imported_is_not_evicted()
    {
        using var cluster = new GroupCluster(groups: 2, replicas: 1);
        var (key, receiver) = (Bytes(MovingKey()), cluster["g2-1"]);
        for (var number = 0; number < 2_000; number++)
        {
            var member = new StorageKey(0, key, KeyType.List, Bytes($"m{number:d5}")).ToArray();
            cluster.Net.Turn(cluster["g1-1"], r => r.Writes.Set(member, "v"u8));
        }
        cluster.Plan(entriesPerSecond: 1_000);
        cluster.RunUntil(() => receiver.Data.Count > 0);
        receiver.Administration.ChangeMemoryLimit(1, EvictionPolicy.AllKeysLru);
        cluster.Net.Turn(receiver, static r => r.Writes.MakeRoom());
        receiver.Administration.ChangeMemoryLimit(0, EvictionPolicy.AllKeysLru);
        cluster.RunUntil(() => cluster.IsAtRest);
        receiver.Data.CountMembers(key).Live.ShouldBe(2_000);
    }

    [Fact]
    public void A_throttled_move_ends_although_clients_write_faster_than_the_throttle()
    {
        using var cluster = new GroupCluster(groups: 2, replicas: 1);
        for (var number = 0; number < 100; number++)
            cluster.Set($"k{number}", "v");
        string[] busy = [.. Enumerable.Range(0, 5).Select(static n => MovingKey($"busy{n}-"))];
        cluster.Plan(entriesPerSecond: 20);
        for (var tick = 0; tick < 100 && !cluster.Map.HasMoved; tick++)
        {
            foreach (var key in busy)
                cluster.Set(key, "v");
            cluster.Net.Run(100);
        }
        cluster.Map.HasMoved.ShouldBeTrue();
    }
}

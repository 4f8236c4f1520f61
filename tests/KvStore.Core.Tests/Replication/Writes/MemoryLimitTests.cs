using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Writes;

public sealed class MemoryLimitTests
{
    private const long Limit = 1 << 20;

    private static readonly byte[] Value = new byte[1_000];

    [Fact]
    public void Without_a_limit_there_is_always_room()
    {
        using var cluster = new ReplicaCluster(1);
        var replica = cluster.Replicas[0];
        Write(replica, 0, 5_000);
        replica.Writes.MakeRoom().ShouldBeTrue();
        replica.Status.Counters.Evicted.ShouldBe(0);
    }

    [Fact]
    public void Without_eviction_there_is_no_room_until_somebody_deletes()
    {
        using var cluster = Cluster(1, EvictionPolicy.NoEviction);
        var replica = cluster.Replicas[0];
        Write(replica, 0, 2_000).ShouldBeLessThan(1_000);
        replica.Writes.MakeRoom().ShouldBeFalse();
        replica.Status.Counters.Evicted.ShouldBe(0);
        replica.Data.MemoryBytes.ShouldBeInRange(Limit, Limit + 2_000);
        replica.Writes.Delete("k0"u8);
        replica.Writes.Delete("k1"u8);
        replica.Writes.MakeRoom().ShouldBeTrue();
    }

    [Fact]
    public void An_eviction_is_a_delete_that_every_replica_gets_and_their_keyspaces_stay_equal()
    {
        using var cluster = Cluster(2, EvictionPolicy.AllKeysLru);
        cluster.Run(2_000);
        var replica = cluster.Replicas[0];
        cluster.Turn(replica, r => Write(r, 0, 3_000).ShouldBe(3_000));
        cluster.Run(2_000);
        replica.Status.Counters.Evicted.ShouldBeInRange(2_200, 2_600);
        replica.Data.Count.ShouldBe(3_000 - replica.Status.Counters.Evicted);
        replica.Data.MemoryBytes.ShouldBeLessThan(Limit + 2_000);
        cluster.Replicas[1].Status.Counters.Evicted.ShouldBe(0);
        cluster.Replicas[1].Data.Count.ShouldBe(replica.Data.Count);
        cluster.Replicas[1].Data.Digest().ShouldBe(replica.Data.Digest());
    }

    [Fact]
    public void What_peers_accepted_is_applied_beyond_the_limit()
    {
        using var cluster = Cluster(2, EvictionPolicy.NoEviction);
        cluster.Run(2_000);
        cluster.Turn(cluster.Replicas[0], static r =>
        {
            for (var i = 0; i < 2_000; i++)
                r.Writes.Set(Key(i), Value);
        });
        cluster.Run(2_000);
        cluster.Replicas[1].Data.Count.ShouldBe(2_000);
        cluster.Replicas[1].Writes.MakeRoom().ShouldBeFalse();
    }

    [Fact]
    public void A_command_evicts_a_bounded_number_of_keys_and_the_next_one_goes_on()
    {
        using var cluster = Cluster(1, EvictionPolicy.AllKeysLru);
        var replica = cluster.Replicas[0];
        for (var i = 0; i < 15_000; i++)
            replica.Writes.Set(Key(i), new byte[100]);
        replica.Writes.MakeRoom().ShouldBeFalse();
        replica.Status.Counters.Evicted.ShouldBe(1_000);
        replica.Writes.MakeRoom().ShouldBeFalse();
        replica.Status.Counters.Evicted.ShouldBe(2_000);
    }

    [Fact]
    public void A_database_of_small_values_is_not_deleted_for_nothing_while_tombstones_wait_to_be_collected()
    {
        using var cluster = Cluster(1, EvictionPolicy.AllKeysLru);
        var replica = cluster.Replicas[0];
        for (var i = 0; i < 15_000; i++)
            replica.Writes.Set(Key(i), "1"u8);
        for (var i = 0; i < 20; i++)
            replica.Writes.MakeRoom();
        replica.Writes.MakeRoom().ShouldBeTrue();
        // Beside the digests, the tables and an eighth of the limit in tombstones.
        replica.Data.Count.ShouldBeGreaterThan(7_000);
    }

    [Fact]
    public void Writes_wait_a_bounded_time_for_tombstones_that_are_never_collected()
    {
        using var cluster = Cluster(1, EvictionPolicy.AllKeysLru);
        var replica = cluster.Replicas[0];
        for (var i = 0; i < 100_000 && !replica.Writes.IsEvictionPaused; i++)
        {
            if (replica.Writes.MakeRoom())
                replica.Writes.Set(Key(i), "1"u8);
        }
        replica.Writes.IsEvictionPaused.ShouldBeTrue();
        replica.Data.MemoryBytes.ShouldBeLessThan(Limit * 21 / 10);

        replica.Advance(replica.NowMs + 30_000);

        replica.Writes.MakeRoom().ShouldBeFalse();
        replica.Writes.IsMakingRoom.ShouldBeFalse();
    }

    [Fact]
    public void A_key_is_evicted_under_its_name_though_its_record_has_gone_back_to_the_system()
    {
        using var cluster = Cluster(1, EvictionPolicy.AllKeysLru);
        var replica = cluster.Replicas[0];
        var published = new List<byte[]>();
        cluster.Published = m => published.Add(m.Records.ToArray());
        cluster.Turn(replica, static r =>
        {
            // From 32 MiB on, glibc unmaps a block when it is freed: a process that reads on is killed.
            r.Writes.Set("the key"u8, new byte[33 << 20]);
            r.Flush();
            r.Writes.MakeRoom().ShouldBeTrue();
        });
        replica.Status.Counters.Evicted.ShouldBe(1);
        replica.Data.Count.ShouldBe(0);
        published.Count.ShouldBe(2);
        published[1].AsSpan().IndexOf("the key"u8).ShouldBeGreaterThan(0);
    }

    [Theory]
    [InlineData(EvictionPolicy.AllKeysLru, true)]
    [InlineData(EvictionPolicy.NoEviction, false)]
    public void Only_a_cache_hurries_to_collect_tombstones_within_its_limit(EvictionPolicy eviction, bool hurries)
    {
        using var cluster = new ReplicaCluster(1, new() { MemoryLimitBytes = 64 * Limit, Eviction = eviction });
        var replica = cluster.Replicas[0];
        for (var i = 0; i < 30_000; i++)
        {
            replica.Writes.Set(Key(i), []);
            replica.Writes.Delete(Key(i));
        }
        cluster.Tick();
        replica.Status.AreTombstonesPressing.ShouldBe(hurries);
        cluster.Run(5_000);
        replica.Status.AreTombstonesPressing.ShouldBeFalse();
        replica.Status.NativeBytes.ShouldBe(0);
    }

    [Fact]
    public void Without_a_limit_writes_are_refused_at_the_capacity_and_nothing_is_evicted()
    {
        using var cluster = Machines(Limit);
        var replica = cluster.Replicas[0];
        var written = Write(replica, 0, 2_000);
        replica.Data.MemoryBytes.ShouldBeInRange(Limit, Limit + 2_000);
        (replica.Writes.HasRoom, replica.Writes.IsMakingRoom, replica.Data.Count).ShouldBe((false, false, written));
        replica.Writes.Delete("k0"u8);
        replica.Writes.Delete("k1"u8);
        replica.Writes.MakeRoom().ShouldBeTrue();
    }

    [Fact]
    public void The_capacity_stops_a_transaction_only_before_its_first_write()
    {
        using var cluster = Machines(Limit);
        var replica = cluster.Replicas[0];
        foreach (var expected in (int[])[2_000, 0])
        {
            replica.Writes.Scope.BeginTransaction();
            Write(replica, 0, 2_000).ShouldBe(expected);
            replica.Writes.Scope.EndTransaction();
        }
    }

    [Fact]
    public void A_limit_replaces_the_capacity()
    {
        using var cluster = Machines(Limit);
        cluster.Replicas[0].Administration.ChangeMemoryLimit(4 * Limit, EvictionPolicy.NoEviction);
        Write(cluster.Replicas[0], 0, 2_000).ShouldBe(2_000);
    }

    [Fact]
    public void Data_above_the_ceiling_still_loads()
    {
        using var cluster = Machines(8 * Limit);
        cluster.Turn(cluster.Replicas[0], static r => Write(r, 0, 2_000));
        cluster.Told = static settings => settings with { CapacityBytes = Limit };
        var small = cluster.Start("small");
        cluster.Run(3_000);
        small.Data.Count.ShouldBe(2_000);
        (small.Ready, small.Writes.MakeRoom()).ShouldBe((true, false));
    }

    [Fact]
    public void Indexes_take_from_the_capacity()
    {
        using var cluster = Machines(2 * Limit);
        cluster.Replicas[0].Writes.Derived.Report(Limit, 0);
        cluster.Tick();
        cluster.Replicas[0].Capacity.OfMemory.Bytes.ShouldBe(Limit);
    }

    [Fact]
    public void The_ceiling_leaves_room_for_the_copies_of_the_longest_value()
    {
        using var cluster = Machines(40 * Limit);
        var replica = cluster.Replicas[0];
        replica.Writes.Set("shorter"u8, new byte[8 * Limit]);
        replica.Writes.MakeRoom().ShouldBeTrue();

        replica.Writes.Set("longer"u8, new byte[10 * Limit]);
        (replica.Writes.HasRoom, replica.Writes.MakeRoom(), replica.Writes.IsMakingRoom)
            .ShouldBe((false, false, false));
        replica.Writes.Refuse().ShouldNotBeNull().ShouldMatch("^OOM .* 14 MiB .* beside copies of a value of 10 MiB;");

        replica.Writes.Delete("longer"u8);
        replica.Writes.MakeRoom().ShouldBeTrue();
        replica.Writes.Delete("shorter"u8);
        replica.Capacity.OfMemory.Bytes.ShouldBe(40 * Limit);
    }

    [Fact]
    public void Holes_that_new_values_cannot_use_stop_writes_until_they_are_compacted()
    {
        using var cluster = Machines(16 * Limit);
        var replica = cluster.Replicas[0];
        var written = Write(replica, 0, 20_000);
        for (var i = 0; i < written; i += 2)
            replica.Writes.Delete(Key(i));
        replica.Writes.Set("large"u8, new byte[4 * Limit]);
        cluster.Tick();
        replica.Writes.MakeRoom().ShouldBeFalse();
        replica.Writes.IsMakingRoom.ShouldBeTrue();
        cluster.Run(2_000);
        replica.Writes.MakeRoom().ShouldBeTrue();
    }

    [Fact]
    public void The_smallest_replica_restricts_its_peers_until_it_is_forgotten()
    {
        using var cluster = Machines(8 * Limit, 8 * Limit, Limit);
        var (large, small) = (cluster.Replicas[0], cluster.Replicas[2]);
        CeilingOf(large).ShouldBe((Limit, "m2"));
        cluster.Turn(large, static r => Write(r, 0, 2_000).ShouldBeLessThan(1_000));

        cluster.Kill(small);
        cluster.Run(5_000);
        large.Writes.MakeRoom().ShouldBeFalse();
        large.Writes.Refuse().ShouldNotBeNull().ShouldMatch("^OOM .* the memory of m2 .* kv forget m2$");

        cluster.Turn(large, static r => r.Administration.Forget("m2").ShouldBeNull());
        cluster.Run(5_000);
        large.Writes.MakeRoom().ShouldBeTrue();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restart_keeps_the_ceiling_of_an_absent_replica(bool takesSnapshot)
    {
        using var cluster = Machines(isDurable: true, [8 * Limit, 8 * Limit, Limit]);
        var (large, small) = (cluster.Replicas[0], cluster.Replicas[2]);
        cluster.Crash(small);
        cluster.Run(5_000);
        if (takesSnapshot)
            cluster.StepSnapshot(large);
        while (cluster.IsSnapshotting(large))
            cluster.StepSnapshot(large);

        cluster.Crash(large);
        cluster.Told = static settings => settings with { CapacityBytes = 8 * Limit };
        large = cluster.Join(cluster.StartAgain(large.Incarnation));
        cluster.Run(5_000);

        CeilingOf(large).ShouldBe((Limit, "m2"));
    }

    [Fact]
    public void A_replica_that_is_cut_off_keeps_to_the_ceiling_of_its_majority()
    {
        using var cluster = Machines(8 * Limit, 8 * Limit, Limit);
        var large = cluster.Replicas[0];

        cluster.Loses = (from, to, _) => from == large.Incarnation || to == large.Incarnation;
        cluster.Run(10_000);

        CeilingOf(large).ShouldBe((Limit, "m2"));
    }

    private static (long Bytes, string Node) CeilingOf(Replica replica) =>
        (replica.Capacity.OfMemory.Bytes, replica.Capacity.OfMemory.Node);

    private static ReplicaCluster Machines(params long[] capacities) => Machines(isDurable: false, capacities);

    private static ReplicaCluster Machines(bool isDurable, long[] capacities)
    {
        var cluster = new ReplicaCluster(0, new() { Eviction = EvictionPolicy.AllKeysLru, Durable = isDurable });
        foreach (var (index, bytes) in capacities.Index())
        {
            cluster.Told = settings => settings with { CapacityBytes = bytes };
            cluster.Start($"m{index}");
            cluster.Run(3_000);
        }
        return cluster;
    }

    private static ReplicaCluster Cluster(int replicas, EvictionPolicy eviction) =>
        new(replicas, new ReplicaSettings { MemoryLimitBytes = Limit, Eviction = eviction });

    private static byte[] Key(int number) => Encoding.UTF8.GetBytes("k" + number);

    /// <summary>Writes as commands do, until there is no room; how many it wrote.</summary>
    private static int Write(Replica replica, int first, int count)
    {
        for (var i = 0; i < count; i++)
        {
            if (!replica.Writes.MakeRoom())
                return i;
            replica.Writes.Set(Key(first + i), Value);
        }
        return count;
    }
}

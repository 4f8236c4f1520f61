using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Tombstones;

namespace KvStore.Core.Tests.Replication.Entries;

/// <summary>Hashes that are deleted, or expire, while something else goes on.</summary>
public sealed class HashReplicaTests
{
    private const int Hashes = 100;

    /// <summary>
    /// The receiver claims what the donor held when the session began: it needs each field of that, or what has covered
    /// it since.
    /// </summary>
    [Theory]
    [InlineData(200)]
    [InlineData(1_000_000)]
    public void A_hash_that_is_deleted_while_its_partition_is_listed_leaves_the_field_or_the_deletion(int messageBytes)
    {
        var settings = new ReplicaSettings { MessageBytes = messageBytes, RepairPauseMs = 0 };
        using var cluster = ReplicaCluster.Filled(2, 100, settings);
        var (one, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        for (var i = 0; i < Hashes; i++)
            ReplicaCluster.Plant(one, Field(i), "v", i);
        cluster.Loses = static (_, _, m) => m is Mutations;
        cluster.Turn(other, static r => r.Administration.Repair());
        while (!cluster.UnderWay.Exists(static m => m.Message is TransferRequest { Step: TransferStep.Wanted }))
            cluster.Deliver(0);
        cluster.Turn(one, static r =>
        {
            for (var i = 0; i < Hashes; i++)
                r.Writes.Delete(Key(i)).ShouldBeTrue();
        });
        cluster.DeliverAll();

        other.Status.CurrentSyncSession.ShouldBeNull();
        for (var i = 0; i < Hashes; i++)
        {
            (other.Data.Keyspace.TryGet(Field(i), out _) || other.Data.Keyspace.TryGet(Key(i), out _))
                .ShouldBeTrue($"hash {i} is neither there nor deleted");
        }
    }

    [Fact]
    public void A_hash_whose_fields_have_all_expired_is_gone_for_good_when_it_is_asked_for()
    {
        using var replica = new Replica(new ReplicaSettings(), incarnation: new(1), hashSeed: 1, member: "one");
        replica.Advance(1_000);
        replica.Writes.Set(Field(1), "v"u8, expiresAtMs: 1_100);
        replica.Advance(1_200);
        replica.Data.Live.TryGet(Key(1), out _, out var type).ShouldBeFalse();
        type.ShouldBe(KeyType.None);
        (replica.Data.Live.ExpiryOfCollection(Key(1)), replica.Status.Counters.Expired).ShouldBe((0, 1));
        replica.Advance(1_000);
        replica.Data.Live.TryGet(Field(1), out _).ShouldBeFalse("a clock that is set back shows it to no client again");
    }

    [Fact]
    public void A_database_is_flushed_completely_when_the_clock_reservation_is_used_up()
    {
        using var cluster = CollectionTests.Started(1, durable: true);
        var replica = cluster.Replicas[0];
        cluster.Turn(replica, static r => r.Writes.Set("key"u8, "v"u8));
        replica.Advance(cluster.NowMs + 5000);
        replica.Writes.BeginFlush(0).Complete();
        replica.Persistence.HasUnreservedVersions.ShouldBeTrue();
        replica.Data.Live.TryGet("key"u8, out _).ShouldBeFalse();
    }

    private static byte[] Key(int hash) =>
        new StorageKey(0, Encoding.ASCII.GetBytes($"{{same}}{hash}")).ToArray();

    private static byte[] Field(int hash) =>
        new StorageKey(0, Encoding.ASCII.GetBytes($"{{same}}{hash}"), KeyType.Hash, "f"u8).ToArray();
}

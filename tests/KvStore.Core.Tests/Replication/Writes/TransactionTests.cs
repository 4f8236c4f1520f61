using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Writes;

/// <summary>A transaction is logged and applied as one, whatever its size.</summary>
public sealed class TransactionTests
{
    private static readonly ReplicaSettings Settings = new() { MessageBytes = 1_000, LongestMessageBytes = 10_000 };

    [Fact]
    public void However_much_a_transaction_writes_it_is_one_message()
    {
        using var replica = NewReplica();
        replica.Scope.BeginTransaction();
        for (var i = 0; i < 9; i++)
            ReplicaCluster.Set(replica, "key:" + i, new string('v', 1_000));
        replica.Scope.EndTransaction();
        Published(replica).ShouldBe([(1, 9)]);
    }

    [Fact]
    public void What_was_written_before_leaves_it_all_but_half_of_a_usual_message()
    {
        using var replica = NewReplica();
        ReplicaCluster.Set(replica, "before", new string('v', 400));
        replica.Scope.BeginTransaction();
        ReplicaCluster.Set(replica, "a", new string('v', 2_000));
        replica.Scope.EndTransaction();
        Published(replica).ShouldBe([(1, 2)]);
        ReplicaCluster.Set(replica, "before", new string('v', 500));
        replica.Scope.BeginTransaction();
        ReplicaCluster.Set(replica, "a", new string('v', 100));
        replica.Scope.EndTransaction();
        replica.Flush();
        Published(replica).ShouldBe([(1, 2), (3, 1), (4, 1)]);
    }

    [Fact]
    public void A_rollback_keeps_what_was_queued_before_and_frees_the_numbers()
    {
        using var replica = NewReplica(Settings with { LongestAtomicBytes = 20_000 });
        ReplicaCluster.Set(replica, "old", "old");
        var (digest, memory) = (replica.Data.Digest(), replica.Data.Memory.Used);
        replica.Scope.BeginTransaction();
        ReplicaCluster.Set(replica, "old", "new");
        Write(replica, keys: 12);

        replica.Scope.RollBack();

        (replica.Data.Digest(), replica.Data.Memory.Used).ShouldBe((digest, memory));
        ReplicaCluster.Set(replica, "next", "v");
        replica.Flush();
        Published(replica).ShouldBe([(1, 2)]);
    }

    [Fact]
    public void A_transaction_that_exceeds_a_log_item_takes_several()
    {
        using var replica = NewReplica(Settings with { LongestAtomicBytes = 10_000 });

        Commit(replica, keys: 5);

        Published(replica).ShouldBe([(1, 2), (3, 2), (5, 1)]);
    }

    [Fact]
    public void A_transaction_that_exceeds_the_backlog_is_backfilled_whole_after_its_writer_has_died()
    {
        using var cluster = new ReplicaCluster(3, Settings with { BacklogBytes = 10_000 });
        cluster.Run(5_000);
        var (writer, behind) = (cluster.Replicas[0], cluster.Replicas[2]);
        cluster.Loses = (_, to, message) => to == behind.Incarnation && message is Mutations;
        cluster.Turn(writer, static replica => Commit(replica, keys: 5));
        cluster.DeliverAll();
        cluster.Kill(writer);

        cluster.Loses = static (_, _, message) => message is TransferChunk;
        cluster.Run(5_000);

        behind.Data.Count.ShouldBe(5);
    }

    private static void Commit(Replica replica, int keys)
    {
        replica.Scope.BeginTransaction();
        Write(replica, keys);
        replica.Scope.EndTransaction();
    }

    private static void Write(Replica replica, int keys)
    {
        for (var i = 0; i < keys; i++)
            ReplicaCluster.Set(replica, "key:" + i, new string('v', 4_000));
    }

    private static Replica NewReplica(ReplicaSettings? settings = null)
    {
        var replica = new Replica(settings ?? Settings, new(7), hashSeed: 7, member: "n1");
        replica.Advance(1_000_000);
        return replica;
    }

    private static List<(long First, int Count)> Published(Replica replica) =>
        [.. replica.Outbox.Effects
            .Select(static e => e.Message)
            .OfType<Mutations>()
            .Select(static m => (m.First, m.Count))];
}

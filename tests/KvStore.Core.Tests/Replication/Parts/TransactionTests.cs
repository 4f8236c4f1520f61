using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Parts;

/// <summary>The room that a transaction has in its one message.</summary>
public sealed class TransactionTests
{
    private static readonly ReplicaSettings Settings = new() { MessageBytes = 1_000, LongestMessageBytes = 10_000 };

    [Fact]
    public void However_much_a_transaction_writes_it_is_one_message()
    {
        using var replica = NewReplica();
        replica.Data.BeginTransaction();
        for (var i = 0; i < 9; i++)
            ReplicaCluster.Set(replica, "key:" + i, new string('v', 1_000));
        replica.Data.EndTransaction();
        Published(replica).ShouldBe([(1, 9)]);
    }

    [Fact]
    public void What_was_written_before_leaves_it_all_but_half_of_a_usual_message()
    {
        using var replica = NewReplica();
        ReplicaCluster.Set(replica, "before", new string('v', 400));
        replica.Data.BeginTransaction();
        ReplicaCluster.Set(replica, "a", new string('v', 2_000));
        replica.Data.EndTransaction();
        Published(replica).ShouldBe([(1, 2)]);
        ReplicaCluster.Set(replica, "before", new string('v', 500));
        replica.Data.BeginTransaction();
        ReplicaCluster.Set(replica, "a", new string('v', 100));
        replica.Data.EndTransaction();
        replica.Flush();
        Published(replica).ShouldBe([(1, 2), (3, 1), (4, 1)]);
    }

    [Fact]
    public void A_write_that_would_take_the_room_of_those_behind_it_changes_nothing()
    {
        using var replica = NewReplica();
        ReplicaCluster.Set(replica, "old", "old");
        replica.Data.BeginTransaction();
        replica.Data.ContinueTransaction(reservedBytes: 5_000);
        Should.Throw<TransactionTooLongException>(() => ReplicaCluster.Set(replica, "old", new string('v', 5_000)));
        ReplicaCluster.Get(replica, "old").ShouldBe("old");
        replica.Status.LastNumber.ShouldBe(1);
        replica.Data.ContinueTransaction(reservedBytes: 0);
        ReplicaCluster.Set(replica, "new", new string('v', 5_000));
        replica.Data.EndTransaction();
        Published(replica).ShouldBe([(1, 2)]);
    }

    [Fact]
    public void A_single_command_that_writes_more_than_any_message_holds_takes_several()
    {
        using var replica = NewReplica();
        replica.Data.BeginTransaction();
        replica.Data.ContinueTransaction(reservedBytes: 0);
        for (var i = 0; i < 4; i++)
            ReplicaCluster.Set(replica, "key:" + i, new string('v', 4_000));
        replica.Data.EndTransaction();
        Published(replica).ShouldBe([(1, 2), (3, 2)]);
    }

    private static Replica NewReplica()
    {
        var replica = new Replica(Settings, new(7), hashSeed: 7, member: "n1");
        replica.Advance(1_000_000);
        return replica;
    }

    private static List<(long First, int Count)> Published(Replica replica) =>
        [.. replica.Outbox.Effects
            .Select(static e => e.Message)
            .OfType<Mutations>()
            .Select(static m => (m.First, m.Count))];
}

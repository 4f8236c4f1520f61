using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Replication.Expiry;

/// <summary>Changes of expiry that race with writes on another replica.</summary>
public sealed class RenewalTests : IDisposable
{
    private readonly RenewalStage _stage = new();

    private Replica A => _stage.A;

    private Replica B => _stage.B;

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_later_renewal_does_not_undo_a_deletion(bool isHash)
    {
        Create(isHash, _stage.In(60_000));
        _stage.Delete(A);
        _stage.Expire(B, _stage.In(5_000));
        Deliver();
        _stage.AllShouldShow(null);
        _stage.Cluster.Run(15_000);
        _stage.Cluster.Replicas.ShouldAllBe(static r => r.Data.EntryCount == 0);
    }

    [Fact]
    public void A_later_renewal_does_not_undo_a_write()
    {
        Create(isHash: false, _stage.In(60_000));
        _stage.Set(A, "new", _stage.In(60_000));
        _stage.Expire(B, 0);
        Deliver();
        _stage.AllShouldShow("new");
    }

    [Fact]
    public void A_later_write_keeps_its_own_deadline()
    {
        Create(isHash: false, 0);
        _stage.Expire(B, _stage.In(5_000));
        _stage.Set(A, "new");
        Deliver();
        _stage.AllShouldShow("new");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(9_000)]
    public void Concurrent_fields_share_the_new_deadline(long afterMs)
    {
        Create(isHash: true, _stage.In(5_000));
        var deadlineMs = afterMs == 0 ? 0 : _stage.In(afterMs);
        _stage.SetField(A, "before");
        _stage.Expire(B, deadlineMs);
        _stage.SetField(A, "after");
        Deliver();
        _stage.Cluster.Run(6_000);
        _stage.AllShouldShow("after before old", deadlineMs);
        _stage.Cluster.Run(4_000);
        _stage.AllShouldShow(afterMs == 0 ? "after before old" : null);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_renewal_that_arrives_after_the_key_has_expired_brings_it_back(bool isHash)
    {
        Create(isHash, _stage.In(4_000));
        _stage.Cluster.Run(3_000);
        _stage.Partition();
        _stage.Expire(A, 0);
        _stage.Cluster.Run(2_000);
        _stage.Read(B).Contents.ShouldBeNull();
        _stage.Heal();
        _stage.AllShouldShow("old");
        _stage.Cluster.CheckIdentical();
    }

    [Fact]
    public void An_expired_value_is_not_collected_while_its_renewal_is_on_the_way()
    {
        Create(isHash: false, _stage.In(4_000));
        _stage.Cluster.Run(3_000);
        _stage.Cluster.Loses = static (_, _, message) => message is not ReplicaStatus;
        _stage.Expire(A, 0);
        _stage.Cluster.Run(8_000);
        _stage.Heal(20_000);
        _stage.AllShouldShow("old");
    }

    [Fact]
    public void A_deletion_wins_over_a_value_that_is_being_fetched_again()
    {
        Create(isHash: false, _stage.In(1_000));
        _stage.Expire(A, 0);
        _stage.Cluster.NowMs += 1_000;
        _stage.Read(B).Contents.ShouldBeNull();
        Deliver();
        _stage.Delete(B);
        _stage.Heal();
        _stage.AllShouldShow(null);
    }

    [Fact]
    public void A_hash_that_is_created_again_has_neither_the_old_deadline_nor_the_old_fields()
    {
        Create(isHash: true, _stage.In(1_000));
        _stage.Cluster.NowMs += 1_000;
        _stage.SetField(A, "a");
        _stage.SetField(B, "b");
        Deliver();
        _stage.AllShouldShow("a b");
        var deadlineMs = _stage.In(60_000);
        _stage.Expire(A, deadlineMs);
        _stage.Heal();
        _stage.AllShouldShow("a b", deadlineMs);
        _stage.Cluster.CheckIdentical();
    }

    [Fact]
    public void A_replica_that_misses_the_expiry_of_a_hash_drops_its_fields_when_the_next_hash_is_renewed()
    {
        // Only a follower's writes apply beyond a gap.
        _stage.SetField(B, "old");
        Deliver();
        _stage.Cluster.Loses = static (_, _, message) => message is Mutations { First: 2 } or TransferChunk;
        _stage.Expire(B, _stage.In(1_000));
        _stage.Cluster.NowMs += 1_000;
        _stage.SetField(B, "new");
        var deadlineMs = _stage.In(60_000);
        _stage.Expire(B, deadlineMs);
        Deliver();
        _stage.AllShouldShow("new", deadlineMs);
    }

    [Fact]
    public void The_expiry_entry_of_an_earlier_hash_is_collected_although_the_key_has_new_fields()
    {
        Create(isHash: true, _stage.In(1_000));
        _stage.Cluster.NowMs += 1_000;
        _stage.SetField(A, "new");
        _stage.Cluster.Run(15_000);
        _stage.Cluster.Replicas.ShouldAllBe(static r => r.Data.EntryCount == 1);
    }

    [Fact]
    public void Fields_that_expired_by_their_own_deadline_stay_gone_when_the_next_hash_gets_one()
    {
        var field = new Core.Storage.StorageKey(0, "k"u8, Core.Storage.KeyType.Hash, "restored"u8).ToArray();
        _stage.Cluster.Turn(A, r => r.Writes.Set(field, "v"u8, _stage.In(50)));
        Deliver();
        _stage.Cluster.NowMs += 50;
        // On B the field is still live when the expiry entry arrives.
        _stage.Cluster.AheadMs[B] = -40;
        _stage.SetField(A, "new");
        _stage.Expire(A, _stage.In(60_000));
        _stage.Expire(A, 0);
        Deliver();
        _stage.Heal();
        _stage.AllShouldShow("new");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_hash_loses_its_deadline_with_its_last_field(bool isConcurrent)
    {
        _stage.SetField(A, "other");
        Create(isHash: true, _stage.In(60_000));
        _stage.DeleteField(A, "old");
        _stage.DeleteField(isConcurrent ? B : A, "other");
        Deliver();
        _stage.SetField(B, "new");
        Deliver();
        _stage.AllShouldShow("new");
    }

    [Fact]
    public void A_replica_whose_clock_was_set_back_renews_a_key_that_the_other_has_collected()
    {
        Create(isHash: false, _stage.In(4_000));
        A.Data.SweepsExpired = false;
        _stage.Cluster.Receives = static (replica, message) =>
            replica.Receive(message is ReplicaStatus status ? status with { FinalExpiry = default } : message);
        _stage.Cluster.Run(10_000);

        // The renewal is slower than the statuses that make the expiry final.
        _stage.Cluster.Loses = static (_, _, message) => message is not ReplicaStatus;
        _stage.Cluster.AheadMs[A] = -8_000;
        _stage.Expire(A, 0);
        _stage.Cluster.AheadMs[A] = 0;
        _stage.Cluster.Receives = static (replica, message) => replica.Receive(message);
        _stage.Cluster.Run(5_000);
        B.Data.EntryCount.ShouldBe(0);
        _stage.Heal();
        _stage.AllShouldShow("old");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_renewal_is_one_small_mutation_whatever_the_size_of_the_key(bool isHash)
    {
        if (!isHash)
            _stage.Set(A, new string('v', 100_000));
        for (var i = 0; isHash && i < 1_000; i++)
            _stage.SetField(A, $"f{i}");
        var (mutations, bytes) = (0, 0);
        _stage.Cluster.Published = message => (mutations, bytes) = (mutations + message.Count, message.Records.Length);
        _stage.Expire(A, _stage.In(60_000));
        _stage.Expire(A, 0);
        mutations.ShouldBe(2);
        bytes.ShouldBeLessThan(64);
    }

    // A string or a hash with one field, both shown as "old", on both replicas.
    private void Create(bool isHash, long deadlineMs)
    {
        if (isHash)
        {
            _stage.SetField(A, "old");
            _stage.Expire(A, deadlineMs);
        }
        else
        {
            _stage.Set(A, "old", deadlineMs);
        }
        Deliver();
    }

    private void Deliver() => _stage.Cluster.DeliverAll();
}

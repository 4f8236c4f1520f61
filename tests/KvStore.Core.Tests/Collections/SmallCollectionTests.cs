using KvStore.Core.Storage;
using KvStore.Core.Tests.Storage;

namespace KvStore.Core.Tests.Collections;

/// <summary>A small collection stays in its key's record, in whatever order its entries arrive.</summary>
public sealed class SmallCollectionTests
{
    [Theory]
    [InlineData(false, 0)] // A snapshot or a sync session.
    [InlineData(false, 7)]
    [InlineData(true, 7)] // The key was evicted under a volatile policy.
    public void An_earlier_deletion_of_its_key_leaves_a_hash_small(bool isDeletionFirst, long writtenClock)
    {
        using var keyspace = new Keyspace(hashSeed: 1);
        if (isDeletionFirst)
            keyspace.Write([.. "k"u8], null, clock: 5, writtenClock);
        keyspace.Fill(KeyTypes.FieldDeadline, 3, firstClock: 20, ownMs: 1_000);
        keyspace.Fill(KeyType.Hash, 3, firstClock: 10);
        keyspace.Write([.. "k"u8], null, clock: 5, writtenClock);

        keyspace.KeptDigests().SequenceEqual(keyspace.DerivedDigests()).ShouldBeTrue();
        keyspace.CollectAll(upToClock: 30).ShouldBe(1);
        (keyspace.Open().Count, keyspace.CountsOf(0).Expiring).ShouldBe((3, 0));
        keyspace.Memory.Used.ShouldBeLessThan(200);
    }
}

using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Tests.Replication.Tombstones;

namespace KvStore.Core.Tests.Replication.AntiEntropy;

public sealed class DonorBudgetTests
{
    [Fact]
    public void A_donor_ends_a_chunk_within_a_large_collection_that_has_no_news()
    {
        using var cluster = CollectionTests.Started(2, durable: false);
        var (donor, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Turn(donor, static replica =>
        {
            for (var i = 0; i < 30_000; i++)
                replica.Writes.Set(new StorageKey(0, "k"u8, KeyType.Set, BitConverter.GetBytes(i)).ToArray(), []);
        });
        cluster.Run(1_000);

        cluster.Turn(donor, replica =>
        {
            replica.Receive(new TransferRequest(other.Incarnation, 1, 0, Keyspace.Partitions - 1, SlotSet.All)
            {
                Step = TransferStep.News,
                Held = replica.Status.Vector(),
            });

            var chunk = replica.Outbox.Effects.Select(static e => e.Message).OfType<TransferChunk>().Single();
            chunk.Count.ShouldBe(0);
            chunk.Next.ShouldNotBe(0UL);
        });
    }
}

using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage.Documents;
using KvStore.Core.Tests.Replication.Tombstones;

namespace KvStore.Core.Tests.Replication.Persisting;

public sealed class LongDocumentTests
{
    private const int TextBytes = 4 << 20;

    private static readonly byte[] Name = DocumentStore.NameOf("k"u8);

    [Fact]
    public void A_load_copies_a_document_only_into_its_message()
    {
        using var cluster = CollectionTests.Started(1, durable: true);
        var text = new byte[TextBytes];
        new Random(1).NextBytes(text);
        cluster.Turn(cluster.Replicas[0], r => r.Writes.Set(Name, text.AsSpan(..^1)));
        cluster.Turn(cluster.Replicas[0], r => r.Writes.Set(Name, text));
        var allocatedBytes = 0L;
        cluster.Receives = (replica, message) =>
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            replica.Receive(message);
            if (message is TransferRequest or TransferChunk)
                allocatedBytes += GC.GetAllocatedBytesForCurrentThread() - before;
        };

        var loader = cluster.Start();
        cluster.Run(3_000);

        (loader.Data.Keyspace.TryGet(Name, out var entry) && entry.Value.SequenceEqual(text)).ShouldBeTrue();
        cluster.CheckIdentical();
        allocatedBytes.ShouldBeInRange(TextBytes, (2 * TextBytes) - 1);
    }
}

using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Storage;
using KvStore.Core.Tests.Replication.Tombstones;

namespace KvStore.Core.Tests.Replication.Persisting;

/// <summary>Snapshots are taken while hashes are deleted, and the log that says so may be lost.</summary>
public sealed class HashSnapshotTests
{
    private const int Hashes = 1_000;

    [Fact]
    public void A_snapshot_has_the_field_of_a_hash_or_what_deleted_it()
    {
        using var cluster = CollectionTests.Started(2, durable: true);
        var one = cluster.Replicas[0];
        for (var i = 0; i < Hashes; i++)
            cluster.Turn(one, r => r.Writes.Set(Name(KeyType.Hash, i), "v"u8));
        cluster.Run(1_000);
        one.Persistence.BeginSnapshot();
        ulong cursor = 0;
        var chunks = new List<EntriesItem> { Copy(one.Persistence.SnapshotChunk(ref cursor, maxBytes: 1)) };

        for (var i = 0; i < Hashes; i++)
            cluster.Turn(one, r => r.Writes.Delete(Name(KeyType.None, i)));
        while (cursor != 0)
            chunks.Add(Copy(one.Persistence.SnapshotChunk(ref cursor, maxBytes: 5_000)));

        one.Persistence.IsSnapshotVoid.ShouldBeFalse();
        using var restored = new Replica(new ReplicaSettings(), incarnation: new(99), hashSeed: 1, member: "restored");
        foreach (var chunk in chunks)
            restored.Persistence.Restore(chunk);
        for (var i = 0; i < Hashes; i++)
        {
            var hasField = restored.Data.Keyspace.TryGet(Name(KeyType.Hash, i), out _);
            (hasField || restored.Data.Keyspace.TryGet(Name(KeyType.None, i), out _)).ShouldBeTrue($"hash {i}");
        }
    }

    [Fact]
    public void Chunks_taken_outside_a_snapshot_have_every_entry_and_end()
    {
        using var cluster = CollectionTests.Started(1, durable: true);
        var one = cluster.Replicas[0];
        for (var i = 0; i < Hashes; i++)
            cluster.Turn(one, r => r.Writes.Set(Name(KeyType.Hash, i), "v"u8));
        using var restored = new Replica(new ReplicaSettings(), incarnation: new(99), hashSeed: 1, member: "restored");

        var (cursor, chunks) = (0UL, 0);
        do
            restored.Persistence.Restore(one.Persistence.SnapshotChunk(ref cursor, maxBytes: 100));
        while (++chunks <= Hashes && cursor != 0);

        chunks.ShouldBeInRange(2, Hashes);
        for (var i = 0; i < Hashes; i++)
            restored.Data.Keyspace.TryGet(Name(KeyType.Hash, i), out _).ShouldBeTrue($"hash {i}");
    }

    // A chunk is valid until the next.
    private static EntriesItem Copy(EntriesItem chunk) => new(chunk.Count, chunk.Records.ToArray());

    private static byte[] Name(KeyType kind, int hash)
    {
        var field = kind == KeyType.Hash ? "f"u8 : default;
        return new StorageKey(0, Encoding.ASCII.GetBytes($"hash:{hash}"), kind, field).ToArray();
    }
}

using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Commands.Views;

/// <summary>What the data comes to, as two nodes compare it. Called on the store's turn only.</summary>
public interface IDigestView
{
    /// <summary>Entries of any kind, tombstones included.</summary>
    long EntryCount { get; }

    /// <summary>The version below which nothing is kept, since FLUSHALL removed it.</summary>
    VersionStamp FlushVersion { get; }

    /// <summary>The memory limit in bytes, 0 for none, and what a write does when it is exceeded.</summary>
    (long Bytes, EvictionPolicy Eviction) MemoryLimit { get; }

    /// <inheritdoc cref="Keyspace.NewestVersion"/>
    VersionStamp NewestVersion(ReadOnlySpan<byte> name);

    /// <inheritdoc cref="Keyspace.ExpiryOfHash"/>
    long ExpiryOfHash(ReadOnlySpan<byte> key);

    /// <summary>What this replica holds of every origin, its own included.</summary>
    VersionVector Vector();

    /// <summary>The digest of everything, the floor included.</summary>
    UInt128 Digest();

    /// <summary>The digest of one partition, from 0 to <see cref="Core.Storage.Keyspace.Partitions"/> − 1.</summary>
    UInt128 PartitionDigest(int partition);

    /// <summary>The digest of one slot, from 0 to <see cref="Slot.Count"/> − 1.</summary>
    UInt128 SlotDigest(int slot);

    /// <summary>
    /// Walks over the live entries of all databases, by their storage keys, from cursor 0 until it comes back as 0.
    /// </summary>
    /// <param name="cursor">0, or what the last call returned.</param>
    /// <param name="budget">About how many entries to pass, tombstones included.</param>
    /// <param name="visitor">Must not write.</param>
    ulong Scan<TVisitor>(ulong cursor, int budget, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct;

    /// <summary>
    /// Walks over the entries of one slot, tombstones included, from cursor 0 until it comes back as 0.
    /// </summary>
    /// <param name="slot">The slot.</param>
    /// <param name="cursor">0, or what the last call returned.</param>
    /// <param name="budget">About how many entries to pass.</param>
    /// <param name="visitor">Must not write.</param>
    ulong ScanSlot<TVisitor>(int slot, ulong cursor, int budget, ref TVisitor visitor)
        where TVisitor : IEntryVisitor;
}

using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>Cuckoo filters.</summary>
public static class KvCuckooCommands
{
    /// <summary>Creates a filter; it fails if the key exists. With an expansion of 0 it does not grow.</summary>
    public static Task CuckooReserveAsync(
        this KvCommands kv, KvValue key, long capacity, int bucketSize = 2, int maxIterations = 20, int expansion = 1,
        CancellationToken cancellation = default) => kv.Write(
        ["CF.RESERVE", key, capacity, "BUCKETSIZE", bucketSize, "MAXITERATIONS", maxIterations, "EXPANSION", expansion],
        Value, cancellation);

    /// <summary>Adds a copy of an item, and creates a missing filter. It throws if the filter is full.</summary>
    public static Task CuckooAddAsync(
        this KvCommands kv, KvValue key, KvValue item, CancellationToken cancellation = default) =>
        kv.Write(["CF.ADD", key, item], IsTrue, cancellation);

    /// <summary>Adds an item, unless the filter may have it. True if it was added.</summary>
    public static Task<bool> CuckooAddIfAbsentAsync(
        this KvCommands kv, KvValue key, KvValue item, CancellationToken cancellation = default) =>
        kv.Write(["CF.ADDNX", key, item], IsTrue, cancellation);

    /// <summary>Adds a copy of each item, and says of each whether there was room for it.</summary>
    public static Task<bool[]> CuckooAddManyAsync(
        this KvCommands kv, KvValue key, KvValue[] items, CancellationToken cancellation = default) =>
        kv.Write(["CF.INSERT", key, "ITEMS", .. items], static reply => Each(reply, IsTrue), cancellation);

    /// <summary>Deletes a copy of an item. Deleting one that was never added may remove another item.</summary>
    public static Task<bool> CuckooDeleteAsync(
        this KvCommands kv, KvValue key, KvValue item, CancellationToken cancellation = default) =>
        kv.Write(["CF.DEL", key, item], IsTrue, cancellation);

    /// <summary>True if the filter probably has an item, and false if it does not.</summary>
    public static Task<bool> CuckooContainsAsync(
        this KvCommands kv, KvValue key, KvValue item, CancellationToken cancellation = default) =>
        kv.Read(["CF.EXISTS", key, item], IsTrue, cancellation);

    /// <summary>Whether the filter probably has each of the items.</summary>
    public static Task<bool[]> CuckooContainsManyAsync(
        this KvCommands kv, KvValue key, KvValue[] items, CancellationToken cancellation = default) =>
        kv.Read(["CF.MEXISTS", key, .. items], static reply => Each(reply, IsTrue), cancellation);

    /// <summary>Returns the number of copies of an item. It may be too high.</summary>
    public static Task<long> CuckooCountAsync(
        this KvCommands kv, KvValue key, KvValue item, CancellationToken cancellation = default) =>
        kv.Read(["CF.COUNT", key, item], Integer, cancellation);

    /// <summary>Describes a filter; it fails if there is none.</summary>
    public static Task<KvCuckooInfo> CuckooInfoAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(["CF.INFO", key], static reply => new KvCuckooInfo(reply), cancellation);

    private static bool IsTrue(Reply reply) => reply.Kind == ReplyKind.Boolean ? reply.Integer == 1 : IsOne(reply);
}

/// <summary>The figures of a cuckoo filter.</summary>
public sealed class KvCuckooInfo
{
    internal KvCuckooInfo(Reply reply)
    {
        SizeBytes = Integer(Item(reply, "Size"));
        Buckets = Integer(Item(reply, "Number of buckets"));
        Layers = Integer(Item(reply, "Number of filters"));
        Count = Integer(Item(reply, "Number of items inserted"));
        BucketSize = Integer(Item(reply, "Bucket size"));
        Expansion = Integer(Item(reply, "Expansion rate"));
    }

    /// <summary>Its size once all blocks are written.</summary>
    public long SizeBytes { get; }

    /// <summary>The number of buckets in its first layer.</summary>
    public long Buckets { get; }

    /// <summary>The number of its layers, which Redis calls sub-filters.</summary>
    public long Layers { get; }

    /// <summary>The number of items that were added and not deleted.</summary>
    public long Count { get; }

    /// <summary>The number of items that fit in a bucket.</summary>
    public long BucketSize { get; }

    /// <summary>The factor between the sizes of two layers; 0 if it does not grow.</summary>
    public long Expansion { get; }
}

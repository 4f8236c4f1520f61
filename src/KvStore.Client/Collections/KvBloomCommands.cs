using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>Bloom filters.</summary>
public static class KvBloomCommands
{
    /// <summary>Creates a filter; it fails if the key exists. With an expansion of 0 it does not grow.</summary>
    public static Task BloomReserveAsync(
        this KvCommands kv, KvValue key, double errorRate, long capacity, int expansion = 2,
        CancellationToken cancellation = default) =>
        kv.Write(["BF.RESERVE", key, errorRate, capacity, "EXPANSION", expansion], Value, cancellation);

    /// <summary>Adds an item, and creates a missing filter. False if the filter may have had the item.</summary>
    public static Task<bool> BloomAddAsync(
        this KvCommands kv, KvValue key, KvValue item, CancellationToken cancellation = default) =>
        kv.Write(["BF.ADD", key, item], IsTrue, cancellation);

    /// <summary>Adds items, and says of each whether it is new. If the filter fills up, it throws part way.</summary>
    public static Task<bool[]> BloomAddManyAsync(
        this KvCommands kv, KvValue key, KvValue[] items, CancellationToken cancellation = default) =>
        kv.Write(["BF.MADD", key, .. items], static reply => Each(reply, IsTrue), cancellation);

    /// <summary>True if an item was probably added, and false if it was not.</summary>
    public static Task<bool> BloomContainsAsync(
        this KvCommands kv, KvValue key, KvValue item, CancellationToken cancellation = default) =>
        kv.Read(["BF.EXISTS", key, item], IsTrue, cancellation);

    /// <summary>Whether each of the items was probably added.</summary>
    public static Task<bool[]> BloomContainsManyAsync(
        this KvCommands kv, KvValue key, KvValue[] items, CancellationToken cancellation = default) =>
        kv.Read(["BF.MEXISTS", key, .. items], static reply => Each(reply, IsTrue), cancellation);

    /// <summary>Returns the number of items that were new when they were added.</summary>
    public static Task<long> BloomCountAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(["BF.CARD", key], Integer, cancellation);

    /// <summary>Describes a filter; it fails if there is none.</summary>
    public static Task<KvBloomInfo> BloomInfoAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(["BF.INFO", key], static reply => new KvBloomInfo(reply), cancellation);

    /// <summary>Reads a filter in chunks. Begin with the iterator 0, and pass each result's until that is 0.</summary>
    public static Task<(long Iterator, KvValue Chunk)> BloomScanDumpAsync(
        this KvCommands kv, KvValue key, long iterator, CancellationToken cancellation = default) =>
        kv.Read(
            ["BF.SCANDUMP", key, iterator], static reply => (Integer(Item(reply, 0)), Value(Item(reply, 1))),
            cancellation);

    /// <summary>Loads a result of <see cref="BloomScanDumpAsync"/>. The first one creates the filter.</summary>
    public static Task BloomLoadChunkAsync(
        this KvCommands kv, KvValue key, long iterator, KvValue chunk, CancellationToken cancellation = default) =>
        kv.Write(["BF.LOADCHUNK", key, iterator, chunk], Value, cancellation);

    private static bool IsTrue(Reply reply) => reply.Kind switch
    {
        ReplyKind.Error => throw new KvErrorException(reply),
        ReplyKind.Boolean => reply.Integer == 1,
        _ => IsOne(reply),
    };
}

/// <summary>The figures of a Bloom filter.</summary>
public sealed class KvBloomInfo
{
    internal KvBloomInfo(Reply reply)
    {
        Capacity = Integer(Item(reply, "Capacity"));
        SizeBytes = Integer(Item(reply, "Size"));
        Layers = Integer(Item(reply, "Number of filters"));
        Count = Integer(Item(reply, "Number of items inserted"));
        Expansion = NaturalOrNull(Item(reply, "Expansion rate")) ?? 0;
    }

    /// <summary>The number of items at which it grows or is full.</summary>
    public long Capacity { get; }

    /// <summary>Its size once all blocks are written.</summary>
    public long SizeBytes { get; }

    /// <summary>The number of its layers, which Redis calls sub-filters.</summary>
    public long Layers { get; }

    /// <summary>The number of items that were new when they were added.</summary>
    public long Count { get; }

    /// <summary>The factor between the capacities of two layers; 0 if it does not grow.</summary>
    public long Expansion { get; }
}

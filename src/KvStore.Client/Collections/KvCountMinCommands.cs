using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>Count-min sketches. All methods but the first two fail if the sketch does not exist.</summary>
public static class KvCountMinCommands
{
    /// <summary>Creates a sketch of a size; it fails if the key exists.</summary>
    public static Task CountMinCreateAsync(
        this KvCommands kv, KvValue key, long width, int depth, CancellationToken cancellation = default) =>
        kv.Write(["CMS.INITBYDIM", key, width, depth], Value, cancellation);

    /// <summary>
    /// Creates a sketch in which a count is too high by more than <paramref name="error"/> times the total with at
    /// most this probability; it fails if the key exists.
    /// </summary>
    public static Task CountMinReserveAsync(
        this KvCommands kv, KvValue key, double error, double probability, CancellationToken cancellation = default) =>
        kv.Write(["CMS.INITBYPROB", key, error, probability], Value, cancellation);

    /// <summary>Increases an item's count, and returns it. It throws once the count has reached 2^32 - 1.</summary>
    public static Task<long> CountMinIncrementAsync(
        this KvCommands kv, KvValue key, KvValue item, long increment = 1, CancellationToken cancellation = default) =>
        kv.Write(
            ["CMS.INCRBY", key, item, increment],
            static reply => Item(reply, 0) is { Kind: ReplyKind.Error } error
                ? throw new KvErrorException(error)
                : Integer(Item(reply, 0)),
            cancellation);

    /// <summary>Estimates the count of each item. None is too low.</summary>
    public static Task<long[]> CountMinQueryAsync(
        this KvCommands kv, KvValue key, KvValue[] items, CancellationToken cancellation = default) =>
        kv.Read(["CMS.QUERY", key, .. items], static reply => Each(reply, Integer), cancellation);

    /// <summary>Replaces a sketch with the sum of sketches of its size, each times its weight if given.</summary>
    public static Task CountMinMergeAsync(
        this KvCommands kv, KvValue destination, KvValue[] sources, long[]? weights = null,
        CancellationToken cancellation = default) =>
        kv.Write(
            [
                "CMS.MERGE", destination, sources.Length, .. sources, .. Flag("WEIGHTS", weights is not null),
                .. (weights ?? []).Select(static weight => (KvValue)weight),
            ],
            Value, cancellation);

    /// <summary>Returns the size of a sketch, and the sum of its increments.</summary>
    public static Task<(long Width, long Depth, long Count)> CountMinInfoAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(
            ["CMS.INFO", key],
            static reply =>
                (Integer(Item(reply, "width")), Integer(Item(reply, "depth")), Integer(Item(reply, "count"))),
            cancellation);
}

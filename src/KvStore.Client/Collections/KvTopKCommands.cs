using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>Top-k sketches. All methods but the first fail if the sketch does not exist.</summary>
public static class KvTopKCommands
{
    /// <summary>Creates a sketch that keeps the most frequent items; it fails if the key exists.</summary>
    public static Task TopKReserveAsync(
        this KvCommands kv, KvValue key, int k, long width = 8, int depth = 7, double decay = 0.9,
        CancellationToken cancellation = default) =>
        kv.Write(["TOPK.RESERVE", key, k, width, depth, decay], Value, cancellation);

    /// <summary>Adds items, and returns for each the item that it has expelled from the top, or a null value.</summary>
    public static Task<KvValue[]> TopKAddAsync(
        this KvCommands kv, KvValue key, KvValue[] items, CancellationToken cancellation = default) =>
        kv.Write(["TOPK.ADD", key, .. items], Values, cancellation);

    /// <summary>Adds an item up to 100,000 times, and returns the item that it has expelled, or a null value.</summary>
    public static Task<KvValue> TopKIncrementAsync(
        this KvCommands kv, KvValue key, KvValue item, int increment, CancellationToken cancellation = default) =>
        kv.Write(
            ["TOPK.INCRBY", key, item, increment],
            static reply => Item(reply, 0) is { Kind: ReplyKind.Error } error
                ? throw new KvErrorException(error)
                : Value(Item(reply, 0)),
            cancellation);

    /// <summary>Whether each of the items is among the top.</summary>
    public static Task<bool[]> TopKContainsAsync(
        this KvCommands kv, KvValue key, KvValue[] items, CancellationToken cancellation = default) =>
        kv.Read(
            ["TOPK.QUERY", key, .. items], static reply => Each(reply, static item => item.Integer == 1), cancellation);

    /// <summary>Estimates the count of each item. It may be far too low.</summary>
    public static Task<long[]> TopKCountAsync(
        this KvCommands kv, KvValue key, KvValue[] items, CancellationToken cancellation = default) =>
        kv.Read(["TOPK.COUNT", key, .. items], static reply => Each(reply, Integer), cancellation);

    /// <summary>Lists the top items with their counts, the most frequent first.</summary>
    public static Task<(KvValue Item, long Count)[]> TopKListAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(
            ["TOPK.LIST", key, "WITHCOUNT"],
            static reply => reply.Items.Chunk(2).Select(static pair => (Value(pair[0]), Integer(pair[^1]))).ToArray(),
            cancellation);

    /// <summary>Returns the parameters of a sketch.</summary>
    public static Task<(long K, long Width, long Depth, double Decay)> TopKInfoAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(
            ["TOPK.INFO", key],
            static reply => (Integer(Item(reply, "k")), Integer(Item(reply, "width")), Integer(Item(reply, "depth")),
                Number(Item(reply, "decay"))),
            cancellation);
}

using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>HyperLogLog: estimates of the number of distinct elements.</summary>
public static class KvHyperLogLogCommands
{
    /// <summary>Adds elements; true if the estimate may have changed.</summary>
    public static Task<bool> HyperLogLogAddAsync(
        this KvCommands kv, KvValue key, KvValue[] elements, CancellationToken cancellation = default) =>
        kv.Write(["PFADD", key, .. elements], IsOne, cancellation);

    /// <summary>Estimates the number of distinct elements in the union of the keys.</summary>
    public static Task<long> HyperLogLogCountAsync(
        this KvCommands kv, KvValue[] keys, CancellationToken cancellation = default) =>
        kv.Read(["PFCOUNT", .. keys], Integer, cancellation);

    /// <summary>Adds the elements of the keys to the destination.</summary>
    public static Task HyperLogLogMergeAsync(
        this KvCommands kv, KvValue destination, KvValue[] keys, CancellationToken cancellation = default) =>
        kv.Write(["PFMERGE", destination, .. keys], Whole, cancellation);
}

using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>T-digests. The estimates of an empty digest are NaN, and its ranks are -2.</summary>
public static class KvDigestCommands
{
    /// <summary>Creates a digest; it fails if the key exists. A greater compression gives better estimates.</summary>
    public static Task TDigestCreateAsync(
        this KvCommands kv, KvValue key, int compression = 100, CancellationToken cancellation = default) =>
        kv.Write(["TDIGEST.CREATE", key, "COMPRESSION", compression], Value, cancellation);

    /// <summary>Adds finite values to an existing digest.</summary>
    public static Task TDigestAddAsync(
        this KvCommands kv, KvValue key, double[] values, CancellationToken cancellation = default) =>
        kv.Write(["TDIGEST.ADD", key, .. Words(values)], Value, cancellation);

    /// <summary>Removes all values.</summary>
    public static Task TDigestResetAsync(this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Write(["TDIGEST.RESET", key], Value, cancellation);

    /// <summary>Adds the values of digests to one, which is created if it is missing, or replaces its own.</summary>
    public static Task TDigestMergeAsync(
        this KvCommands kv, KvValue destination, KvValue[] sources, bool replaces = false,
        CancellationToken cancellation = default) =>
        kv.Write(
            ["TDIGEST.MERGE", destination, sources.Length, .. sources, .. Flag("OVERRIDE", replaces)], Value,
            cancellation);

    /// <summary>Returns the least value.</summary>
    public static Task<double> TDigestMinAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(["TDIGEST.MIN", key], Number, cancellation);

    /// <summary>Returns the greatest value.</summary>
    public static Task<double> TDigestMaxAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(["TDIGEST.MAX", key], Number, cancellation);

    /// <summary>Estimates the value at each quantile, from 0 to 1.</summary>
    public static Task<double[]> TDigestQuantilesAsync(
        this KvCommands kv, KvValue key, double[] quantiles, CancellationToken cancellation = default) =>
        kv.Read(["TDIGEST.QUANTILE", key, .. Words(quantiles)], Numbers, cancellation);

    /// <summary>Estimates for each value the share of the smaller ones, and half of the equal ones.</summary>
    public static Task<double[]> TDigestCdfAsync(
        this KvCommands kv, KvValue key, double[] values, CancellationToken cancellation = default) =>
        kv.Read(["TDIGEST.CDF", key, .. Words(values)], Numbers, cancellation);

    /// <summary>Estimates the rank of each value; -1 for one that comes before all.</summary>
    public static Task<long[]> TDigestRanksAsync(
        this KvCommands kv, KvValue key, double[] values, bool isDescending = false,
        CancellationToken cancellation = default) =>
        kv.Read(
            [isDescending ? "TDIGEST.REVRANK" : "TDIGEST.RANK", key, .. Words(values)],
            static reply => Each(reply, Integer), cancellation);

    /// <summary>Estimates the value at each rank; infinite beyond the last.</summary>
    public static Task<double[]> TDigestByRanksAsync(
        this KvCommands kv, KvValue key, long[] ranks, bool isDescending = false,
        CancellationToken cancellation = default) =>
        kv.Read(
            [isDescending ? "TDIGEST.BYREVRANK" : "TDIGEST.BYRANK", key, .. ranks.Select(static rank => (KvValue)rank)],
            Numbers, cancellation);

    /// <summary>Estimates the mean of the values between two quantiles.</summary>
    public static Task<double> TDigestTrimmedMeanAsync(
        this KvCommands kv, KvValue key, double low, double high, CancellationToken cancellation = default) =>
        kv.Read(["TDIGEST.TRIMMED_MEAN", key, low, high], Number, cancellation);

    /// <summary>Returns the compression of a digest, and the number of its values.</summary>
    public static Task<(long Compression, long Count)> TDigestInfoAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(
            ["TDIGEST.INFO", key],
            static reply => (Integer(Item(reply, "Compression")), Integer(Item(reply, "Observations"))), cancellation);

    private static IEnumerable<KvValue> Words(double[] numbers) => numbers.Select(static number => (KvValue)number);

    private static double[] Numbers(Reply reply) => Each(reply, Number);
}

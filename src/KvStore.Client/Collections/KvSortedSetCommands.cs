using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>A member of a sorted set, with its score.</summary>
public readonly record struct KvScoredMember(KvValue Member, double Score);

/// <summary>
/// Sorted sets. Rank 0 has the lowest score, or the highest if <c>descending</c> is set. Ranges include both ends.
/// </summary>
public static class KvSortedSetCommands
{
    /// <summary>Adds a member or changes its score; true if it is new.</summary>
    public static Task<bool> SortedSetAddAsync(
        this KvCommands kv, KvValue key, KvValue member, double score, CancellationToken cancellation = default) =>
        kv.Write(["ZADD", key, Text(score), member], IsOne, cancellation);

    /// <summary>Adds members or changes their scores, and returns how many are new.</summary>
    public static Task<long> SortedSetAddManyAsync(
        this KvCommands kv, KvValue key, KvScoredMember[] members, CancellationToken cancellation = default) =>
        kv.Write(
            ["ZADD", key, .. members.SelectMany(static m => (KvValue[])[Text(m.Score), m.Member])],
            Integer,
            cancellation);

    /// <summary>Adds to a member's score, which starts at 0, and returns the sum.</summary>
    public static Task<double> SortedSetIncrementAsync(
        this KvCommands kv, KvValue key, KvValue member, double by = 1, CancellationToken cancellation = default) =>
        kv.Write(["ZINCRBY", key, Text(by), member], Number, cancellation);

    /// <summary>Removes members, and returns how many of them existed.</summary>
    public static Task<long> SortedSetRemoveAsync(
        this KvCommands kv, KvValue key, KvValue[] members, CancellationToken cancellation = default) =>
        kv.Write(["ZREM", key, .. members], Integer, cancellation);

    /// <summary>Removes the members between two scores, and returns how many there were.</summary>
    public static Task<long> SortedSetRemoveByScoreAsync(
        this KvCommands kv, KvValue key, double min, double max, CancellationToken cancellation = default) =>
        kv.Write(["ZREMRANGEBYSCORE", key, Text(min), Text(max)], Integer, cancellation);

    /// <summary>Takes up to <paramref name="count"/> members, from rank 0 on.</summary>
    public static Task<KvScoredMember[]> SortedSetPopAsync(
        this KvCommands kv, KvValue key, long count = 1, bool descending = false,
        CancellationToken cancellation = default) =>
        kv.Write([descending ? "ZPOPMAX" : "ZPOPMIN", key, count], Members, cancellation);

    /// <summary>
    /// Takes rank 0 of the first sorted set that exists, or waits for it; null after the timeout, which may be
    /// <see cref="Timeout.InfiniteTimeSpan"/>. A member that is in flight when the wait is cancelled is lost.
    /// </summary>
    public static Task<(KvValue Key, KvValue Member, double Score)?> SortedSetWaitPopAsync(
        this KvClient kv, KvValue[] keys, TimeSpan timeout, bool descending = false,
        CancellationToken cancellation = default) =>
        kv.BlockAsync<(KvValue, KvValue, double)?>(
            [descending ? "BZPOPMAX" : "BZPOPMIN", .. keys, BlockingTime.ToSeconds(timeout)],
            static reply => reply.Kind == ReplyKind.Null
                ? null
                : (Item(reply, 0).Value, Item(reply, 1).Value, Number(Item(reply, 2))),
            cancellation);

    /// <summary>Returns a member's score; null if it is not a member.</summary>
    public static Task<double?> SortedSetScoreAsync(
        this KvCommands kv, KvValue key, KvValue member, CancellationToken cancellation = default) =>
        kv.Read(["ZSCORE", key, member], NumberOrNull, cancellation);

    /// <summary>Returns a member's rank; null if it is not a member.</summary>
    public static Task<long?> SortedSetRankAsync(
        this KvCommands kv, KvValue key, KvValue member, bool descending = false,
        CancellationToken cancellation = default) =>
        kv.Read<long?>(
            [descending ? "ZREVRANK" : "ZRANK", key, member],
            static reply => reply.Kind == ReplyKind.Null ? null : Integer(reply),
            cancellation);

    /// <summary>Returns the number of members.</summary>
    public static Task<long> SortedSetLengthAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(["ZCARD", key], Integer, cancellation);

    /// <summary>Returns the number of members between two scores.</summary>
    public static Task<long> SortedSetCountAsync(
        this KvCommands kv, KvValue key, double min, double max, CancellationToken cancellation = default) =>
        kv.Read(["ZCOUNT", key, Text(min), Text(max)], Integer, cancellation);

    /// <summary>Returns the members between two ranks; by default all. Negative ranks count from the end.</summary>
    public static Task<KvScoredMember[]> SortedSetRangeAsync(
        this KvCommands kv, KvValue key, long start = 0, long stop = -1, bool descending = false,
        CancellationToken cancellation = default) =>
        kv.Read([descending ? "ZREVRANGE" : "ZRANGE", key, start, stop, "WITHSCORES"], Members, cancellation);

    /// <summary>Returns the members between two scores. A negative <paramref name="take"/> means all.</summary>
    public static Task<KvScoredMember[]> SortedSetRangeByScoreAsync(
        this KvCommands kv, KvValue key, double min, double max, bool descending = false, long skip = 0, long take = -1,
        CancellationToken cancellation = default)
    {
        KvValue[] range = descending
            ? ["ZREVRANGEBYSCORE", key, Text(max), Text(min)]
            : ["ZRANGEBYSCORE", key, Text(min), Text(max)];
        return kv.Read([.. range, "WITHSCORES", "LIMIT", skip, take], Members, cancellation);
    }

    /// <summary>Returns the scores of members, with null for one that does not exist.</summary>
    public static Task<double?[]> SortedSetScoresAsync(
        this KvCommands kv, KvValue key, KvValue[] members, CancellationToken cancellation = default) =>
        kv.Read(["ZMSCORE", key, .. members], static reply => Each(reply, NumberOrNull), cancellation);

    /// <summary>Removes the members between two ranks, and returns how many there were.</summary>
    public static Task<long> SortedSetRemoveByRankAsync(
        this KvCommands kv, KvValue key, long start, long stop, CancellationToken cancellation = default) =>
        kv.Write(["ZREMRANGEBYRANK", key, start, stop], Integer, cancellation);

    /// <summary>Stores the intersection of sorted sets, with the sums of the scores, and returns its size.</summary>
    public static Task<long> SortedSetStoreIntersectionAsync(
        this KvCommands kv, KvValue destination, KvValue[] keys, CancellationToken cancellation = default) =>
        kv.Write(["ZINTERSTORE", destination, keys.Length, .. keys], Integer, cancellation);

    /// <summary>Stores the union of sorted sets, with the sums of the scores, and returns its size.</summary>
    public static Task<long> SortedSetStoreUnionAsync(
        this KvCommands kv, KvValue destination, KvValue[] keys, CancellationToken cancellation = default) =>
        kv.Write(["ZUNIONSTORE", destination, keys.Length, .. keys], Integer, cancellation);

    private static KvValue Text(double score) => score switch
    {
        double.PositiveInfinity => "+inf",
        double.NegativeInfinity => "-inf",
        _ => (KvValue)score,
    };

    private static KvScoredMember[] Members(Reply reply) =>
        [.. reply.Items.Select(static pair => new KvScoredMember(Item(pair, 0).Value, Number(Item(pair, 1))))];
}

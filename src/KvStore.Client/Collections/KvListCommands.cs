using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>An end of a list.</summary>
public enum ListEnd
{
    /// <summary>The head: index 0.</summary>
    Left,

    /// <summary>The tail: index -1.</summary>
    Right,
}

/// <summary>Lists. Negative indices count from the right, and ranges include both ends.</summary>
public static class KvListCommands
{
    /// <summary>Adds an element, and returns the list's length.</summary>
    public static Task<long> ListPushAsync(
        this KvCommands kv, KvValue key, KvValue element, ListEnd end = ListEnd.Right,
        CancellationToken cancellation = default) =>
        kv.ListPushManyAsync(key, [element], end, cancellation);

    /// <summary>Adds elements one after the other, and returns the list's length.</summary>
    public static Task<long> ListPushManyAsync(
        this KvCommands kv, KvValue key, KvValue[] elements, ListEnd end = ListEnd.Right,
        CancellationToken cancellation = default) =>
        kv.Write([end == ListEnd.Left ? "LPUSH" : "RPUSH", key, .. elements], Integer, cancellation);

    /// <summary>Takes an element; null if the list is empty.</summary>
    public static Task<KvValue> ListPopAsync(
        this KvCommands kv, KvValue key, ListEnd end = ListEnd.Left, CancellationToken cancellation = default) =>
        kv.Write([end == ListEnd.Left ? "LPOP" : "RPOP", key], Value, cancellation);

    /// <summary>Takes up to <paramref name="count"/> elements.</summary>
    public static Task<KvValue[]> ListPopManyAsync(
        this KvCommands kv, KvValue key, long count, ListEnd end = ListEnd.Left,
        CancellationToken cancellation = default) =>
        kv.Write([end == ListEnd.Left ? "LPOP" : "RPOP", key, count], Values, cancellation);

    /// <summary>Moves an element to another list, and returns it; null if the source is empty.</summary>
    public static Task<KvValue> ListMoveAsync(
        this KvCommands kv, KvValue source, KvValue destination, ListEnd from = ListEnd.Left,
        ListEnd to = ListEnd.Right, CancellationToken cancellation = default) =>
        kv.Write(["LMOVE", source, destination, Word(from), Word(to)], Value, cancellation);

    /// <summary>
    /// Takes an element from the first list that has one, or waits for it; null after the timeout, which may be
    /// <see cref="Timeout.InfiniteTimeSpan"/>. An element that is in flight when the wait is cancelled or the
    /// connection breaks is lost; <see cref="ListWaitMoveAsync"/> keeps it.
    /// </summary>
    public static Task<(KvValue Key, KvValue Element)?> ListWaitPopAsync(
        this KvClient kv, KvValue[] keys, TimeSpan timeout, ListEnd end = ListEnd.Left,
        CancellationToken cancellation = default) =>
        kv.BlockAsync<(KvValue, KvValue)?>(
            [end == ListEnd.Left ? "BLPOP" : "BRPOP", .. keys, BlockingTime.ToSeconds(timeout)],
            static reply => reply.Kind == ReplyKind.Null ? null : (Item(reply, 0).Value, Item(reply, 1).Value),
            cancellation);

    /// <summary>As <see cref="ListMoveAsync"/>, but waits for an element; null after the timeout.</summary>
    public static Task<KvValue> ListWaitMoveAsync(
        this KvClient kv, KvValue source, KvValue destination, TimeSpan timeout, ListEnd from = ListEnd.Left,
        ListEnd to = ListEnd.Right, CancellationToken cancellation = default) =>
        kv.BlockAsync(
            ["BLMOVE", source, destination, Word(from), Word(to), BlockingTime.ToSeconds(timeout)],
            Value,
            cancellation);

    /// <summary>Returns the number of elements.</summary>
    public static Task<long> ListLengthAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(["LLEN", key], Integer, cancellation);

    /// <summary>Returns the element at an index; null if there is none.</summary>
    public static Task<KvValue> ListGetAsync(
        this KvCommands kv, KvValue key, long index, CancellationToken cancellation = default) =>
        kv.Read(["LINDEX", key, index], Value, cancellation);

    /// <summary>Returns the elements between two indices; by default all.</summary>
    public static Task<KvValue[]> ListRangeAsync(
        this KvCommands kv, KvValue key, long start = 0, long stop = -1, CancellationToken cancellation = default) =>
        kv.Read(["LRANGE", key, start, stop], Values, cancellation);

    /// <summary>Changes the element at an index, which must exist.</summary>
    public static Task ListSetAsync(
        this KvCommands kv, KvValue key, long index, KvValue element, CancellationToken cancellation = default) =>
        kv.Write(["LSET", key, index, element], Whole, cancellation);

    /// <summary>
    /// Removes up to <paramref name="count"/> equal elements from the left, from the right if it is negative, or all
    /// if it is 0. Returns how many were removed.
    /// </summary>
    public static Task<long> ListRemoveAsync(
        this KvCommands kv, KvValue key, KvValue element, long count = 0, CancellationToken cancellation = default) =>
        kv.Write(["LREM", key, count, element], Integer, cancellation);

    /// <summary>Keeps only the elements between two indices.</summary>
    public static Task ListTrimAsync(
        this KvCommands kv, KvValue key, long start, long stop, CancellationToken cancellation = default) =>
        kv.Write(["LTRIM", key, start, stop], Whole, cancellation);

    /// <summary>Returns the index of the first equal element; null if there is none.</summary>
    public static Task<long?> ListPositionAsync(
        this KvCommands kv, KvValue key, KvValue element, CancellationToken cancellation = default) =>
        kv.Read(["LPOS", key, element], NaturalOrNull, cancellation);

    /// <summary>Inserts an element on one side of the first <paramref name="pivot"/>; false if there is none.</summary>
    public static Task<bool> ListInsertAsync(
        this KvCommands kv, KvValue key, KvValue pivot, KvValue element, ListEnd side = ListEnd.Left,
        CancellationToken cancellation = default) =>
        kv.Write(
            ["LINSERT", key, side == ListEnd.Left ? "BEFORE" : "AFTER", pivot, element],
            static reply => Integer(reply) > 0,
            cancellation);

    private static KvValue Word(ListEnd end) => end == ListEnd.Left ? "LEFT" : "RIGHT";
}

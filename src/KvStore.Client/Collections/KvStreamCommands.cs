using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>An entry of a stream.</summary>
/// <param name="Id">Its id, such as <c>1700000000000-0</c>.</param>
/// <param name="Fields">In their order; empty for a pending entry that was deleted from the stream.</param>
public sealed record KvStreamEntry(string Id, IReadOnlyList<KeyValuePair<KvValue, KvValue>> Fields)
{
    /// <summary>The value of the first field of this name; null if there is none.</summary>
    public KvValue this[KvValue field] => Fields.FirstOrDefault(pair => pair.Key == field).Value;
}

/// <summary>An entry that was delivered to a consumer and is not acknowledged yet.</summary>
/// <param name="Id">The entry's id.</param>
/// <param name="Consumer">Who has it.</param>
/// <param name="Idle">The time since its last delivery.</param>
/// <param name="Deliveries">How often it was delivered.</param>
public sealed record KvPendingEntry(string Id, KvValue Consumer, TimeSpan Idle, long Deliveries);

/// <summary>Streams and their consumer groups.</summary>
public static class KvStreamCommands
{
    // Entries per reply, unless the caller chooses.
    private const int DefaultCount = 100;

    /// <summary>Appends an entry, trims the stream to <paramref name="maxLength"/>, and returns the new id.</summary>
    public static Task<string> StreamAddAsync(
        this KvCommands kv, KvValue key, Dictionary<KvValue, KvValue> fields, long? maxLength = null,
        CancellationToken cancellation = default)
    {
        KvValue[] trim = maxLength is { } length ? ["MAXLEN", length] : [];
        return kv.Write(["XADD", key, .. trim, "*", .. Flat(fields)], static reply => reply.ToString(), cancellation);
    }

    /// <summary>Deletes entries, and returns how many of them existed.</summary>
    public static Task<long> StreamDeleteAsync(
        this KvCommands kv, KvValue key, KvValue[] ids, CancellationToken cancellation = default) =>
        kv.Write(["XDEL", key, .. ids], Integer, cancellation);

    /// <summary>Deletes all but the newest entries, and returns how many were deleted.</summary>
    public static Task<long> StreamTrimAsync(
        this KvCommands kv, KvValue key, long maxLength, CancellationToken cancellation = default) =>
        kv.Write(["XTRIM", key, "MAXLEN", maxLength], Integer, cancellation);

    /// <summary>Returns the number of entries.</summary>
    public static Task<long> StreamLengthAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(["XLEN", key], Integer, cancellation);

    /// <summary>Returns the entries between two ids, both included; by default all.</summary>
    public static Task<KvStreamEntry[]> StreamRangeAsync(
        this KvCommands kv, KvValue key, string minId = "-", string maxId = "+", long? count = null,
        bool descending = false, CancellationToken cancellation = default)
    {
        KvValue[] range = descending ? ["XREVRANGE", key, maxId, minId] : ["XRANGE", key, minId, maxId];
        return kv.Read(count is { } limit ? [.. range, "COUNT", limit] : range, Entries, cancellation);
    }

    /// <summary>Returns entries after an id; <c>0</c> is before the first.</summary>
    public static Task<KvStreamEntry[]> StreamReadAsync(
        this KvCommands kv, KvValue key, string afterId, long count = DefaultCount,
        CancellationToken cancellation = default) =>
        kv.Read(["XREAD", "COUNT", count, "STREAMS", key, afterId], EntriesOfStream, cancellation);

    /// <summary>
    /// Returns entries after an id, or waits for them; none after the timeout, which may be
    /// <see cref="Timeout.InfiniteTimeSpan"/>. The id <c>$</c> stands for the stream's last.
    /// </summary>
    public static Task<KvStreamEntry[]> StreamWaitReadAsync(
        this KvClient kv, KvValue key, string afterId, TimeSpan timeout, long count = DefaultCount,
        CancellationToken cancellation = default) =>
        kv.BlockAsync(
            ["XREAD", "COUNT", count, "BLOCK", BlockingTime.ToMilliseconds(timeout), "STREAMS", key, afterId],
            EntriesOfStream,
            cancellation);

    /// <summary>
    /// Creates a group that gets the entries after an id, by default only new ones, and the stream if it is missing.
    /// Returns false if the group exists.
    /// </summary>
    public static async Task<bool> StreamCreateGroupAsync(
        this KvCommands kv, KvValue key, KvValue group, string afterId = "$", CancellationToken cancellation = default)
    {
        try
        {
            return await kv.Write(["XGROUP", "CREATE", key, group, afterId, "MKSTREAM"], static _ => true, cancellation)
                .ConfigureAwait(false);
        }
        catch (KvErrorException error) when (error.Code == "BUSYGROUP")
        {
            return false;
        }
    }

    /// <summary>Deletes a group and its pending entries; false if it did not exist.</summary>
    public static Task<bool> StreamDeleteGroupAsync(
        this KvCommands kv, KvValue key, KvValue group, CancellationToken cancellation = default) =>
        kv.Write(["XGROUP", "DESTROY", key, group], IsOne, cancellation);

    /// <summary>
    /// Delivers new entries to a consumer, where they are pending until they are acknowledged. With
    /// <paramref name="pendingAfterId"/>, such as <c>0</c>, it delivers the consumer's pending entries again instead.
    /// </summary>
    public static Task<KvStreamEntry[]> StreamReadGroupAsync(
        this KvCommands kv, KvValue key, KvValue group, KvValue consumer, long count = DefaultCount,
        string? pendingAfterId = null, CancellationToken cancellation = default) =>
        kv.Write(
            ["XREADGROUP", "GROUP", group, consumer, "COUNT", count, "STREAMS", key, pendingAfterId ?? ">"],
            EntriesOfStream,
            cancellation);

    /// <summary>Delivers new entries to a consumer, or waits for them; none after the timeout.</summary>
    public static Task<KvStreamEntry[]> StreamWaitReadGroupAsync(
        this KvClient kv, KvValue key, KvValue group, KvValue consumer, TimeSpan timeout, long count = DefaultCount,
        CancellationToken cancellation = default)
    {
        var timeoutMs = BlockingTime.ToMilliseconds(timeout);
        return kv.BlockAsync(
            ["XREADGROUP", "GROUP", group, consumer, "COUNT", count, "BLOCK", timeoutMs, "STREAMS", key, ">"],
            EntriesOfStream,
            cancellation);
    }

    /// <summary>Marks entries as processed, and returns how many of them were pending.</summary>
    public static Task<long> StreamAcknowledgeAsync(
        this KvCommands kv, KvValue key, KvValue group, KvValue[] ids, CancellationToken cancellation = default) =>
        kv.Write(["XACK", key, group, .. ids], Integer, cancellation);

    /// <summary>Returns a group's pending entries, from an id on.</summary>
    public static Task<KvPendingEntry[]> StreamPendingAsync(
        this KvCommands kv, KvValue key, KvValue group, string minId = "-", long count = DefaultCount,
        CancellationToken cancellation = default) =>
        kv.Read<KvPendingEntry[]>(
            ["XPENDING", key, group, minId, "+", count],
            static reply => [.. reply.Items.Select(Pending)],
            cancellation);

    /// <summary>
    /// Gives a consumer the pending entries that have been idle for at least <paramref name="minIdle"/>. Pass
    /// <c>NextId</c> as the next call's <paramref name="minId"/> until it is <c>0-0</c>.
    /// </summary>
    public static Task<(string NextId, KvStreamEntry[] Entries)> StreamClaimAsync(
        this KvCommands kv, KvValue key, KvValue group, KvValue consumer, TimeSpan minIdle, string minId = "0-0",
        long count = DefaultCount, CancellationToken cancellation = default) =>
        kv.Write(
            ["XAUTOCLAIM", key, group, consumer, (long)minIdle.TotalMilliseconds, minId, "COUNT", count],
            static reply => (Item(reply, 0).ToString(), Entries(Item(reply, 1))),
            cancellation);

    private static KvStreamEntry[] EntriesOfStream(Reply reply) =>
        reply.Kind == ReplyKind.Null ? [] : Entries(Item(reply, 1));

    private static KvStreamEntry[] Entries(Reply reply) => [.. reply.Items.Select(Entry)];

    private static KvStreamEntry Entry(Reply reply)
    {
        var parts = Item(reply, 1).Items;
        var fields = new KeyValuePair<KvValue, KvValue>[parts.Count / 2];
        for (var i = 0; i < fields.Length; i++)
            fields[i] = new(parts[2 * i].Value, parts[(2 * i) + 1].Value);
        return new(Item(reply, 0).ToString(), fields);
    }

    private static KvPendingEntry Pending(Reply reply) => new(
        Item(reply, 0).ToString(),
        Item(reply, 1).Value,
        TimeSpan.FromMilliseconds(Integer(Item(reply, 2))),
        Integer(Item(reply, 3)));
}

namespace KvStore.Commands.Tests.Differential;

/// <summary>
/// Redis 7.4 miscounts for a group that skips trimmed or deleted entries. These corrections take the true numbers from
/// the entries that Redis itself has.
/// </summary>
internal static class StreamCounters
{
    private const string MaxId = "18446744073709551615-18446744073709551615";

    /// <summary>Replaces each lag in a reply of XINFO, unless it is unknown and the stream has entries.</summary>
    public static RespValue WithTrueLag(RespValue reply, string key, RedisProcess redis)
    {
        if (reply.Items is not { } items)
            return reply;
        return reply with
        {
            Items =
            [
                .. items.Select((item, i) => i == 0 || items[i - 1].Text != "lag" ? WithTrueLag(item, key, redis)
                    : item.Text is null && redis.Call("XLEN", key).Text != "0" ? item
                    : new RespValue(':', $"{CountUnread(reply, key, redis)}")),
            ],
        };
    }

    /// <summary>After a read, gives Redis the store's count of read entries wherever that is the true one.</summary>
    public static void CorrectEntriesRead(Func<string[], RespValue> store, RedisProcess redis)
    {
        foreach (var key in CommandGenerator.Keys)
        {
            string[] groups = ["XINFO", "GROUPS", key];
            foreach (var (ours, theirs) in (store(groups).Items ?? []).Zip(redis.Call(groups).Items ?? []))
            {
                if (Field(ours, "entries-read") is not { } read || read == Field(theirs, "entries-read"))
                    continue;
                var added = long.Parse(Field(redis.Call("XINFO", "STREAM", key), "entries-added")!, provider: null);
                var (name, id) = (Field(theirs, "name")!, Field(theirs, "last-delivered-id")!);
                if (read == $"{added - CountUnread(theirs, key, redis)}")
                    redis.Call("XGROUP", "SETID", key, name, id, "ENTRIESREAD", read);
            }
        }
    }

    private static int CountUnread(RespValue group, string key, RedisProcess redis) =>
        Field(group, "last-delivered-id") is { } id and not MaxId
            ? redis.Call("XRANGE", key, "(" + id, "+").Items!.Count
            : 0;

    private static string? Field(RespValue map, string name) =>
        map.Items!.Chunk(2).First(pair => pair[0].Text == name)[1].Text;
}

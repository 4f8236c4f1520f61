using KvStore.Bench.Servers;

namespace KvStore.Bench.Counting;

/// <summary>A script like a job queue's: many keys without a hash tag, packed options and short calls.</summary>
internal static class JobScript
{
    private const int Keys = 14;

    private const string Text = """
        local packed = cmsgpack.pack({ 'queue:', ARGV[1], 1700000000000, { attempts = 3, delay = 0, keep = 10 } })
        local arguments = cmsgpack.unpack(packed)
        local options, job = arguments[4], arguments[1] .. 'job'
        redis.call('INCR', KEYS[1])
        redis.call('HSET', job, 'name', arguments[2], 'options', cjson.encode(options), 'time', arguments[3])
        redis.call('LPUSH', KEYS[2], job)
        redis.call('HEXISTS', KEYS[3], 'paused')
        redis.call('RPOPLPUSH', KEYS[2], KEYS[4])
        redis.call('SET', job .. ':lock', ARGV[1], 'PX', 30000)
        local fields = redis.call('HGETALL', job)
        redis.call('LREM', KEYS[4], -1, job)
        redis.call('ZADD', KEYS[5], arguments[3] + tonumber(options.delay), job)
        redis.call('DEL', job .. ':lock')
        return #fields
        """;

    /// <summary>Loads it, and returns the command that runs it.</summary>
    public static async Task<string> LoadAsync(Server server, string comment = "")
    {
        var digest = await Resp.CallAsync(server.Port, "SCRIPT", "LOAD", $"{Text}\n--{comment}");
        var keys = Enumerable.Range(0, Keys).Select(static key => $"queue:key{key}");
        return $"EVALSHA {digest.Value} {Keys} {string.Join(' ', keys)} name";
    }
}

namespace KvStore.Bench.Loads;

/// <summary>What applications commonly send. The data of each load stays bounded.</summary>
internal static class OrdinaryLoads
{
    private const string Value = "SET k# @";
    private const string Ranking = "ZADD board # player#";

    private static readonly string Fields = Words(20, static n => $"field{n} value-#");
    private static readonly string Members = Words(20, static n => $"member{n}");
    private static readonly string Hash = $"HSET k# {Fields}";
    private static readonly string List = $"RPUSH k# {Words(100, static n => $"item{n}")}";

    public static IReadOnlyList<CommandLoad> All { get; } =
    [
        new("GET", "GET k#") { Setup = Value },
        new("GET of 10 KB", "GET k#") { Setup = Value, ValueBytes = 10_240 },
        new("MGET of 10", $"MGET {Words(10, static n => $"k#:{n}")}") { Setup = $"MSET {Pairs(10)}" },
        new("SET with EX", "SET k# @ EX 600"),
        new("SET of 1 KB", Value) { ValueBytes = 1024 },
        new("MSET of 10", $"MSET {Pairs(10)}"),
        new("SET NX, DEL", "SET k# @ NX PX 30000|DEL k#"),
        new("MULTI, SET, RENAME, EXEC", "MULTI|SET t# @|RENAME t# k#|EXEC"),
        new("INCR", "INCR k#"),
        new("INCRBYFLOAT", "INCRBYFLOAT k# 0.25"),
        new("SETRANGE", "SETRANGE k# 8 patch") { Setup = Value },
        new("EXPIRE", "EXPIRE k# 600") { Setup = Value },
        new("EXISTS, TTL", "EXISTS k#|TTL k#") { Setup = Value },
        new("GETEX", "GETEX k# EX 600") { Setup = Value },
        new("SCAN of 100", "SCAN 0 COUNT 100") { Setup = Value },
        new("HSET", "HSET k# field3 @") { Setup = Hash },
        new("HSET of 20 fields", Hash),
        new("HINCRBY", "HINCRBY counts k# 1"),
        new("HMGET of 3", "HMGET k# field1 field7 field19") { Setup = Hash },
        new("HGETALL of 20", "HGETALL k#") { Setup = Hash },
        new("HSET, HEXPIRE", "HSET k# token @|HEXPIRE k# 600 FIELDS 1 token"),
        new("LPUSH, RPOP", "LPUSH queue @|RPOP queue"),
        new("LPUSH, LTRIM", "LPUSH k# @|LTRIM k# 0 99") { Setup = List },
        new("RPUSH and LPOP of 20", $"RPUSH k# {Members}|LPOP k# 20"),
        new("LMOVE", "LMOVE k# k# LEFT RIGHT") { Setup = List },
        new("LRANGE of 100", "LRANGE k# 0 -1") { Setup = List },
        new("SADD, SREM", "SADD online k#|SREM online k#"),
        new("SADD of 20, DEL", $"SADD k# {Members}|DEL k#"),
        new("SISMEMBER", "SISMEMBER all k#") { Setup = "SADD all k#" },
        new("SMEMBERS of 20", "SMEMBERS k#") { Setup = $"SADD k# {Members}" },
        new("SINTER of 20", "SINTER a# b#") { Setup = $"SADD a# {Members}|SADD b# {Members}" },
        new("ZINCRBY", "ZINCRBY board 7 player#") { Setup = Ranking },
        new("ZRANK", "ZREVRANK board player#") { Setup = Ranking },
        new("ZRANGE of 10", "ZRANGE board 0 9 REV WITHSCORES") { Setup = Ranking },
        new("ZADD, ZPOPMIN", "ZADD due # job#|ZPOPMIN due"),
        new("ZADD, ZREMRANGEBYSCORE, ZCARD", "ZADD k# # hit|ZREMRANGEBYSCORE k# 0 #|ZCARD k#"),
        new("XADD with MAXLEN", "XADD events MAXLEN ~ 1000 * event @"),
        new("XADD, XREADGROUP", "XADD k# MAXLEN 100 * job @|XREADGROUP GROUP g c COUNT 1 NOACK STREAMS k# >")
        {
            Setup = "XGROUP CREATE k# g $ MKSTREAM",
        },
        new("XRANGE of 10", "XRANGE events - + COUNT 10") { Setup = "XADD events * event @" },
        new("PFADD", "PFADD visitors user#") { Keys = 100_000 },
        new("SETBIT", "SETBIT seen # 1") { Keys = 100_000 },
        new("GEOADD", "GEOADD places 13.# 52.# place#"),
        new("GEOSEARCH", "GEOSEARCH places FROMLONLAT 13.# 52.# BYRADIUS 1 m") { Setup = "GEOADD places 13.# 52.# p#" },
        new("MULTI, INCR, EXPIRE, EXEC", "MULTI|INCR k#|EXPIRE k# 60|EXEC"),
        new("EVAL of INCR", "EVAL return(redis.call('INCR',KEYS[1])) 1 k#"),
        new("PUBLISH", "PUBLISH news @"),
        new("SET, PUBLISH", "SET k# @|PUBLISH changed k#") { Pipeline = 16 },
    ];

    private static string Words(int count, Func<int, string> word) =>
        string.Join(' ', Enumerable.Range(0, count).Select(word));

    private static string Pairs(int count) => Words(count, static n => $"k#:{n} @");
}

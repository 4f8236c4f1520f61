namespace KvStore.Bench.Scaling;

internal static partial class Cases
{
    private const string Fields = "HSET k (m:# value:#)";
    private const string Deadlines = "HEXPIRE k 9999 FIELDS LENGTH (m:#)";
    private const string Elements = "RPUSH k (m:#)";
    private const string Members = "SADD k (m:#)";
    private const string Scores = "ZADD k (# m:#)";
    private const string Names = "ZADD k (0 m:#)";
    private const string Entries = "XADD k #-1 field value:#";
    private const string Group = "XGROUP CREATE k h 0";
    private const string ReadGroup = $"{Group}; XREADGROUP GROUP h c COUNT N/10 STREAMS k >";
    private const string NoGroup = "XGROUP DESTROY k h";

    private static Fixture Hash => new("hash", Fields, "",
    [
        "HGET k m:N/2", "HEXISTS k m:N/2", "HSTRLEN k m:N/2", "HLEN k", "HMGET k (m:#)", "HGETALL k", "HKEYS k",
        "HVALS k", "HRANDFIELD k", "HRANDFIELD k N/10 WITHVALUES", "HSCAN k 0", "HSCAN k 0 MATCH *none COUNT N",
        "EXISTS k", "TYPE k", "TOUCH k", "TTL k", "PTTL k", "EXPIRETIME k", "PEXPIRETIME k", "OBJECT ENCODING k",
        "OBJECT REFCOUNT k", "OBJECT IDLETIME k", "MEMORY USAGE k", "DUMP k",
        new("OBJECT FREQ k", "CONFIG SET maxmemory-policy noeviction", "CONFIG SET maxmemory-policy allkeys-lfu"),
        "HSET k m:N/2 v", "HMSET k m:N/2 v", "HSETNX k m:N/2 v", "HINCRBY k n 1", "HINCRBYFLOAT k f 0.5",
        new("HDEL k m:N/2", "HSET k m:N/2 v"), new("HGETDEL k FIELDS 1 m:N/2", "HSET k m:N/2 v"),
        new("EXPIRE k 9999", "PERSIST k"), new("PEXPIRE k 9999000", "PERSIST k"),
        new("EXPIREAT k 9999999999", "PERSIST k"), new("PEXPIREAT k 9999999999000", "PERSIST k"),
        new("PERSIST k", Before: "EXPIRE k 9999"), Fields, new("HDEL k (m:#)", Fields),
        Stores("COPY k d") with { IsAlwaysShown = true }, new("RESTORE d 0 REPLY", "UNLINK d", "DUMP k"),
    ]);

    private static Fixture ExpiringHash => new("hash with deadlines", $"{Fields}; {Deadlines}", "",
    [
        "HLEN k", "HGETALL k", "HRANDFIELD k", "DUMP k", "HTTL k FIELDS LENGTH (m:#)", "HPTTL k FIELDS 1 m:N/2",
        "HEXPIRETIME k FIELDS 1 m:N/2", "HPEXPIRETIME k FIELDS 1 m:N/2", "HPEXPIRE k 9999000 FIELDS 1 m:N/2",
        "HEXPIREAT k 9999999999 FIELDS 1 m:N/2", "HPEXPIREAT k 9999999999000 FIELDS 1 m:N/2",
        new("HPERSIST k FIELDS 1 m:N/2", "HEXPIRE k 9999 FIELDS 1 m:N/2"), "HGETEX k EX 9999 FIELDS 1 m:N/2",
        "HSETEX k EX 9999 FIELDS 1 m:N/2 v", Deadlines,
    ]);

    private static Fixture List => new("list", Elements, "",
    [
        "LLEN k", "LINDEX k N/2", "LRANGE k 0 9", "LRANGE k 0 -1", "LPOS k m:N/2", "LPOS k m:N/2 RANK -1", "DUMP k",
        "SORT_RO k ALPHA", "SORT_RO k BY nosort LIMIT N/2 10", "LREM k 0 m:N", "LSET k N/2 m:N/2",
        new("LINSERT k BEFORE m:N/2 v", "LREM k 1 v"), new("LREM k -1 v", Before: "LINSERT k BEFORE m:N/2 v"),
        new("LPUSH k v", "LPOP k"), new("LPUSHX k v", "LPOP k"), new("RPUSHX k v", "RPOP k"),
        new("LPOP k", "LPUSH k v"), new("BLPOP k 1", "LPUSH k v"), new("BRPOP k 1", "RPUSH k v"),
        new("LMPOP 1 k LEFT", "LPUSH k v"), new("BLMPOP 1 1 k LEFT", "LPUSH k v"), "LMOVE k k LEFT RIGHT",
        "BLMOVE k k LEFT RIGHT 1", "RPOPLPUSH k k", "BRPOPLPUSH k k 1", new("LTRIM k 1 -1", "LPUSH k v"),
        new(Elements, "RPOP k N/10"), new("RPOP k N/10", Elements), new("LREM k 0 w", Before: "RPUSH k (w)"),
        Stores("COPY k d"), new("RESTORE-ASKING d 0 REPLY", "UNLINK d", "DUMP k"), OnCopy("DEL d"),
        OnCopy("LTRIM d 0 999") with { IsAlwaysShown = true },
    ]);

    private static Fixture Set => new("set", Members, "SADD tenth (m:#); SADD few m:N/2 v",
    [
        "SCARD k", "SISMEMBER k m:N/2", "SMISMEMBER k (m:#)", "SMEMBERS k", "SSCAN k 0", "SRANDMEMBER k",
        "SRANDMEMBER k N/2", "SRANDMEMBER k -N/10", "SINTER k few", "SINTER k tenth", "SINTERCARD 2 k tenth",
        "SINTERCARD 2 k tenth LIMIT 1", "SUNION k tenth", "SDIFF few k", "SDIFF k tenth", "DUMP k",
        "ZINTER 2 k few", new("SADD k v", "SREM k v"), new("SPOP k", "SADD k REPLY"),
        new("SMOVE k d m:N/2", "SMOVE d k m:N/2"), new("SREM k (m:#)", Members), new(Members, Before: "SREM k (m:#)"),
        Stores("SINTERSTORE d k tenth"), Stores("SUNIONSTORE d k tenth"), Stores("SDIFFSTORE d k tenth"),
        new("RENAMENX k d", "RENAME d k"), new("MOVE k 1", "SELECT 1; MOVE k 0; SELECT 0"), OnCopy("SPOP d N/10"),
    ]);

    private static Fixture Integers => new("set of integers", "SADD k (#)", "MSET (w:# #)",
    [
        "SMEMBERS k", "OBJECT ENCODING k", "SORT k", "SORT_RO k LIMIT 0 10", "SORT_RO k BY w:* GET w:*",
        Stores("SORT k LIMIT 0 N/10 STORE d"),
    ]);

    private static Fixture SortedSet => new("sorted set", Scores, "ZADD tenth (# m:#); ZADD few 1 m:N/2 2 v",
    [
        "ZCARD k", "ZSCORE k m:N/2", "ZMSCORE k (m:#)", "ZRANK k m:N/2", "ZREVRANK k m:N/2", "ZCOUNT k 1 N/2",
        "ZRANGE k N/2 N/2", "ZRANGE k 0 -1 WITHSCORES", "ZREVRANGE k 0 -1", "ZRANGEBYSCORE k 0 N LIMIT N/2 10",
        "ZREVRANGEBYSCORE k N/2 0", "ZSCAN k 0", "ZRANDMEMBER k", "ZRANDMEMBER k N/10 WITHSCORES", "ZINTER 2 k few",
        "ZINTER 2 k tenth", "ZINTERCARD 2 k tenth", "ZINTERCARD 2 k tenth LIMIT 1", "ZUNION 2 k tenth",
        "ZDIFF 2 few k", "ZDIFF 2 k tenth", "DUMP k", new("ZADD k N/2 v", "ZREM k v"), "ZINCRBY k 1 m:N/2",
        new("ZPOPMAX k", Before: "ZADD k N v"), new("BZPOPMAX k 1", Before: "ZADD k N v"),
        new("BZPOPMIN k 1", Before: "ZADD k -1 v"), new("ZMPOP 1 k MIN", Before: "ZADD k -1 v"),
        new("BZMPOP 1 1 k MIN", Before: "ZADD k -1 v"), new("ZPOPMIN k N/10", Scores), new("ZREM k (m:#)", Scores),
        new(Scores, Before: "ZREM k (m:#)"), new("ZREMRANGEBYRANK k 1 N/10", $"{Scores}; ZADD k N/10 m:N/10"),
        Stores("ZRANGESTORE d k 0 N/10"), Stores("ZINTERSTORE d 2 k tenth"), Stores("ZUNIONSTORE d 2 k tenth"),
        Stores("ZDIFFSTORE d 2 k tenth"), new("RENAME k d", "RENAME d k") { IsAlwaysShown = true },
        OnCopy("ZREMRANGEBYSCORE d -inf +inf") with { IsAlwaysShown = true },
    ]);

    private static Fixture Lexical => new("sorted set of one score", Names, "",
    [
        "ZLEXCOUNT k - [m:N/2", "ZRANK k m:N/2", "ZRANGEBYLEX k [m:N/2 + LIMIT 0 10", "ZRANGEBYLEX k - +",
        "ZREVRANGEBYLEX k + - LIMIT N/2 10", new("ZREMRANGEBYLEX k - [m:N/10", Names),
    ]);

    private static Fixture Geo => new("geo", "GEOADD k (DEGREES DEGREES m:#)", "",
    [
        "GEOPOS k (m:#)", "GEOHASH k (m:#)", "GEODIST k m:N/10 m:N/2", "GEORADIUS k 5 5 1 km",
        "GEORADIUS_RO k 5 5 200 km WITHCOORD WITHDIST", "GEORADIUSBYMEMBER k m:N/2 200 km ASC",
        "GEORADIUSBYMEMBER_RO k m:N/2 2000 km COUNT 10 ANY", "GEOSEARCH k FROMLONLAT 5 5 BYBOX 900 900 km COUNT 10",
        new("GEOADD k 5 5 v", "ZREM k v"), Stores("GEOSEARCHSTORE d k FROMLONLAT 5 5 BYRADIUS 200 km"),
    ]);

    // In group g a tenth of the entries is pending. Group h is created for each run.
    private static Fixture Stream => new(
        "stream",
        Entries,
        "XGROUP CREATE k g 0; XREADGROUP GROUP g c COUNT N/10 STREAMS k >; XREADGROUP GROUP g last COUNT 1 STREAMS k >",
    [
        "XPENDING k g", "XPENDING k g - + N", "XPENDING k g - + 10 last", "XPENDING k g IDLE 9999000 - + 10",
        "XINFO GROUPS k", "XINFO CONSUMERS k g", "XINFO STREAM k FULL",
        "XREADGROUP GROUP g last STREAMS k 0", "XAUTOCLAIM k g c 9999000 0", "XAUTOCLAIM k g c 0 0 COUNT 10",
        "XCLAIM k g c 0 1-1", new("XNACK k g FAIL IDS 1 1-1", "XCLAIM k g c 0 1-1"),
        new("XACK k g 1-1", "XCLAIM k g c 0 1-1 FORCE"),
        new("XGROUP CREATECONSUMER k g v", "XGROUP DELCONSUMER k g v"), "XTRIM k MAXLEN N/2 ACKED",
        new("XDELEX k DELREF IDS 1 REPLY", Before: "XADD k * field v"),
        new("XACKDEL k g IDS 1 REPLY", Before: "XADD k * field v"), "XGROUP SETID k g N/2",
        "XCLAIM k g c 0 (#-1) JUSTID",
        "XLEN k", "XRANGE k N/2 + COUNT 10", "XRANGE k - +", "XREVRANGE k + - COUNT N/10",
        "XREAD COUNT N/10 STREAMS k N/2", "XINFO STREAM k", "DUMP k", new(Group, NoGroup),
        new("XREADGROUP GROUP h c COUNT 1 STREAMS k >", NoGroup, "XGROUP CREATE k h N/2"),
        new("XREADGROUP GROUP h c COUNT N/10 STREAMS k >", NoGroup, Group),
        new("XREADGROUP GROUP h c COUNT N/10 NOACK STREAMS k >", NoGroup, Group),
        new("XACK k h (#-1)", NoGroup, ReadGroup), new("XGROUP DELCONSUMER k h c", NoGroup, ReadGroup),
        new(NoGroup, Before: ReadGroup), Stores("COPY k d"), "XADD k MAXLEN N * field v",
        new("XSETID k REPLY", Before: "XADD k * field v"), new("XDEL k REPLY", Before: "XADD k * field v"),
        new("XTRIM k MAXLEN N", Before: "XADD k * field value:#"),
    ]);

    private static Case Stores(string command) => new(command, After: "UNLINK d");

    private static Case OnCopy(string command) => new(command, After: "UNLINK d", Before: "COPY k d");
}

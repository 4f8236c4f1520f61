namespace KvStore.Commands.Tests.Races;

/// <summary>The commands that apply to one type, with sample arguments.</summary>
/// <param name="Setup">Writes the key K.</param>
/// <param name="OtherSetup">Writes the key O.</param>
/// <param name="Moves">Separated by bars or line ends.</param>
internal sealed record Samples(string Setup, string OtherSetup, string Moves)
{
    /// <summary>These race with the commands of every type.</summary>
    private const string OfAnyType = """
        SET K new | SETNX K nx | GET K | DEL K | EXISTS K | EXPIRE K 9000 | PERSIST K | RENAME K O | RENAME O K
        COPY O K REPLACE | FLUSHALL | WATCH K; MULTI; SET K tx; EXEC
        """;

    public static Dictionary<string, Samples> ByType { get; } = new(StringComparer.Ordinal)
    {
        ["key"] = new("SET K old EX 5000", "HSET O f 1", """
            UNLINK K | DEL K O | TYPE K | TOUCH K | TTL K | PTTL K | EXPIRETIME K | PEXPIRETIME K | PEXPIRE K 9000000
            EXPIRE K 9000 NX | EXPIRE K 0 | EXPIREAT K 9000000000 | PEXPIREAT K 9000000000000 | RENAMENX O K | COPY K O
            MOVE K 1 | RESTORE K 0 <dump> | RESTORE K 0 <dump> REPLACE | FLUSHDB | SWAPDB 0 1 | DBSIZE | KEYS *
            """),
        ["string"] = new("SET K old", "SET O other", """
            SET K newer | SET K ex EX 9000 | SET K kept KEEPTTL | SET K xx XX | SET K got GET | SETEX K 9000 s
            PSETEX K 9000000 p | PUT K put | APPEND K + | SETRANGE K 1 r | GETSET K gs | GETDEL K | GETEX K EX 9000
            MSET K 1 O 1 | MSET O 2 K 2 | MSETNX K 3 | MSETEX 2 K 4 O 4 EX 9000 | CAS K old cas | DELEX K IFEQ old
            DELIFEQ K old | MGET K O | STRLEN K | GETRANGE K 0 1 | SUBSTR K 1 2 | LCS K O | DIGEST K
            """),
        ["time series"] = new("TS.ADD K 1 1 LABELS a b", "TS.ADD O 1 2", """
            TS.CREATE K | TS.ALTER K RETENTION 5 | TS.ADD K 2 2 | TS.MADD K 3 3 O 3 3 | TS.INCRBY K 1 TIMESTAMP 4
            TS.DECRBY K 2 TIMESTAMP 4 | TS.DEL K 1 2 | TS.CREATERULE K O AGGREGATION sum 2 | TS.DELETERULE K O
            TS.GET K | TS.RANGE K - + | TS.REVRANGE K - + | TS.INFO K | TS.QUERYINDEX a=b | TS.MGET FILTER a=b
            TS.MRANGE - + FILTER a=b | TS.MREVRANGE - + FILTER a=b
            """),
        ["script"] = new("SET K old", "SET O other", """
            EVAL <cas> 1 K old eval | EVALSHA <cas-sha> 1 K old sha | FCALL cas 1 K old fcall | EVAL_RO <exists> 1 K
            EVALSHA_RO <exists-sha> 1 K | FCALL_RO exists 1 K | MSET K 1 O 1 | MULTI; SET O 2; SET K 2; EXEC
            MULTI; GET K; GET O; EXEC | WATCH O; MULTI; DEL K; EXEC | WATCH K; MULTI; GET O; EXEC
            """),
        ["counter"] = new("SET K 10", "SET O 20", """
            INCR K | DECR K | INCRBY K 5 | DECRBY K 3 | INCRBYFLOAT K 0.5 | INCREX K BYINT 2 UBOUND 12 | SET K 100
            GETSET K 0 | APPEND K 0
            """),
        ["count-min"] = new("CMS.INITBYDIM K 20 2; CMS.INCRBY K a 1", "CMS.INITBYDIM O 20 2; CMS.INCRBY O b 2", """
            CMS.INITBYDIM K 20 2 | CMS.INITBYPROB K 0.5 0.5 | CMS.INCRBY K a 3 | CMS.MERGE K 2 K O | CMS.QUERY K a
            CMS.INFO K
            """),
        ["top-k"] = new("TOPK.RESERVE K 2 8 2 1; TOPK.ADD K a", "TOPK.RESERVE O 1", """
            TOPK.RESERVE K 1 8 2 1 | TOPK.INCRBY K b 2 | TOPK.ADD K a | TOPK.QUERY K b | TOPK.COUNT K a | TOPK.LIST K
            TOPK.INFO K
            """),
        ["t-digest"] = new("TDIGEST.CREATE K; TDIGEST.ADD K 1 2", "TDIGEST.CREATE O; TDIGEST.ADD O 3 4", """
            TDIGEST.CREATE K | TDIGEST.ADD K 5 | TDIGEST.RESET K | TDIGEST.MERGE K 1 O | TDIGEST.MIN K | TDIGEST.MAX K
            TDIGEST.QUANTILE K 0.5 | TDIGEST.CDF K 2 | TDIGEST.RANK K 9 | TDIGEST.REVRANK K 0 | TDIGEST.BYRANK K 2
            TDIGEST.BYREVRANK K 0 | TDIGEST.TRIMMED_MEAN K 0 1 | TDIGEST.INFO K
            """),
        ["bitmap"] = new("SETBIT K 3 1", "SETBIT O 9 1", """
            SETBIT K 3 0 | SETBIT K 12 1 | BITFIELD K INCRBY u8 0 1 | BITOP OR K K O | BITOP NOT O K | GETBIT K 3
            BITCOUNT K | BITPOS K 1 | BITFIELD_RO K GET u8 0
            """),
        ["HyperLogLog"] = new("PFADD K a b; PFCOUNT K", "PFADD O x; PFCOUNT O", """
            PFADD K c | PFADD K a d | PFMERGE K O | PFMERGE O K | PFCOUNT K O
            """),
        ["hash"] = new("HSET K f 1 g 2", "HSET O x 1", """
            HSET K new 1 | HSET K new 2 f 3 | HMSET K f 4 g 4 | HSETNX K new 5 | HDEL K f | HDEL K f g | HINCRBY K f 1
            HINCRBYFLOAT K g 0.5 | HGETDEL K FIELDS 1 f | HGETEX K EX 9000 FIELDS 1 f | HSETEX K EX 9000 FIELDS 1 f 6
            HEXPIRE K 9000 FIELDS 1 f | HPEXPIRE K 9000000 FIELDS 1 new | HEXPIREAT K 9000000000 FIELDS 1 g
            HPEXPIREAT K 1 FIELDS 1 f | HPERSIST K FIELDS 1 f | HGET K f | HMGET K f new | HGETALL K | HKEYS K | HVALS K
            HLEN K | HEXISTS K new | HSTRLEN K f | HRANDFIELD K 9 | HSCAN K 0 | HTTL K FIELDS 1 f | HPTTL K FIELDS 1 f
            HEXPIRETIME K FIELDS 1 f | HPEXPIRETIME K FIELDS 1 g
            """),
        ["list"] = new("RPUSH K b a", "RPUSH O x", """
            LPUSH K l | RPUSH K r | LPUSHX K lx | RPUSHX K rx | LPOP K | RPOP K 2 | LMPOP 2 K O LEFT | LSET K 0 s
            LINSERT K BEFORE a i | LREM K 0 a | LTRIM K 1 -1 | LMOVE K O LEFT RIGHT | RPOPLPUSH O K
            SORT K ALPHA STORE O | LRANGE K 0 -1 | LLEN K | LINDEX K 0 | LPOS K a | SORT_RO K ALPHA
            """),
        ["set"] = new("SADD K a b", "SADD O b x", """
            SADD K c | SADD K a c | SREM K a | SREM K a b | SPOP K 9 | SMOVE K O a | SMOVE O K x | SDIFFSTORE K K O
            SINTERSTORE O K O | SUNIONSTORE K K O | SMEMBERS K | SCARD K | SISMEMBER K a | SMISMEMBER K a c | SDIFF K O
            SINTER K O | SUNION K O | SINTERCARD 2 K O | SRANDMEMBER K 9 | SSCAN K 0
            """),
        ["sorted set"] = new("ZADD K 1 a 2 b", "ZADD O 3 b 4 x", """
            ZADD K 3 c | ZADD K GT CH 2 a | ZINCRBY K 1 b | ZREM K a | ZPOPMIN K | ZPOPMAX K 2 | ZMPOP 2 K O MIN
            ZREMRANGEBYRANK K 0 0 | ZREMRANGEBYSCORE K 2 3 | ZREMRANGEBYLEX K - + | ZRANGESTORE O K 0 0
            ZDIFFSTORE K 2 K O | ZINTERSTORE O 2 K O | ZUNIONSTORE K 2 K O | ZCARD K | ZSCORE K a | ZMSCORE K a c
            ZRANK K b | ZREVRANK K a | ZCOUNT K 2 3 | ZLEXCOUNT K - + | ZRANGE K 0 -1 | ZREVRANGE K 0 0
            ZRANGEBYSCORE K 2 3 | ZREVRANGEBYSCORE K 3 2 | ZRANGEBYLEX K - + | ZREVRANGEBYLEX K + - | ZDIFF 2 K O
            ZINTER 2 K O | ZUNION 2 K O | ZINTERCARD 2 K O | ZRANDMEMBER K 9 | ZSCAN K 0
            """),
        ["geo"] = new("GEOADD K 13 38 a 15 37 b", "GEOADD O 14 37 a", """
            GEOADD K 14 38 c | GEOADD K NX 12 38 c | ZREM K b | GEOSEARCHSTORE K O FROMLONLAT 14 38 BYRADIUS 500 km
            GEORADIUS K 14 38 500 km STORE O | GEORADIUSBYMEMBER K a 500 km STORE O | GEODIST K a b | GEOHASH K c
            GEOPOS K c | GEOSEARCH K FROMLONLAT 14 38 BYRADIUS 500 km ASC | GEORADIUS_RO K 14 38 500 km ASC
            GEORADIUSBYMEMBER_RO K a 500 km ASC
            """),
        ["stream"] = new(
            "XADD K 1-0 f a; XADD K 2-0 f b; XGROUP CREATE K g 0; XREADGROUP GROUP g c COUNT 1 STREAMS K >",
            "XADD O 1-0 f x",
            """
            XADD K 3-0 f c | XADD K 3-* f d | XDEL K 2-0 | XDELEX K IDS 1 1-0 | XTRIM K MAXLEN 1 | XSETID K 9-0
            XREADGROUP GROUP g d STREAMS K > | XACK K g 1-0 | XACKDEL K g IDS 1 1-0 | XNACK K g FAIL IDS 1 1-0
            XCLAIM K g d 0 1-0 | XAUTOCLAIM K g e 0 0 | XGROUP CREATE K h 0 MKSTREAM | XGROUP DESTROY K g
            XGROUP SETID K g 0 | XGROUP CREATECONSUMER K g d | XGROUP DELCONSUMER K g c | XLEN K | XRANGE K - +
            XREVRANGE K + - | XREAD STREAMS K 0 | XPENDING K g
            """),
        ["JSON"] = new("""JSON.SET K $ {"n":2,"s":"a","b":true,"a":[1,2]}""", "JSON.SET O $ {}", """
            JSON.SET K $ {"n":5} | JSON.SET K $.x 1 NX | JSON.MSET K $ {} O $ [] | JSON.MERGE K $ {"n":7} | JSON.DEL K
            JSON.FORGET K $.n | JSON.CLEAR K $.a | JSON.NUMINCRBY K $.n 1 | JSON.NUMMULTBY K $.n 3
            JSON.NUMPOWBY K $.n 2 | JSON.TOGGLE K $.b | JSON.STRAPPEND K $.s "b" | JSON.ARRAPPEND K $.a 3
            JSON.ARRINSERT K $.a 0 4 | JSON.ARRPOP K $.a | JSON.ARRTRIM K $.a 0 0 | JSON.GET K | JSON.MGET K O $.n
            JSON.TYPE K $.n | JSON.STRLEN K $.s | JSON.ARRLEN K $.a | JSON.ARRINDEX K $.a 2 | JSON.OBJLEN K
            JSON.OBJKEYS K | JSON.RESP K
            """),
        ["cuckoo filter"] = new("CF.ADD K a", "CF.ADD O d", """
            CF.RESERVE K 50 | CF.ADD K b | CF.ADDNX K b | CF.INSERT K ITEMS b c | CF.INSERTNX K ITEMS c | CF.DEL K a
            CF.COMPACT K | CF.LOADCHUNK K 2 x | CF.EXISTS K b | CF.MEXISTS K a c | CF.COUNT K b | CF.INFO K
            CF.DEBUG K | CF.SCANDUMP K 0
            """),
        ["Bloom filter"] = new("BF.ADD K a", "BF.ADD O d", """
            BF.RESERVE K 0.01 50 | BF.ADD K b | BF.MADD K b c | BF.INSERT K ITEMS c | BF.EXISTS K b | BF.MEXISTS K a c
            BF.CARD K | BF.INFO K
            """),
        ["several types"] = new("RPUSH K a", "SADD O a", """
            INCR K | HSET K f 1 | RPUSH K b | SADD K a | ZADD K 1 a | XADD K 1-0 f a | SETBIT K 1 1 | JSON.SET K $ 1
            BF.ADD K a | LPOP K | TYPE K
            """),
    };

    /// <summary>The commands of this type, and those of any type.</summary>
    public Move[] AllMoves { get; } =
    [
        .. $"{Moves}\n{OfAnyType}".Split(['|', '\n'], StringSplitOptions.TrimEntries)
            .Select(static text => new Move(text)),
    ];

    /// <summary>Every ordered pair in which a move writes, with the key K present and absent.</summary>
    public IEnumerable<Pair> Pairs =>
        from setup in new[] { $"{Setup}; {OtherSetup}", OtherSetup }
        from first in AllMoves
        from second in AllMoves
        where first.MayWrite || second.MayWrite
        select new Pair(setup, first, second);
}

using System.Collections.Frozen;

namespace KvStore.Commands.Accounts;

/// <summary>
/// Commands and categories of Redis 7.0 to 8.8 and Valkey 9.1 that this store lacks. Their ACL files name them, so a
/// rule may too; it is kept and has no effect. Other unknown names are refused, because a misspelt <c>-flushall</c>
/// must not pass.
/// </summary>
internal static class AbsentCommands
{
    private const string Names = """
        @array @bloom @cms @cuckoo @json @search @tdigest @timeseries @topk
        arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget armset arnext arop
        arring arscan arseek arset blmove blmpop blpop brpop brpoplpush bzmpop bzpopmax bzpopmin client|capa
        client|import-source client|no-touch clusterscan cluster|cancelslotmigrations cluster|flushslot
        cluster|getslotmigrations cluster|migrateslots cluster|migration cluster|myshardid cluster|slot-stats
        cluster|syncslots commandlog commandlog|get commandlog|help commandlog|len commandlog|reset delex delifeq digest
        failover fcall fcall_ro function|load function|restore geoadd geodist geohash geopos georadius georadius_ro
        georadiusbymember georadiusbymember_ro geosearch geosearchstore hexpire hexpireat hexpiretime hgetdel hgetex
        hotkeys hotkeys|get hotkeys|help hotkeys|reset hotkeys|start hotkeys|stop hpersist hpexpire hpexpireat
        hpexpiretime hpttl hsetex httl increx lindex linsert llen lmove lmpop lpop lpos lpush lpushx lrange lrem lset
        ltrim migrate module|load module|loadex module|unload msetex pfadd pfcount pfdebug pfmerge pfselftest psync
        replconf restore-asking rpop rpoplpush rpush rpushx sadd scard script|show sdiff sdiffstore sinter
        sintercard sinterstore sismember smembers smismember smove sort sort_ro spop srandmember srem sscan sunion
        sunionstore sync trimslots vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr
        vsim xack xackdel xadd xautoclaim xcfgset xclaim xdel xdelex xgroup xgroup|create xgroup|createconsumer
        xgroup|delconsumer xgroup|destroy xgroup|help xgroup|setid xidmprecord xinfo xinfo|consumers xinfo|groups
        xinfo|help xinfo|stream xlen xnack xpending xrange xread xreadgroup xrevrange xsetid xtrim zadd zcard zcount
        zdiff zdiffstore zincrby zinter zintercard zinterstore zlexcount zmpop zmscore zpopmax zpopmin zrandmember
        zrange zrangebylex zrangebyscore zrangestore zrank zrem zremrangebylex zremrangebyrank zremrangebyscore
        zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan zscore zunion zunionstore
        """;

    // The commands of the modules that come with Redis 8.
    private static readonly string[] ModulePrefixes =
        ["bf.", "cf.", "cms.", "ft.", "json.", "tdigest.", "topk.", "ts."];

    private static readonly FrozenSet<string> All =
        Names.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries).ToFrozenSet(StringComparer.Ordinal);

    /// <summary>True for such a command, <c>container|subcommand</c> or <c>@category</c>, in lower case.</summary>
    public static bool Contains(string name) =>
        All.Contains(name) || ModulePrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal));
}

using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Users;

/// <summary>
/// What a command does with its keys, as COMMAND INFO and COMMAND GETKEYSANDFLAGS tell it: first how (RO, RW, OW for
/// overwrites, RM for removes), then what to. The names and their meaning are Redis's.
/// </summary>
internal static class KeyAccess
{
    /// <summary>The number of any movable key, which selects the last access.</summary>
    public const int Movable = int.MaxValue;

    private const string Overwrites = "OW update";
    private const string Changes = "RW update";
    private const string ReadsAndChanges = "RW access update";
    private const string ReadsAndDeletes = "RW access delete";

    // Commands whose access does not follow from their flags. The last access applies to all remaining keys, and to
    // the movable ones.
    private static readonly (string[] Access, string Commands)[] Listed =
    [
        (["OW insert"], "msetnx setnx"),
        ([Overwrites], "mset msetex psetex restore restore-asking setex"),
        ([Overwrites, "RO access"],
            "bitop geosearchstore sdiffstore sunionstore zdiffstore zinterstore zrangestore zunionstore"),
        (["RM delete"], "del delifeq unlink"),
        (["RW delete variable_flags"], "delex"),
        (["RW update delete"], "xackdel"),
        (["RO"],
            "exists hexists hlen hstrlen llen memory|usage object|encoding object|freq object|idletime "
            + "object|refcount scard sismember strlen touch type watch xlen zcard"),
        (["RO access"], "xreadgroup"),
        (["RO access", Overwrites], "copy"),
        (["RO access", Overwrites, Overwrites], "georadius georadiusbymember"),
        (["RO access", "RO access"], "sort_ro"),
        (["RO access", "RO access", Overwrites], "sort"),
        (["RW access"], "pfcount pfdebug"),
        ([ReadsAndDeletes],
            "blmpop blpop brpop bzmpop bzpopmax bzpopmin getdel lmpop lpop rpop spop zmpop zpopmax zpopmin"),
        ([ReadsAndDeletes, "OW insert"], "renamenx"),
        ([ReadsAndDeletes, Overwrites], "rename"),
        ([ReadsAndDeletes, "RW insert"], "blmove brpoplpush lmove rpoplpush smove"),
        ([ReadsAndDeletes], "hgetdel"),
        ([Changes], "hexpire hexpireat hpersist hpexpire hpexpireat hsetex"),
        (["RW access insert", "RO access"], "pfmerge"),
        ([ReadsAndChanges], "eval evalsha"),
        (["RW access update variable_flags"], "bitfield set"),
        (["RW delete"],
            "hdel lrem ltrim srem xautoclaim xdel xgroup|delconsumer xgroup|destroy xtrim zrem zremrangebylex "
            + "zremrangebyrank zremrangebyscore xdelex"),
        (["RW insert"],
            "append hsetnx linsert lpush lpushx pfadd rpush rpushx sadd xgroup|create xgroup|createconsumer"),
        ([Changes],
            "expire expireat hmset hset lset persist pexpire pexpireat setrange xack xadd xclaim xgroup|setid "
            + "xnack xsetid zadd geoadd"),
        ([Changes, "RO access"], "sinterstore"),
        (["not_key"], "spublish ssubscribe sunsubscribe"),
    ];

    private static readonly Dictionary<string, string[]> Exceptions = Listed
        .SelectMany(static row => row.Commands.Split(' ').Select(command => (command, row.Access)))
        .ToDictionary(StringComparer.Ordinal);

    /// <summary>What it does with its keys: one text for all of them, or one for each.</summary>
    public static string[] Of(CommandSpec spec) => Exceptions.GetValueOrDefault(spec.Name) ?? spec switch
    {
        { MayWrite: false } => ["RO access"],
        // A destination, and then its sources.
        { Keys.First: > 0, MovableKeys: not null } => [ReadsAndChanges, "RO access"],
        _ => [ReadsAndChanges],
    };

    /// <summary>What a whole command does with one of its keys.</summary>
    /// <param name="spec">The command.</param>
    /// <param name="key">Which of its keys, counted from 0; <see cref="Movable"/> for a movable one.</param>
    /// <param name="reads">Whether the arguments have the command answer the old value: SET with GET.</param>
    public static string Of(CommandSpec spec, int key, bool reads)
    {
        var all = Of(spec);
        if (spec.Name == "set")
            return reads ? ReadsAndChanges : Overwrites;
        return all[Math.Min(key, all.Length - 1)];
    }

    /// <summary>The keys of a call, including those that are passed to a script.</summary>
    public static CommandKeys KeysOf(CommandSpec spec, RequestArguments arguments) => FlagNames.IsScript(spec)
        ? new(KeyPositions.NoKey, KeyPositions.Counted(arguments, 2), arguments.Count)
        : spec.KeysIn(arguments);
}

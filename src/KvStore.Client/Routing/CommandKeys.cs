using System.Collections.Frozen;

namespace KvStore.Client;

/// <summary>
/// The arguments that decide which groups a command uses. A wrong guess costs only a hop, because nodes forward.
/// </summary>
/// <param name="First">The index of the first key; 0 for none.</param>
/// <param name="Step">The distance between keys that may be in different slots; 0 if they share one.</param>
/// <param name="UsesAllGroups">True for a command on the whole database.</param>
internal readonly record struct CommandKeys(int First, int Step = 0, bool UsesAllGroups = false)
{
    private const int AfterStreams = -1;

    // Any other command has its first key at index 1.
    private static readonly FrozenDictionary<string, CommandKeys> Exceptions = new (CommandKeys Keys, string Names)[]
    {
        (new(0), "ACL BGREWRITEAOF BGSAVE CLIENT CLUSTER COMMAND CONFIG CONFLICTS DEBUG ECHO INFO KVCLUSTER KVDATA"),
        (new(0), "KVHISTORY"),
        (new(0), "KVNODE KVSHARDS LATENCY LOLWUT PING PUBLISH PUBSUB REPLCONF SCRIPT SHUTDOWN SLOWLOG SPUBLISH"),
        (new(0), "FT._LIST FT.ALIASADD FT.ALIASDEL FT.ALIASUPDATE FT.ALTER FT.CREATE FT.CURSOR"),
        (new(0, UsesAllGroups: true), "FT.AGGREGATE FT.DROP FT.DROPINDEX FT.INFO FT.SEARCH FT.TAGVALS"),
        (new(0, UsesAllGroups: true), "DBSIZE FLUSHALL FLUSHDB KEYS RANDOMKEY SCAN SESSION SWAPDB"),
        (new(0), "KVWATCH"),
        (new(1, Step: 1), "DEL DELETE EXISTS JSON.MGET MGET TOUCH UNLINK"),
        (new(1, Step: 2), "MSET"),
        (new(2), "BITOP JSON.DEBUG LMPOP MEMORY OBJECT SINTERCARD XGROUP XINFO ZDIFF ZINTER ZINTERCARD ZMPOP ZUNION"),
        (new(2), "MSETEX"),
        (new(3), "BLMPOP BZMPOP EVAL EVAL_RO EVALSHA EVALSHA_RO FCALL FCALL_RO"),
        (new(AfterStreams), "XREAD XREADGROUP"),
    }.SelectMany(static kind => kind.Names.Split(' ').Select(name => KeyValuePair.Create(name, kind.Keys)))
        .ToFrozenDictionary(StringComparer.OrdinalIgnoreCase);

    public static CommandKeys Of(KvValue[] command)
    {
        var keys = command.Length == 0 ? default : Exceptions.GetValueOrDefault(command[0].ToString(), new(1));
        if (keys.First == AfterStreams)
            keys = new(Array.FindIndex(command, static word => Is(word, "STREAMS")) + 1);
        // A script may have no keys, and then its arguments follow.
        var hasKey = keys.First < command.Length && !(keys.First == 3 && command[2] == "0");
        return hasKey ? keys : keys with { First = 0, Step = 0 };
    }

    public static bool Is(KvValue word, string name) =>
        word.Length == name.Length && name.Equals(word.ToString(), StringComparison.OrdinalIgnoreCase);
}

using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Accounts;

/// <summary>
/// What a command does with its keys, as COMMAND INFO and COMMAND GETKEYSANDFLAGS tell it: first how (RO, RW, OW for
/// overwrites, RM for removes), then what to. The names and their meaning are Redis's.
/// </summary>
internal static class KeyAccess
{
    private const string Overwrites = "OW update";
    private const string Changes = "RW update";
    private const string ReadsAndChanges = "RW access update";
    private const string ReadsAndDeletes = "RW access delete";

    // What can't be told from a command's flags. A command with several has one for each key.
    private static readonly Dictionary<string, string[]> Exceptions = new(StringComparer.Ordinal)
    {
        ["append"] = ["RW insert"],
        ["bitfield"] = ["RW access update variable_flags"],
        ["bitop"] = [Overwrites, "RO access"],
        ["copy"] = ["RO access", Overwrites],
        ["del"] = ["RM delete"],
        ["eval"] = [ReadsAndChanges],
        ["evalsha"] = [ReadsAndChanges],
        ["exists"] = ["RO"],
        ["expire"] = [Changes],
        ["expireat"] = [Changes],
        ["getdel"] = [ReadsAndDeletes],
        ["hdel"] = ["RW delete"],
        ["hexists"] = ["RO"],
        ["hlen"] = ["RO"],
        ["hmset"] = [Changes],
        ["hset"] = [Changes],
        ["hsetnx"] = ["RW insert"],
        ["hstrlen"] = ["RO"],
        ["memory|usage"] = ["RO"],
        ["mset"] = [Overwrites],
        ["msetnx"] = ["OW insert"],
        ["object|encoding"] = ["RO"],
        ["object|freq"] = ["RO"],
        ["object|idletime"] = ["RO"],
        ["object|refcount"] = ["RO"],
        ["persist"] = [Changes],
        ["pexpire"] = [Changes],
        ["pexpireat"] = [Changes],
        ["psetex"] = [Overwrites],
        ["rename"] = [ReadsAndDeletes, Overwrites],
        ["renamenx"] = [ReadsAndDeletes, "OW insert"],
        ["restore"] = [Overwrites],
        ["set"] = ["RW access update variable_flags"],
        ["setex"] = [Overwrites],
        ["setnx"] = ["OW insert"],
        ["setrange"] = [Changes],
        ["spublish"] = ["not_key"],
        ["ssubscribe"] = ["not_key"],
        ["strlen"] = ["RO"],
        ["sunsubscribe"] = ["not_key"],
        ["touch"] = ["RO"],
        ["type"] = ["RO"],
        ["unlink"] = ["RM delete"],
        ["watch"] = ["RO"],
    };

    /// <summary>What it does with its keys: one text for all of them, or one for each.</summary>
    public static string[] Of(CommandSpec spec) =>
        Exceptions.GetValueOrDefault(spec.Name) ?? [spec.MayWrite ? ReadsAndChanges : "RO access"];

    /// <summary>What a whole command does with one of its keys.</summary>
    /// <param name="spec">The command.</param>
    /// <param name="key">Which of its keys, counted from 0.</param>
    /// <param name="reads">Whether the arguments have the command answer the old value: SET with GET.</param>
    public static string Of(CommandSpec spec, int key, bool reads)
    {
        var all = Of(spec);
        if (spec.Name == "set")
            return reads ? ReadsAndChanges : Overwrites;
        return all[Math.Min(key, all.Length - 1)];
    }

    /// <summary>Which arguments of a whole command are its keys.</summary>
    public static KeyPositions PositionsOf(CommandSpec spec, RequestArguments arguments) =>
        FlagNames.IsScript(spec) ? CountedKeys(arguments[2], arguments.Count) : spec.Keys;

    /// <summary>
    /// The keys of <c>EVAL script numkeys key …</c>; where the number is none, or too great, Redis finds none.
    /// </summary>
    /// <param name="number">How many, as the client says.</param>
    /// <param name="count">How many arguments there are, the name included.</param>
    public static KeyPositions CountedKeys(ReadOnlySpan<byte> number, int count) =>
        AsciiInteger.TryParse(number, out var keys) && keys > 0 && keys < count - 2
            ? new KeyPositions(3, 2 + (int)keys, 1)
            : KeyPositions.NoKey;
}

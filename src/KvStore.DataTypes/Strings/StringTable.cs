using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.DataTypes.Strings;

/// <summary>The commands on values.</summary>
internal static class StringTable
{
    private static readonly CommandGroup Group = CommandGroup.Strings;
    private const string Conditions = "IFEQ value | IFNE value | IFDEQ digest | IFDNE digest";

    private const string Expiry =
        "[EX seconds | PX milliseconds | EXAT unix-seconds | PXAT unix-milliseconds | KEEPTTL]";

    private const CommandFlags Lock = Write | Fast | Extension | OnlyLinearizable;

    private const string RangeComplexity = "O(N) where N is the length of the returned string.";

    public static CommandSpec[] Commands { get; } =
        [.. Reading(), .. Setting(), .. Changing(), .. Comparing(), .. Conditional()];

    private static KeyUse UseOfSet(RequestArguments call)
    {
        if (call.HasFrom(3, "GET"u8))
            return KeyUse.ReadsAndChanges;
        return HasCondition(call, 3) ? KeyUse.Changes : KeyUse.Replaces;
    }

    private static bool HasCondition(RequestArguments call, int first) =>
        call.HasFrom(first, "IFEQ"u8) || call.HasFrom(first, "IFNE"u8)
        || call.HasFrom(first, "IFDEQ"u8) || call.HasFrom(first, "IFDNE"u8);

    private static CommandSpec[] Conditional() =>
    [
        new(Group, "delex", -2, Write | Fast, OneKey, CompareCommands.Delete)
        {
            KeyUses = [KeyUse.Shrinks | KeyUse.VariableFlags],
            KeyUseOfCall = static call => HasCondition(call, 2) ? KeyUse.Shrinks : KeyUse.Remove | KeyUse.Delete,
            Syntax = $"key [{Conditions}]",
            Summary = "Delete a key, depending on its value",
            Since = "8.4.0",
            Complexity = "O(N) for a string of N bytes.",
        },
        new(Group, "delifeq", 3, Write | Fast | ConstantTime, OneKey, CompareCommands.DeleteIfEqual)
        {
            KeyUses = [KeyUse.Remove | KeyUse.Delete],
            Syntax = "key value",
            Summary = "Delete a key if it has a value, as in Valkey",
            Since = "9.0.0",
        },
        new(Group, "digest", 2, ReadOnly | Fast, OneKey, CompareCommands.Digest)
        {
            Syntax = "key",
            Summary = "Get the XXH3 hash of a string",
            Since = "8.4.0",
            Complexity = "O(N) for a string of N bytes.",
        },
        new(Group, "msetex", -4, Write | DenyOom | Ordered, NoKey, SetManyCommand.Run)
        {
            ValueUse = ValueUse.None,
            KeyUses = [KeyUse.Replaces],
            KeySearches = [new(Keyword: null) { Step = 2 }],
            Syntax = $"numkeys key value [key value ...] [NX | XX] {Expiry}",
            Summary = "Set several keys with one expiry",
            Since = "8.4.0",
            Complexity = "O(N) for N keys.",
            MovableKeys = SetManyCommand.FindKeys,
        },
    ];

    private static CommandSpec[] Reading() =>
    [
        new(Group, "get", 2, ReadOnly | Fast | CountsKeys | ConstantTime, OneKey, GetCommands.Get)
        {
            Syntax = "key",
            Summary = "Get the value of a key",
        },
        new(Group, "mget", -2, ReadOnly | Fast | CountsKeys, AllKeys, MultipleKeyCommands.MultiGet)
        {
            Reach = Reach.EachKey,
            Response = ResponsePolicy.ValuePerKey,
            Syntax = "key [key ...]",
            Summary = "Get the values of all the given keys",
            Complexity = "O(N) where N is the number of keys to retrieve.",
            Difference = "Where reads are local, reading more than 256 keys is not atomic.",
        },
        new(Group, "getdel", 2, Write | Fast | ConstantTime, OneKey, GetCommands.GetDel)
        {
            Traits = CommandTraits.NotifiesMiss,
            KeyUses = [KeyUse.Takes],
            Syntax = "key",
            Summary = "Get the value of a key and delete the key",
            Since = "6.2.0",
        },
        new(Group, "getex", -2, Write | Fast | ConstantTime, OneKey, GetCommands.GetExpiring)
        {
            Traits = CommandTraits.NotifiesMiss,
            Syntax = "key [EX seconds | PX milliseconds | EXAT unix-seconds | PXAT unix-milliseconds | PERSIST]",
            Summary = "Get the value of a key and optionally set its expiration",
            Since = "6.2.0",
        },
        new(Group, "strlen", 2, ReadOnly | Fast | ConstantTime, OneKey, GetCommands.StringLength)
        {
            ValueUse = ValueUse.None,
            KeyUses = [KeyUse.Inspects],
            Syntax = "key",
            Summary = "Get the length of the value stored in a key",
            Since = "2.2.0",
        },
        new(Group, "getrange", 4, ReadOnly, OneKey, RangeCommands.GetRange)
        {
            ValueUse = ValueUse.Offset,
            Syntax = "key start end",
            Summary = "Get a substring of the string stored at a key",
            Since = "2.4.0",
            Complexity = RangeComplexity,
        },
        new(Group, "substr", 4, ReadOnly, OneKey, RangeCommands.GetRange)
        {
            ValueUse = ValueUse.Offset,
            Syntax = "key start end",
            Summary = "Get a substring of the string stored at a key; the old name of GETRANGE",
            Complexity = RangeComplexity,
        },
        new(Group, "lcs", -3, ReadOnly, new KeyPositions(1, 2, 1), CommonSubsequenceCommand.Find)
        {
            Syntax = "key1 key2 [LEN] [IDX] [MINMATCHLEN len] [WITHMATCHLEN]",
            Summary = "Find longest common substring",
            Since = "7.0.0",
            Complexity = "O(N*M) where N and M are the lengths of s1 and s2, respectively",
        },
    ];

    private static CommandSpec[] Setting() =>
    [
        new(Group, "set", -3, Write | DenyOom | Blind | ConstantTime, OneKey, SetCommand.Set)
        {
            ValueUse = ValueUse.ByOption,
            KeyUses = [KeyUse.ReadsAndChanges | KeyUse.VariableFlags],
            KeyUseOfCall = UseOfSet,
            Syntax = $"key value [NX | XX | {Conditions} | IFVERSION version] [GET | VERSION] {Expiry}",
            Summary = "Set the string value of a key",
            Difference = "also takes `IFVERSION`, with a version from GETV, or 0 for an absent key; "
                + "with `VERSION` it returns the new version",
            IsConditional = SetCommand.IsConditional,
        },
        new(Group, "put", 3, Write | DenyOom | Extension | Blind | ConstantTime, OneKey, SetCommand.Put)
        {
            ValueUse = ValueUse.None,
            Syntax = "key value",
            Summary = "Set a key; in a text line the value is the rest of the line",
        },
        new(Group, "getset", 3, Write | DenyOom | Fast | ConstantTime, OneKey, GetCommands.GetSet)
        {
            Traits = CommandTraits.NotifiesMiss,
            Syntax = "key value",
            Summary = "Set the string value of a key and return its old value",
        },
        new(Group, "setnx", 3, Write | DenyOom | Fast | ConstantTime, OneKey, SetCommand.SetIfAbsent)
        {
            ValueUse = ValueUse.None,
            KeyUses = [KeyUse.Creates],
            Syntax = "key value",
            Summary = "Set the value of a key, only if the key does not exist",
        },
        new(Group, "setex", 4, Write | DenyOom | Blind | ConstantTime, OneKey, SetCommand.SetForSeconds)
        {
            ValueUse = ValueUse.None,
            KeyUses = [KeyUse.Replaces],
            Syntax = "key seconds value",
            Summary = "Set the value and expiration of a key",
            Since = "2.0.0",
        },
        new(Group, "psetex", 4, Write | DenyOom | Blind | ConstantTime, OneKey, SetCommand.SetForMilliseconds)
        {
            ValueUse = ValueUse.None,
            KeyUses = [KeyUse.Replaces],
            Syntax = "key milliseconds value",
            Summary = "Set the value and expiration in milliseconds of a key",
            Since = "2.6.0",
        },
        new(Group, "mset", -3, Write | DenyOom | Blind, KeysAndValues, MultipleKeyCommands.MultiSet)
        {
            Reach = Reach.EachKey,
            ValueUse = ValueUse.None,
            KeyUses = [KeyUse.Replaces],
            Syntax = "key value [key value ...]",
            Summary = "Set multiple keys to multiple values",
            Since = "1.0.1",
            Complexity = "O(N) where N is the number of keys to set.",
        },
        new(Group, "msetnx", -3, Write | DenyOom, KeysAndValues, MultipleKeyCommands.MultiSetIfAbsent)
        {
            ValueUse = ValueUse.None,
            KeyUses = [KeyUse.Creates],
            Syntax = "key value [key value ...]",
            Summary = "Set multiple keys to multiple values, only if none of the keys exist",
            Since = "1.0.1",
            Complexity = "O(N) where N is the number of keys to set.",
        },
    ];

    private static CommandSpec[] Changing() =>
    [
        new(Group, "append", 3, Write | DenyOom | Fast, OneKey, RangeCommands.Append)
        {
            ValueUse = ValueUse.Some,
            KeyUses = [KeyUse.Adds],
            Syntax = "key value",
            Summary = "Append a value to a key",
            Since = "2.0.0",
            Complexity = "O(N) where N is the length of the appended value.",
        },
        new(Group, "setrange", 4, Write | DenyOom, OneKey, RangeCommands.SetRange)
        {
            ValueUse = ValueUse.Offset,
            KeyUses = [KeyUse.Changes],
            Syntax = "key offset value",
            Summary = "Overwrite part of a string at key starting at the specified offset",
            Since = "2.2.0",
            Complexity = "O(N) where N is the length of the value argument.",
        },
        new(Group, "incr", 2, Write | DenyOom | Fast | ConstantTime, OneKey, CounterCommands.Increment)
        {
            Syntax = "key",
            Summary = "Increment the integer value of a key by one",
        },
        new(Group, "decr", 2, Write | DenyOom | Fast | ConstantTime, OneKey, CounterCommands.Decrement)
        {
            Syntax = "key",
            Summary = "Decrement the integer value of a key by one",
        },
        new(Group, "incrby", 3, Write | DenyOom | Fast | ConstantTime, OneKey, CounterCommands.IncrementBy)
        {
            Syntax = "key increment",
            Summary = "Increment the integer value of a key by the given amount",
        },
        new(Group, "decrby", 3, Write | DenyOom | Fast | ConstantTime, OneKey, CounterCommands.DecrementBy)
        {
            Syntax = "key decrement",
            Summary = "Decrement the integer value of a key by the given number",
        },
        new(Group, "increx", -2, Write | DenyOom | Fast | ConstantTime, OneKey, BoundedIncrementCommand.Run)
        {
            Syntax = "key [BYFLOAT increment | BYINT increment] [LBOUND lower] [UBOUND upper] [SATURATE] "
                + "[EX seconds | PX milliseconds | EXAT unix-seconds | PXAT unix-milliseconds | PERSIST] [ENX]",
            Summary = "Increment a number within bounds, and set its expiry",
            Since = "8.8.0",
        },
        new(Group, "incrbyfloat", 3, Write | DenyOom | Fast | ConstantTime, OneKey, CounterCommands.IncrementByFloat)
        {
            Syntax = "key increment",
            Summary = "Increment the float value of a key by the given amount",
            Since = "2.6.0",
        },
    ];

    private static CommandSpec[] Comparing() =>
    [
        new(Group, "getv", 2, ReadOnly | Fast | Extension | ConstantTime, OneKey, VersionCommands.Get)
        {
            Syntax = "key",
            Summary = "Get the value of a key and its version, which SET takes as IFVERSION",
        },
        new(Group, "cas", 4, Write | DenyOom | Extension | ConstantTime, OneKey, VersionCommands.CompareAndSet)
        {
            Syntax = "key expected value",
            Summary = "Set a key only if it has the expected value, keeping its time to live",
        },
        // Not DenyOom: a lock's holder may be the only one who can free a full store.
        new(Group, "lock", -3, Lock | ConstantTime, OneKey, LockCommands.Lock)
        {
            Syntax = "key milliseconds [token]",
            Summary = "Acquire or renew a lock and return its fencing token; requires level linearizable",
        },
        new(Group, "unlock", 3, Lock | ConstantTime, OneKey, CompareCommands.DeleteIfEqual)
        {
            Syntax = "key token",
            Summary = "Release a lock if the token still holds it; requires level linearizable",
        },
    ];
}

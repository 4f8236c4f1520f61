using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Serving.Families.Keys;

/// <summary>The commands on keys as such, and on all of them.</summary>
internal static class KeyTable
{
    private static readonly CommandGroup Group = CommandGroup.Generic;
    private static readonly CommandGroup WholeGroup = CommandGroup.Server;

    public static CommandSpec[] Commands { get; } = [.. OnKeys(), .. OnDatabases()];

    private static CommandSpec[] OnKeys() =>
    [
        new(Group, "del", -2, Write | Blind, AllKeys, KeyCommands.Delete)
        {
            Reach = Reach.EachKey,
            Response = ResponsePolicy.Sum,
            KeyUses = [KeyUse.Remove | KeyUse.Delete],
            IsDelete = true,
            Syntax = "key [key ...]",
            Summary = "Delete a key",
            Complexity = "O(N) where N is the number of keys that will be removed.",
        },
        new(Group, "unlink", -2, Write | Fast | Blind, AllKeys, KeyCommands.Delete)
        {
            Reach = Reach.EachKey,
            Response = ResponsePolicy.Sum,
            KeyUses = [KeyUse.Remove | KeyUse.Delete],
            IsDelete = true,
            Syntax = "key [key ...]",
            Summary = "Delete a key; here the same as DEL",
            Since = "4.0.0",
            Complexity = "O(N) where N is the number of keys that will be removed.",
        },
        new(Group, "exists", -2, ReadOnly | Fast | CountsKeys, AllKeys, KeyCommands.Exists)
        {
            Traits = CommandTraits.NoTouch,
            Reach = Reach.EachKey,
            Response = ResponsePolicy.Sum,
            KeyUses = [KeyUse.Inspects],
            Syntax = "key [key ...]",
            Summary = "Determine if a key exists",
            Complexity = "O(N) where N is the number of keys to check.",
        },
        new(Group, "touch", -2, ReadOnly | Fast | CountsKeys, AllKeys, KeyCommands.Touch)
        {
            Reach = Reach.EachKey,
            Response = ResponsePolicy.Sum,
            KeyUses = [KeyUse.Inspects],
            Syntax = "key [key ...]",
            Summary = "Alters the last access time of a key(s). Returns the number of existing keys specified.",
            Since = "3.2.1",
            Complexity = "O(N) where N is the number of keys that will be touched.",
        },
        new(Group, "type", 2, ReadOnly | Fast | ConstantTime, OneKey, KeyCommands.Type)
        {
            Traits = CommandTraits.NoTouch,
            KeyUses = [KeyUse.Inspects],
            Syntax = "key",
            Summary = "Determine the type stored at key",
        },
        new(Group, "keys", 2, ReadOnly | Dangerous, NoKey, WalkCommands.Keys)
        {
            Reach = Reach.Database,
            Response = ResponsePolicy.Concatenation,
            Syntax = "pattern",
            Summary = "Find all keys matching the given pattern",
            Complexity = "O(N) with N being the number of keys in the database",
            Difference = "Does not block other clients; keys set or deleted during the scan may be in the reply.",
        },
        new(Group, "scan", -2, ReadOnly | Routed, NoKey, WalkCommands.Scan)
        {
            Reach = Reach.Cursor,
            Syntax = "cursor [MATCH pattern] [COUNT count] [TYPE type]",
            Summary = "Incrementally iterate the keys space",
            Since = "2.8.0",
            Complexity = "O(1) for every call. O(N) for a complete iteration.",
            Difference = "A large COUNT does not block other clients.",
        },
    ];

    private static CommandSpec[] OnDatabases() =>
    [
        new(WholeGroup, "dbsize", 1, ReadOnly | Fast | ConstantTime, NoKey, KeyspaceCommands.DbSize)
        {
            Reach = Reach.Database,
            Response = ResponsePolicy.Sum,
            Categories = ["keyspace"],
            Summary = "Return the number of keys",
        },
        new(WholeGroup, "flushall", -1, Write | Dangerous | Blind, NoKey, KeyspaceCommands.FlushAll)
        {
            Traits = CommandTraits.Flushes | CommandTraits.SpansDatabases | CommandTraits.NeedsAllDatabases
                | CommandTraits.Audited,
            Reach = Reach.Database,
            Categories = ["keyspace"],
            Syntax = "[ASYNC | SYNC]",
            Summary = "Remove all keys",
            Difference = "Drops the search indexes as in Redis 8, unless the option is `KEEPINDEXES`.",
            Complexity = "O(N) where N is the total number of keys",
        },
        new(WholeGroup, "flushdb", -1, Write | Dangerous, NoKey, KeyspaceCommands.FlushDatabase)
        {
            Traits = CommandTraits.Flushes | CommandTraits.Audited,
            Reach = Reach.Database,
            Categories = ["keyspace"],
            Syntax = "[ASYNC | SYNC]",
            Summary = "Remove all keys from the current database",
            Difference = "May run [in slices](differences.md#long-commands).",
            Complexity = "O(N) where N is the number of keys in all databases",
        },
        new(WholeGroup, "swapdb", 3, Write | Fast | Dangerous, NoKey, SwapCommand.Swap)
        {
            Traits = CommandTraits.SkipsSelectedDatabase | CommandTraits.Atomic | CommandTraits.Audited,
            Reach = Reach.Swap,
            Databases = DatabaseUse.BothArguments,
            Categories = ["keyspace", "dangerous"],
            Difference = "Rewrites every key of both databases, and other clients wait meanwhile. Refused above "
                + "50,000 keys and members, or if they do not fit in one message between nodes (16 MB). To replace a "
                + "larger one, flush it and MOVE the other's keys. An import has no such limit.",
            Syntax = "index1 index2",
            Summary = "Swap two databases",
            Since = "4.0.0",
            Complexity = "O(N) where N is the number of keys and members in both databases",
            IsConditional = static _ => true,
        },
        new(Group, "move", 3, Write | Fast | ConstantTime, OneKey, KeyspaceCommands.Move)
        {
            Traits = CommandTraits.Atomic,
            Reach = Reach.Transfer,
            Databases = DatabaseUse.SecondArgument,
            ValueUse = ValueUse.All,
            Syntax = "key db",
            Summary = "Move a key to another database",
        },
        new(Group, "randomkey", 1, ReadOnly, NoKey, WalkCommands.RandomKey)
        {
            Reach = Reach.Database,
            Response = ResponsePolicy.AnyValue,
            Summary = "Return a random key from the keyspace",
        },
    ];
}

using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.DataTypes.Hashes;

/// <summary>The commands on hashes.</summary>
internal static class HashTable
{
    private static readonly CommandGroup Group = CommandGroup.Hashes;
    private const string Since2 = "2.0.0";

    public static CommandSpec[] Commands { get; } =
        [.. OnFields(), .. OnNumbers(), .. OnWholes(), .. FieldExpiryTable.Commands];

    private static CommandSpec[] OnFields() =>
    [
        new(Group, "hset", -4, Write | DenyOom | Fast | Blind, OneKey, HashCommands.Set)
        {
            KeyUses = [KeyUse.Changes],
            Syntax = "key field value [field value ...]",
            Summary = "Set the string value of a hash field",
            Since = Since2,
            Complexity = "O(1) for each field/value pair added",
        },
        new(Group, "hmset", -4, Write | DenyOom | Fast | Blind, OneKey, HashCommands.MultiSet)
        {
            KeyUses = [KeyUse.Changes],
            Syntax = "key field value [field value ...]",
            Summary = "Set multiple hash fields to multiple values",
            Since = Since2,
            Complexity = "O(N) where N is the number of fields being set.",
        },
        new(Group, "hsetnx", 4, Write | DenyOom | Fast | ConstantTime, OneKey, HashCommands.SetIfAbsent)
        {
            KeyUses = [KeyUse.Adds],
            Syntax = "key field value",
            Summary = "Set the value of a hash field, only if the field does not exist",
            Since = Since2,
        },
        new(Group, "hget", 3, ReadOnly | Fast | CountsKeys | ConstantTime, OneKey, HashCommands.Get)
        {
            ValueUse = ValueUse.Fields,
            Syntax = "key field",
            Summary = "Get the value of a hash field",
            Since = Since2,
        },
        new(Group, "hmget", -3, ReadOnly | Fast, OneKey, HashCommands.MultiGet)
        {
            ValueUse = ValueUse.Fields,
            Syntax = "key field [field ...]",
            Summary = "Get the values of all the given hash fields",
            Since = Since2,
            Complexity = "O(N) where N is the number of fields being requested.",
        },
        new(Group, "hexists", 3, ReadOnly | Fast | ConstantTime, OneKey, HashCommands.Exists)
        {
            KeyUses = [KeyUse.Inspects],
            Syntax = "key field",
            Summary = "Determine if a hash field exists",
            Since = Since2,
        },
        new(Group, "hdel", -3, Write | Fast | Blind, OneKey, HashCommands.Delete)
        {
            Traits = CommandTraits.HandsOver,
            KeyUses = [KeyUse.Shrinks],
            Syntax = "key field [field ...]",
            Summary = "Delete one or more hash fields",
            Since = Since2,
            Complexity = "O(N) where N is the number of fields to be removed.",
        },
        new(Group, "hstrlen", 3, ReadOnly | Fast | ConstantTime, OneKey, HashCommands.StringLength)
        {
            KeyUses = [KeyUse.Inspects],
            Syntax = "key field",
            Summary = "Get the length of the value of a hash field",
            Since = "3.2.0",
        },
    ];

    private static CommandSpec[] OnNumbers() =>
    [
        new(Group, "hincrby", 4, Write | DenyOom | Fast | ConstantTime, OneKey, HashCommands.IncrementBy)
        {
            ValueUse = ValueUse.Fields,
            Syntax = "key field increment",
            Summary = "Increment the integer value of a hash field by the given number",
            Since = Since2,
        },
        new(Group, "hincrbyfloat", 4, Write | DenyOom | Fast | ConstantTime, OneKey, HashCommands.IncrementByFloat)
        {
            ValueUse = ValueUse.Fields,
            Syntax = "key field increment",
            Summary = "Increment the float value of a hash field by the given amount",
            Since = "2.6.0",
        },
    ];

    private static CommandSpec[] OnWholes() =>
    [
        new(Group, "hgetall", 2, ReadOnly, OneKey, HashWalkCommands.GetAll)
        {
            Traits = CommandTraits.ListsFields,
            ValueUse = ValueUse.All,
            Syntax = "key",
            Summary = "Get all the fields and values in a hash",
            Since = Since2,
            Complexity = "O(N) where N is the size of the hash.",
        },
        new(Group, "hkeys", 2, ReadOnly, OneKey, HashWalkCommands.Keys)
        {
            Traits = CommandTraits.ListsFields,
            Syntax = "key",
            Summary = "Get all the fields in a hash",
            Since = Since2,
            Complexity = "O(N) where N is the size of the hash.",
        },
        new(Group, "hvals", 2, ReadOnly, OneKey, HashWalkCommands.Values)
        {
            Traits = CommandTraits.ListsFields,
            ValueUse = ValueUse.All,
            Syntax = "key",
            Summary = "Get all the values in a hash",
            Since = Since2,
            Complexity = "O(N) where N is the size of the hash.",
        },
        new(Group, "hlen", 2, ReadOnly | Fast | ConstantTime, OneKey, HashCommands.Length)
        {
            Traits = CommandTraits.ListsFields,
            KeyUses = [KeyUse.Inspects],
            Syntax = "key",
            Summary = "Get the number of fields in a hash",
            Since = Since2,
        },
        new(Group, "hrandfield", -2, ReadOnly, OneKey, HashWalkCommands.RandomField)
        {
            Traits = CommandTraits.ListsFields,
            ValueUse = ValueUse.Some,
            Syntax = "key [count [WITHVALUES]]",
            Summary = "Get one or multiple random fields from a hash",
            Since = "6.2.0",
            Complexity = "O(M log N) for M fields of a hash of N.",
        },
        new(Group, "hscan", -3, ReadOnly | Routed, OneKey, HashWalkCommands.Scan)
        {
            Traits = CommandTraits.ListsFields,
            Reach = Reach.MemberCursor,
            ValueUse = ValueUse.Some,
            Difference = "COUNT is treated as at least 512, unless so many fields exceed 4 MiB.",
            Syntax = "key cursor [MATCH pattern] [COUNT count] [NOVALUES]",
            Summary = "Incrementally iterate hash fields and associated values",
            Since = "2.8.0",
            Complexity = "O(log N + M) for a page of M fields of a hash of N.",
        },
    ];
}

using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Serving.Families.Transfers;

/// <summary>The commands that bring a value under another key, to another database or to another server.</summary>
internal static class TransferTable
{
    private static readonly CommandGroup Group = CommandGroup.Generic;

    private static readonly KeyPositions TwoKeys = new(1, 2, 1);

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "rename", 3, Write, TwoKeys, CopyCommands.Rename)
        {
            ValueUse = ValueUse.All,
            KeyUses = [KeyUse.Takes, KeyUse.Replaces],
            Syntax = "key newkey",
            Summary = "Rename a key",
            Complexity = "O(N) where N is the size of the value.",
        },
        new(Group, "renamenx", 3, Write | Fast, TwoKeys, CopyCommands.RenameIfAbsent)
        {
            ValueUse = ValueUse.All,
            KeyUses = [KeyUse.Takes, KeyUse.Creates],
            Syntax = "key newkey",
            Summary = "Rename a key, only if the new key does not exist",
            Complexity = "O(N) where N is the size of the value.",
        },
        new(Group, "copy", -3, Write | DenyOom, TwoKeys, CopyCommands.Copy)
        {
            Reach = Reach.Transfer,
            Databases = DatabaseUse.Option,
            ValueUse = ValueUse.All,
            KeyUses = [KeyUse.Reads, KeyUse.Replaces],
            Syntax = "source destination [DB destination-db] [REPLACE]",
            Summary = "Copy a key",
            Since = "6.2.0",
            Complexity = "O(N) where N is the size of the value.",
        },
        new(Group, "dump", 2, ReadOnly, OneKey, DumpCommands.Dump)
        {
            ValueUse = ValueUse.All,
            Syntax = "key",
            Summary = "Return a serialized version of the value stored at the specified key.",
            Since = "2.6.0",
            Complexity = "O(N) where N is the size of the value.",
        },
        new(Group, "restore", -4, Write | DenyOom | Dangerous, OneKey, DumpCommands.Restore)
        {
            Traits = CommandTraits.Atomic,
            KeyUses = [KeyUse.Replaces],
            Categories = ["keyspace", "dangerous"],
            Syntax = "key ttl serialized-value [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency]",
            Summary = "Create a key using the provided serialized value, previously obtained using DUMP.",
            Difference = "Takes the dumps of Redis 6 to 8 and Valkey. A type that is not built in is refused.",
            Since = "2.6.0",
            Complexity = "O(N) where N is the size of the value.",
        },
        new(CommandGroup.Server, "restore-asking", -4, Write | DenyOom | Dangerous, OneKey, DumpCommands.Restore)
        {
            Traits = CommandTraits.Asking,
            KeyUses = [KeyUse.Replaces],
            Categories = ["keyspace"],
            Syntax = "key ttl serialized-value [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency]",
            Summary = "RESTORE, as MIGRATE on a node of Redis Cluster sends it",
            Difference = "Is forwarded to the key's group, also in cluster mode.",
            Since = "3.0.0",
            Complexity = "O(N) where N is the size of the value.",
        },
    ];
}

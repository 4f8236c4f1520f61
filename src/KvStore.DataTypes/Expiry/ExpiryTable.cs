using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.DataTypes.Expiry;

/// <summary>The commands on the time to live of keys.</summary>
internal static class ExpiryTable
{
    private static readonly CommandGroup Group = CommandGroup.Generic;
    private const CommandFlags Changes = Write | Fast;

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "expire", -3, Changes | ConstantTime, OneKey, ExpiryCommands.Expire)
        {
            KeyUses = [KeyUse.Changes],
            Syntax = "key seconds [NX | XX | GT | LT]",
            Summary = "Set a key's time to live in seconds",
        },
        new(Group, "pexpire", -3, Changes | ConstantTime, OneKey, ExpiryCommands.PExpire)
        {
            KeyUses = [KeyUse.Changes],
            Syntax = "key milliseconds [NX | XX | GT | LT]",
            Summary = "Set a key's time to live in milliseconds",
            Since = "2.6.0",
        },
        new(Group, "expireat", -3, Changes | ConstantTime, OneKey, ExpiryCommands.ExpireAt)
        {
            KeyUses = [KeyUse.Changes],
            Syntax = "key unix-seconds [NX | XX | GT | LT]",
            Summary = "Set the expiration for a key as a UNIX timestamp",
            Since = "1.2.0",
        },
        new(Group, "pexpireat", -3, Changes | ConstantTime, OneKey, ExpiryCommands.PExpireAt)
        {
            KeyUses = [KeyUse.Changes],
            Syntax = "key unix-milliseconds [NX | XX | GT | LT]",
            Summary = "Set the expiration for a key as a UNIX timestamp specified in milliseconds",
            Since = "2.6.0",
        },
        new(Group, "ttl", 2, ReadOnly | Fast | ConstantTime, OneKey, ExpiryCommands.Ttl)
        {
            Traits = CommandTraits.ReadsOnLeader | CommandTraits.NoTouch,
            Syntax = "key",
            Summary = "Get the time to live for a key in seconds",
        },
        new(Group, "pttl", 2, ReadOnly | Fast | ConstantTime, OneKey, ExpiryCommands.PTtl)
        {
            Traits = CommandTraits.ReadsOnLeader | CommandTraits.NoTouch,
            Syntax = "key",
            Summary = "Get the time to live for a key in milliseconds",
            Since = "2.6.0",
        },
        new(Group, "expiretime", 2, ReadOnly | Fast | ConstantTime, OneKey, ExpiryCommands.ExpireTime)
        {
            Traits = CommandTraits.NoTouch,
            Syntax = "key",
            Summary = "Get the expiration Unix timestamp for a key",
            Since = "7.0.0",
        },
        new(Group, "pexpiretime", 2, ReadOnly | Fast | ConstantTime, OneKey, ExpiryCommands.PExpireTime)
        {
            Traits = CommandTraits.NoTouch,
            Syntax = "key",
            Summary = "Get the expiration Unix timestamp for a key in milliseconds",
            Since = "7.0.0",
        },
        new(Group, "persist", 2, Changes | ConstantTime, OneKey, ExpiryCommands.Persist)
        {
            KeyUses = [KeyUse.Changes],
            Syntax = "key",
            Summary = "Remove the expiration from a key",
            Since = "2.2.0",
        },
    ];
}

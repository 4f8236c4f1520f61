using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Serving.Families.Transactions;

/// <summary>Transactions, and WAIT, which says how far a write has come.</summary>
internal static class TransactionTable
{
    private static readonly CommandGroup Group = CommandGroup.Transactions;

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "multi", 1, NoScript | Always | Fast | AllowBusy | ConstantTime, NoKey, TransactionCommands.Multi)
        {
            Summary = "Mark the start of a transaction block",
            Since = "1.2.0",
            Role = TransactionRole.Begins,
        },
        new(Group, "exec", 1, NoScript | Always, NoKey, TransactionCommands.Exec)
        {
            Reach = Reach.Transaction,
            Summary = "Execute all commands issued after MULTI",
            Since = "1.2.0",
            Complexity = "Depends on commands in the transaction",
            Role = TransactionRole.Executes,
            ExecutesOthers = true,
        },
        new(Group, "discard", 1, NoScript | Always | Fast | AllowBusy, NoKey, TransactionCommands.Discard)
        {
            Summary = "Discard all commands issued after MULTI",
            Since = "2.0.0",
            Complexity = "O(N), when N is the number of queued commands",
            Role = TransactionRole.Immediate,
        },
        new(Group, "watch", -2, NoScript | Always | Fast | AllowBusy | Watches, AllKeys, WatchCommands.Watch)
        {
            KeyUses = [KeyUse.Inspects],
            Difference = "With CONSISTENCY one, detects only changes that have reached this node.",
            Syntax = "key [key ...]",
            Summary = "Watch the given keys to determine execution of the MULTI/EXEC block",
            Since = "2.2.0",
            Complexity = "O(1) for every key",
            Role = TransactionRole.Immediate,
        },
        new(Group, "unwatch", 1, NoScript | Always | Fast | AllowBusy | ConstantTime, NoKey, WatchCommands.Unwatch)
        {
            Summary = "Forget about all watched keys",
            Since = "2.2.0",
        },
        new(CommandGroup.Generic, "wait", 3, None, NoKey, WaitCommand.Wait)
        {
            Reach = Reach.Wait,
            Response = ResponsePolicy.Minimum,
            Categories = ["connection"],
            Syntax = "numreplicas timeout",
            Summary = "Wait until the given number of peers have received this connection's writes",
            Since = "3.0.0",
        },
        new(CommandGroup.Generic, "waitaof", 4, None, NoKey, WaitCommand.WaitForDisks)
        {
            Reach = Reach.Wait,
            Categories = ["connection"],
            Syntax = "numlocal numreplicas timeout",
            Difference = "Peers report their fsync progress twice a second.",
            Summary = "Wait until this connection's writes are on disk here and on the given number of peers",
            Since = "7.2.0",
        },
    ];
}

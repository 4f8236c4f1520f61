using KvStore.Commands.Execution;
using KvStore.Core.Replication.Writes;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline.Waits;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline.Slices;

/// <summary>
/// Holds the commands that may need memory while a cache evicts in slices, so that other clients are served meanwhile.
/// A script or transaction that has begun cannot wait: it goes on, and the next write waits. Used on the store's turn.
/// </summary>
internal sealed class EvictionWaits(ClientWrites writes)
{
    private Condition? _pause;

    /// <inheritdoc cref="ClientWrites.IsMakingRoom"/>
    public bool IsActive => writes.IsMakingRoom;

    /// <summary>Evicts a slice for a command that must wait; null if it may go on.</summary>
    public Verdict? Decide(CommandSpec spec, ref CommandContext context)
    {
        var session = context.Session;
        // A round holds its requests before the draft.
        if (!IsActive || session.Continuation is not null || session.IsInRounds
            || !MayGrow(spec, context.Arguments, session.Transaction)
            || context.Server.Loading || context.Server.WriteRefusal is not null)
            return null;
        if (!writes.IsEvictionPaused && writes.MakeRoom())
            return null;
        if (!IsActive)
            return spec.NeedsRoom ? Verdict.Refuse(writes.DiskRefusal ?? Errors.OutOfMemory) : null;
        if (writes.IsEvictionPaused && _pause is not { IsOver: false })
            _pause = new("eviction", () => !writes.IsEvictionPaused);
        return context.Await(writes.IsEvictionPaused ? _pause! : new SliceWait());
    }

    /// <summary>Whether any remaining command of a batch may need memory.</summary>
    public static bool MayGrow(CommandBatch batch, Transaction? transaction)
    {
        for (var at = batch.Next; at < batch.Count; at++)
        {
            if (MayGrow(batch[at].Command, batch.ArgumentsOf(in batch[at]), transaction))
                return true;
        }
        return false;
    }

    private static bool MayGrow(CommandShape? command, RequestArguments arguments, Transaction? transaction)
    {
        if (command is not CommandSpec spec)
            return false;
        if (spec.Role == TransactionRole.Executes)
            return transaction is not null && MayGrow(transaction);
        spec = spec.Resolve(arguments) ?? spec;
        // An import asks for room itself.
        var isImport = spec.Writes && (spec.Has(CommandFlags.Admin) || spec.Has(CommandTraits.MakesRoom));
        return spec.NeedsRoom || isImport || spec is { IsScript: true, MayWrite: true };
    }

    private static bool MayGrow(Transaction transaction)
    {
        foreach (ref readonly var queued in transaction.Commands)
        {
            if (MayGrow(queued.Command, transaction.ArgumentsOf(in queued), transaction: null))
                return true;
        }
        return false;
    }
}

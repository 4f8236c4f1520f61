using KvStore.Commands.Execution;
using KvStore.Core.Flow;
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
        if (!MustWait(spec, in context))
            return null;
        if (!writes.IsEvictionPaused && writes.MakeRoom())
            return null;
        if (IsActive)
            return context.Await(NextSlice());
        // Nothing is left to evict.
        if (spec.NeedsRoom)
            return Verdict.Refuse(Errors.NoRoom(in context));
        return null;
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

    private bool MustWait(CommandSpec spec, ref readonly CommandContext context)
    {
        if (!IsActive)
            return false;
        // A round holds its requests before the draft.
        if (context.Session is not { Continuation: null, IsInRounds: false })
            return false;
        if (context.Server is not { Loading: false, WriteRefusal: null })
            return false;
        return MayGrow(spec, context.Arguments, context.Session.Transaction);
    }

    private Wait NextSlice()
    {
        if (!writes.IsEvictionPaused)
            return new SliceWait();
        if (_pause is not { IsOver: false })
            _pause = new("eviction", () => !writes.IsEvictionPaused);
        return _pause;
    }

    private static bool MayGrow(CommandShape? command, RequestArguments arguments, Transaction? transaction)
    {
        if (command is not CommandSpec spec)
            return false;
        if (spec.Role == TransactionRole.Executes)
            return transaction is not null && MayGrow(transaction);
        spec = spec.Resolve(arguments) ?? spec;
        if (spec.NeedsRoom || spec is { IsScript: true, MayWrite: true })
            return true;
        if (!spec.Writes)
            return false;
        // An import asks for room itself.
        return spec.Has(CommandFlags.Admin) || spec.Has(CommandTraits.MakesRoom);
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

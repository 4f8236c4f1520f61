using KvStore.Commands.Execution.Blocking;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Storage;

namespace KvStore.Commands.Execution;

/// <content>Holds a command back while an offer, a removal or a round uses its keys.</content>
internal sealed partial class Admission
{
    // Only once, so that a busy key cannot starve the command.
    private bool WaitsForOffer(CommandSpec spec, ref CommandContext context)
    {
        var wait = context.Session.Waiting;
        if (wait is null && waiters.OfferBefore(spec, context.Arguments, context.Session.Database) is { } offer)
            wait = new OfferWait(offer, _groups);
        if (wait is not OfferWait { IsOver: false })
            return false;
        context.Suspend(wait);
        return true;
    }

    private bool WaitsForRemoval(CommandSpec spec, ref CommandContext context)
    {
        // A read that is itself running in slices keeps its state in the suspension.
        if (context.Session.Waiting is { HasRead: true })
            return false;
        var removal = RemovalLocking(spec, in context);
        if (removal is not null)
            context.Suspend(new KeyLockWait(removal));
        return removal is not null;
    }

    private Removal? RemovalLocking(CommandSpec spec, ref readonly CommandContext context)
    {
        var removal = RemovalLocking(spec, context.Arguments);
        if (spec.Role == TransactionRole.Executes && context.Session.Transaction is { } transaction)
        {
            foreach (ref readonly var command in transaction.Commands)
                removal ??= RemovalLocking((CommandSpec)command.Command, transaction.ArgumentsOf(command));
        }
        return removal;
    }

    // A draft cannot wait, so its command is handed back instead.
    private Verdict DecideInRound(CommandSpec spec, ref readonly CommandContext context, ConsistencyLevel level)
    {
        if (_sequencer.IsFull || (removals.Count > 0 && RemovalLocking(spec, in context) is not null))
            return new Verdict(VerdictKind.ToGroups);
        // The first command of a request has already waited for offers, before the round.
        if (context.Session.Remote!.IsPastFirstCommand
            && waiters.OfferBefore(spec, context.Arguments, context.Session.Database) is not null)
            return new Verdict(VerdictKind.ToGroups);
        counters.Linearizable += level == ConsistencyLevel.Linearizable ? 1 : 0;
        counters.AtQuorum += level is ConsistencyLevel.Quorum or ConsistencyLevel.All ? 1 : 0;
        return Verdict.Run;
    }

    // The keyspace does not show the undecided entry, which would then overwrite this command or be overwritten.
    private bool WaitsForRound(CommandSpec spec, ref CommandContext context)
    {
        var isRecovering = _sequencer.IsRecovering();
        if (!(isRecovering || (spec.MayWrite && _sequencer.Undecided is not null))
            || context.Session.Waiting is not (null or RoundWait or KeyLockWait or OfferWait or { HasBegun: false }))
            return false;
        var waits = isRecovering || spec.ExecutesOthers || !spec.HasKeys;
        foreach (var i in spec.KeysIn(context.Arguments))
            waits |= _sequencer.IsWriting(new StorageKey(context.Session.Database, context[i]).ToArray());
        if (waits)
            context.Suspend(new RoundWait(_sequencer, isRecovering ? null : _sequencer.Undecided));
        return waits;
    }

    /// <summary>Waits for a round, or without one for the recovery of a new leader.</summary>
    private sealed record RoundWait(Sequencer Sequencer, Round? Round) : ISuspension
    {
        public bool IsOver => Round is null ? !Sequencer.IsRecovering() : Sequencer.Undecided != Round;

        public bool IsBlocked => false;
    }
}

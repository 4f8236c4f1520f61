using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Execution.Waits;
using KvStore.Core.Flow;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <content>What a command waits for before it goes to its place.</content>
internal sealed partial class Admission
{
    // All commands that are behind one round, or behind the recovery of a new leader, share a wait.
    private (Round? Round, Condition? Wait) _round;

    public ColdKeys ColdKeys { get; } = new(views.Replica.Cold);

    private Verdict? Await(Place place, CommandSpec spec, Checks checks, ref CommandContext context)
    {
        // The client's own node holds these, wherever the command runs.
        if (checks.Has(Checks.Pause))
            return pause.Hold(ref context);
        if (checks.Has(Checks.Routing) && placement.Moves.Holds(spec, context.Arguments, context.Session))
            return placement.Moves.Hold(ref context);
        if (!place.IsInGroup || checks.Has(Checks.Round))
            return null;
        if (checks.Has(Checks.Eviction) && _eviction.Decide(spec, ref context) is { } evicting)
            return evicting;

        var runsHere = place.Kind == VerdictKind.Run && checks.Has(Checks.Place);
        var wait = place.Level > ConsistencyLevel.Leader
            ? (runsHere ? followerReads.WaitOf(context.Session) : null)
            : (checks.Has(Checks.Removal) ? ForRemoval(spec, in context) : null)
                ?? (checks.Has(Checks.Offer) ? ForOffer(spec, in context) : null)
                ?? (runsHere && place.Level == ConsistencyLevel.Leader ? ForRound(spec, in context) : null);
        return wait is null ? null : context.Await(wait);
    }

    // The last wait, since the values are kept only briefly. A command that has begun, or a draft, reads at once.
    private Verdict? ForColdValues(CommandBatch batch, ref CommandContext context)
    {
        var (spec, session) = (context.Spec, context.Session);
        if (session.Continuation is not null || spec.ValueUse == ValueUse.Unnamed)
            return null;
        var fetch = ColdKeys.Fetch(spec, context.Arguments, batch, session);
        return !session.IsInRounds && ColdKeys.Bounded(fetch.Wait, session) is { } wait ? context.Await(wait) : null;
    }

    // A read that is itself running in slices must keep its state.
    private Wait? ForRemoval(CommandSpec spec, ref readonly CommandContext context) =>
        context.Session.Continuation is { HasRead: true } ? null : RemovalLocking(spec, in context)?.Lock;

    // Only once, so that a busy key cannot starve the command.
    private Wait? ForOffer(CommandSpec spec, ref readonly CommandContext context)
    {
        if (context.Session is not { Continuation: null, HasAwaitedOffer: false } session
            || waiters.OfferBefore(spec, context.Arguments, session.Database) is not { } offer)
            return null;
        session.HasAwaitedOffer = true;
        return offer.Await(_groups);
    }

    // The keyspace does not show the undecided entry, which would then overwrite this command or be overwritten.
    private Condition? ForRound(CommandSpec spec, ref readonly CommandContext context)
    {
        var isRecovering = _sequencer.IsRecovering();
        if (!_leadership.IsLeading || context.Session.Continuation is not null
            || !(isRecovering || (spec.MayWrite && _sequencer.Undecided is not null)))
            return null;

        var waits = isRecovering || spec.ExecutesOthers || !spec.HasKeys;
        foreach (var i in spec.KeysIn(context.Arguments))
            waits |= _sequencer.IsWriting(new StorageKey(context.Session.Database, context[i]).ToArray());
        return waits ? WaitFor(isRecovering ? null : _sequencer.Undecided) : null;
    }

    private Condition WaitFor(Round? round)
    {
        if (_round.Round != round || _round.Wait is not { IsOver: false })
            _round = (round, new("round", IsOver));
        return _round.Wait;

        bool IsOver() => round is null ? !_sequencer.IsRecovering() : _sequencer.Undecided != round;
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
}

using KvStore.Commands.Execution;
using KvStore.Core.Flow;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Pipeline.Routing;
using KvStore.Serving.Pipeline.Slices;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline.Waits;

/// <summary>
/// The answer to "what does this call wait for?". A call that waits is suspended, and admitted again from the start.
/// So it holds nothing meanwhile, and the first of these that applies is enough:
/// <list type="number">
/// <item>On its client's node, wherever it runs: CLIENT PAUSE, and a move of its slots.</item>
/// <item>In its group: an eviction, whoever is using its keys, and on a follower a read barrier.</item>
/// <item>Where it runs: its cold values. They come last, since they are kept only briefly.</item>
/// </list>
/// A call in a round never waits; its route has it handed back instead. Used on the store's turn.
/// </summary>
internal sealed class CommandWaits(
    CommandViews views,
    ClientPause pause,
    MoveWaits moves,
    RemovalQueue removals,
    WaitQueues waiters,
    IReadBarrier indexReads)
{
    private readonly Replica _replica = views.Replica;
    private readonly Sequencer _sequencer = views.Replica.Quorum.Sequencer;

    // All commands that are behind one round, or behind the recovery of a new leader, share a wait.
    private (Round? Round, Condition? Wait) _round;

    public EvictionWaits Eviction { get; } = new(views.Replica.Data.Writes);

    public ColdKeys ColdKeys { get; } = new(views.Replica.Cold);

    /// <summary>The barrier of reads at level leader. It needs the links to other nodes, which set it.</summary>
    public IReadBarrier LeaderReads { get; set; } = null!;

    /// <summary>False if no command at level leader can have to wait for a round.</summary>
    public bool MayAwaitRound => _sequencer.IsRecovering() || _sequencer.Undecided is not null;

    /// <summary>Suspends the current command if it must wait; null if it may go on.</summary>
    public Verdict? Hold(Route route, Checks checks, CommandBatch batch, ref CommandContext context)
    {
        if (checks.Has(Checks.Pause))
            return pause.Hold(ref context);
        if (checks.Has(Checks.Routing) && moves.Holds(context.Spec, context.Arguments, context.Session))
            return moves.Hold(ref context);
        var mayWaitInGroup = route.IsInGroup && !checks.Has(Checks.Round);
        if (mayWaitInGroup && HoldInGroup(route, checks, ref context) is { } held)
            return held;
        if (checks.Has(Checks.Cold) && route.RunsHere && ForColdValues(batch, in context) is { } read)
            return context.Await(read);
        return null;
    }

    private Verdict? HoldInGroup(Route route, Checks checks, ref CommandContext context)
    {
        if (checks.Has(Checks.Eviction) && Eviction.Decide(context.Spec, ref context) is { } evicting)
            return evicting;
        if (ForKeys(route, checks, in context) is { } wait)
            return context.Await(wait);
        return route.Destination switch
        {
            Destination.AfterBarrier => LeaderReads.Hold(ref context),
            Destination.AfterReadIndex => indexReads.Hold(ref context),
            _ => null,
        };
    }

    private Wait? ForKeys(Route route, Checks checks, ref readonly CommandContext context)
    {
        // The leader waits for them, before a round or an answer to ReadIndex.
        if (route.Level > ConsistencyLevel.Leader)
            return null;
        if (checks.Has(Checks.Removal) && ForRemoval(in context) is { } removal)
            return removal;
        if (checks.Has(Checks.Offer) && ForOffer(in context) is { } offer)
            return offer;
        if (route is { Destination: Destination.Here, Level: ConsistencyLevel.Leader })
            return ForRound(in context);
        return null;
    }

    private Wait? ForColdValues(CommandBatch batch, ref readonly CommandContext context)
    {
        var (spec, session) = (context.Spec, context.Session);
        // A command that has begun reads at once.
        if (session.Continuation is not null || spec.ValueUse == ValueUse.Unnamed)
            return null;
        var fetch = ColdKeys.Fetch(spec, context.Arguments, batch, session);
        return session.IsInRounds ? null : ColdKeys.Bounded(fetch.Wait, session);
    }

    private Wait? ForRemoval(ref readonly CommandContext context)
    {
        // A read that is itself running in slices must keep its state.
        if (context.Session.Continuation is { HasRead: true })
            return null;
        return removals.Locking(context.Spec, context.Arguments, context.Session)?.Lock;
    }

    // Only once, so that a busy key cannot starve the command.
    private Wait? ForOffer(ref readonly CommandContext context)
    {
        var session = context.Session;
        if (session.Continuation is not null || session.Command.HasAwaitedOffer)
            return null;
        if (waiters.OfferBefore(context.Spec, context.Arguments, session.Database) is not { } offer)
            return null;
        session.Command.HasAwaitedOffer = true;
        return offer.Await(_replica.Groups);
    }

    // The keyspace does not show the undecided entry, which would then overwrite this command or be overwritten.
    private Condition? ForRound(ref readonly CommandContext context)
    {
        if (!_replica.Leadership.IsLeading || context.Session.Continuation is not null)
            return null;
        if (_sequencer.IsRecovering())
            return WaitFor(round: null);
        if (_sequencer.Undecided is { } round && MayConflict(in context))
            return WaitFor(round);
        return null;
    }

    private bool MayConflict(ref readonly CommandContext context)
    {
        var spec = context.Spec;
        if (!spec.MayWrite)
            return false;
        if (spec.ExecutesOthers || !spec.HasKeys)
            return true;
        foreach (var i in spec.KeysIn(context.Arguments))
        {
            if (_sequencer.IsWriting(new StorageKey(context.Session.Database, context[i]).ToArray()))
                return true;
        }
        return false;
    }

    // Without a round, it waits for the recovery.
    private Condition WaitFor(Round? round)
    {
        if (_round.Round != round || _round.Wait is not { IsOver: false })
            _round = (round, new("round", IsOver));
        return _round.Wait;

        bool IsOver() => round is null ? !_sequencer.IsRecovering() : _sequencer.Undecided != round;
    }
}

using System.Runtime.CompilerServices;
using KvStore.Commands.Execution;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Leader;
using KvStore.Core.Replication.Sharding;
using KvStore.Core.Replication.Tiering;
using KvStore.Core.Replication.Writes;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Pipeline.Routing;
using KvStore.Serving.Pipeline.Slices;
using KvStore.Serving.Pipeline.Waits;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Serving.Pipeline;

/// <summary>
/// Takes a command through the stages before its execution. Each answers one question:
/// <list type="number">
/// <item>May it run? <see cref="Authorization"/> refuses it, or queues it in a transaction.</item>
/// <item>Where? <see cref="Route"/> decides. Authorization then checks this node, if the route needs it.</item>
/// <item>What does it wait for? <see cref="CommandWaits"/> suspends it.</item>
/// </list>
/// The stages read a command's <see cref="CommandSpec"/>, never its name. They write no data except to evict, so a
/// command that has waited simply begins again. Most commands need none of them: <see cref="ChecksFor"/> is a fast
/// path that finds out which apply. Used on the store's turn.
/// </summary>
internal sealed class Admission(
    CommandViews views,
    Authorization authorization,
    RouteFinder routes,
    CommandWaits waits,
    ClientPause pause,
    ReplicaMinimum minimum,
    RemovalQueue removals,
    WaitQueues waiters,
    Placement placement,
    CommandCounters counters,
    FollowerReads followerReads)
{
    private readonly Groups _groups = views.Replica.Groups;
    private readonly ClientWrites _writes = views.Replica.Data.Writes;
    private readonly Leadership _leadership = views.Replica.Leadership;
    private readonly ColdTier _tier = views.Replica.Cold;

    /// <summary>Whether a batch's commands run here, whatever they are. It saves finding the level of each.</summary>
    public bool IsAtLeader(ClientSession session)
    {
        var levels = session.PreferredLevels;
        var areAllLeader = levels is
            { Read: ConsistencyLevel.Leader, Write: ConsistencyLevel.Leader, Conditional: <= ConsistencyLevel.Leader };
        return areAllLeader && _leadership.IsLeading && !waits.MayAwaitRound;
    }

    /// <summary>
    /// Finds the checks that apply to a command that a connection has sent. Every command pays this. For one that
    /// needs none, it also notes the use of the leader, as <see cref="Decide"/> does for the others.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public Checks ChecksFor(CommandSpec spec, ref readonly CommandContext context, ref readonly NodeState state)
    {
        var (session, checks) = (context.Session, spec.Checks);
        if (!spec.Accepts(context.Count))
            return Checks.Arity;
        if (!session.User.MayDoAll)
            checks |= Checks.Permission;
        if (session.IsListener)
            checks |= Checks.Listener;
        if (session.Transaction is not null)
            checks |= Checks.Transaction;
        if (_groups.IsActive || (session.Remote is { } remote && routes.MustHandBack(spec, session, remote)))
            checks |= Checks.Routing;
        // The node's check makes room, which may begin an eviction.
        if (!state.TakesAll || (spec.NeedsRoom && !_writes.HasRoom))
            checks |= Checks.Node | Checks.Eviction;
        if (minimum.Replicas > 0 && spec.MayWrite && minimum.IsMissed)
            checks |= Checks.Replicas;
        if (pause.Holds(spec, context.Arguments, session))
            checks |= Checks.Pause;
        if (_writes.IsMakingRoom)
            checks |= Checks.Eviction;
        if (session.Remote is { IsInRounds: true })
            checks |= Checks.Round;
        if (removals.Count > 0)
            checks |= Checks.Removal;
        if (waiters.HasOffers)
            checks |= Checks.Offer;
        if (_tier.IsInUse && waits.ColdKeys.MayNeed(spec, context.Arguments, session))
            checks |= Checks.Cold;
        if (checks != Checks.None)
            return checks;
        session.Batch.HasUsedLeader |= state.IsAtLeader;
        if (!state.IsAtLeader && !RunsAtOnce(spec, in context))
            return Checks.Place;
        session.Batch.HasLeadersData |= state.IsAtLeader;
        return Checks.None;
    }

    /// <summary>Makes those checks for the current command.</summary>
    public Verdict Decide(Checks checks, CommandBatch batch, ref CommandContext context, ref readonly NodeState state)
    {
        if (authorization.Judge(checks, in context, in state) is { } verdict)
            return verdict;
        var route = routes.Find(checks, batch, in context);
        if (route.Level > ConsistencyLevel.One && !checks.Has(Checks.Round))
            context.Session.Batch.HasUsedLeader = true;
        if (authorization.JudgeRoute(route, checks, in context, in state) is { } refusal)
            return refusal;
        if (waits.Hold(route, checks, batch, ref context) is { } wait)
            return wait;
        Count(route, checks, in context);
        context.Session.Batch.HasLeadersData |= route is { RunsHere: true, Level: ConsistencyLevel.Leader };
        return route.RunsHere ? Verdict.Run : Verdict.Forward(route.Destination);
    }

    /// <summary>Whether a later command of a pipeline passes the checks that only its client's node makes.</summary>
    public bool MaySendAhead(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        if (!spec.Accepts(arguments.Count) || pause.Holds(spec, arguments, session))
            return false;
        if (_groups.IsActive && placement.Moves.Holds(spec, arguments, session))
            return false;
        return authorization.Permits(spec, arguments, session);
    }

    // A shortcut for a command without any other check. It is true only where Route says Here, which a test checks.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool RunsAtOnce(CommandSpec spec, ref readonly CommandContext context)
    {
        var session = context.Session;
        var level = session.PreferredLevels.Of(spec.KindOf(context.Arguments));
        if (level == ConsistencyLevel.One)
            return true;
        session.Batch.HasUsedLeader = true;
        if (level > ConsistencyLevel.Leader)
            return false;
        var runsHere = _leadership.IsLeading
            ? !waits.MayAwaitRound
            : session.Batch.IsCaughtUp && routes.Find(Checks.None, batch: null, in context).RunsHere;
        session.Batch.HasLeadersData |= runsHere;
        return runsHere;
    }

    private void Count(Route route, Checks checks, ref readonly CommandContext context)
    {
        if (route.IsInGroup && checks.Has(Checks.SeveralKeys) && !_groups.IsRouting)
            placement.Crossings.OnCommand(context.Spec, context.Arguments, context.Session);
        if (route.Destination == Destination.AfterReadIndex)
        {
            followerReads.OnRead(context.Session);
            CountLevel(route.Level);
        }
        else if (route.RunsHere && checks.Has(Checks.Round))
        {
            CountLevel(route.Level);
        }
    }

    private void CountLevel(ConsistencyLevel? level)
    {
        if (level == ConsistencyLevel.Linearizable)
            counters.Linearizable++;
        else if (level > ConsistencyLevel.Leader)
            counters.AtQuorum++;
    }
}

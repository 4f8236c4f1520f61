using System.Runtime.CompilerServices;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <content>Where a command runs: here, on the leader, in a round of consensus, or in other groups.</content>
internal sealed partial class Admission
{
    /// <summary>The level of a command in this node's group now.</summary>
    public ConsistencyLevel LevelOf(CommandSpec spec, in RequestArguments arguments, ClientSession session) =>
        fallback.LevelIn(_groups.Name, spec, arguments, session) is var level
        && level == ConsistencyLevel.One && QueriesOnLeader(spec)
            ? ConsistencyLevel.Leader
            : level;

    /// <summary>Whether a command is a query that would wait here for indexes which the leader may have.</summary>
    public bool QueriesOnLeader(CommandSpec spec) =>
        spec.Has(CommandFlags.Query) && isRebuildingIndexes() && _leadership.Followed is not null;

    private Place Locate(CommandSpec spec, Checks checks, CommandBatch batch, ref readonly CommandContext context)
    {
        var session = context.Session;
        if (checks.Has(Checks.Routing) && IsRouted(spec, context.Arguments, session))
            return new(VerdictKind.ToGroups, Level: null);
        var level = LevelOf(spec, context.Arguments, session);
        if (checks.Has(Checks.Round))
            return new(MustLeaveDraft(spec, in context) ? VerdictKind.ToGroups : VerdictKind.Run, level);
        if (level == ConsistencyLevel.One || !checks.Has(Checks.Place))
            return new(VerdictKind.Run, level);

        session.HasUsedLeader = true;
        if (level > ConsistencyLevel.Leader)
            return new(followerReads.RunsHere(batch, in context) ? VerdictKind.Run : VerdictKind.ToRound, level);
        var runsHere = _leadership.IsLeading || IsCaughtUpRead(spec, in context);
        return new(runsHere ? VerdictKind.Run : VerdictKind.ToLeader, level);
    }

    // The shortcut of a command without any other check.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool RunsAtOnce(ConsistencyLevel level, CommandSpec spec, ref readonly CommandContext context)
    {
        if (level == ConsistencyLevel.One)
            return true;
        context.Session.HasUsedLeader = true;
        return level == ConsistencyLevel.Leader
            && (_leadership.IsLeading ? !AwaitsRound : IsCaughtUpRead(spec, in context));
    }

    private void Count(Place place, CommandSpec spec, Checks checks, ref readonly CommandContext context)
    {
        if (place.IsInGroup && checks.Has(Checks.SeveralKeys) && !_groups.IsRouting)
            placement.Crossings.OnCommand(spec, context.Arguments, context.Session);
        if (place is not { Kind: VerdictKind.Run, Level: > ConsistencyLevel.Leader } || !checks.Has(Checks.Place))
            return;
        counters.Linearizable += place.Level == ConsistencyLevel.Linearizable ? 1 : 0;
        counters.AtQuorum += place.Level == ConsistencyLevel.Linearizable ? 0 : 1;
        if (!checks.Has(Checks.Round))
            followerReads.OnRead(context.Session);
    }

    // A draft cannot wait, so such a command is handed back. A request's first has waited for offers before the round.
    private bool MustLeaveDraft(CommandSpec spec, ref readonly CommandContext context) =>
        _sequencer.IsFull || (removals.Count > 0 && RemovalLocking(spec, in context) is not null)
        || (context.Session.Remote!.IsPastFirstCommand
            && waiters.OfferBefore(spec, context.Arguments, context.Session.Database) is not null);

    private bool IsCaughtUpRead(CommandSpec spec, ref readonly CommandContext context) =>
        context.Session.IsCaughtUp && spec.Has(CommandFlags.ReadOnly) && !spec.MayWrite && !QueriesOnLeader(spec)
        && !Reads.FindsExpiredKey(spec, context.Arguments, context.Session);

    private bool IsRouted(CommandSpec spec, RequestArguments arguments, ClientSession session) =>
        (_groups.IsActive && !placement.RunsHere(spec, arguments, session))
        || (session.Remote is { } remote
            ? IsHandedBack(spec, session, remote)
            : placement.NeedsOthers(spec, arguments, session));

    private bool IsHandedBack(CommandSpec spec, ClientSession session, IRemoteSession remote) =>
        ((remote.IsFull || budget.IsSpent) && !session.IsResumed) || (spec.MayWrite && !MayWrite(remote));

    // The caller of a write that is handed back finds a node with a better disk, or the next leader.
    private bool MayWrite(IRemoteSession remote) => remote.HasLease && (remote.IsLocal || remote.IsInRounds
        || !(views.Replica.Disks.IsAvoided || (views.Server.WriteRefusal is not null && _leadership.CanHandOver)));

    /// <summary>Where a command runs.</summary>
    /// <param name="Kind">The verdict, unless it is refused or must wait.</param>
    /// <param name="Level">Its level in this node's group; null if it is routed elsewhere.</param>
    private readonly record struct Place(VerdictKind Kind, ConsistencyLevel? Level)
    {
        public bool IsInGroup => Level is not null;
    }
}

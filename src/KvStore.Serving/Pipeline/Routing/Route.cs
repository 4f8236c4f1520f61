using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;

namespace KvStore.Serving.Pipeline.Routing;

/// <summary>Where a call runs.</summary>
internal enum Destination : byte
{
    /// <summary>On this node, with its data as it is.</summary>
    Here,

    /// <summary>On this follower, once it has the writes that the leader had when the batch arrived.</summary>
    AfterBarrier,

    /// <summary>On this follower, once it has the commits that a majority confirms: Raft's ReadIndex.</summary>
    AfterReadIndex,

    /// <summary>On this group's leader. A forwarded call returns to its caller, which finds the leader.</summary>
    Leader,

    /// <summary>On this group's leader, in a round of consensus.</summary>
    Round,

    /// <summary>In the groups or on the nodes that it concerns. A forwarded call returns to its caller.</summary>
    Groups,
}

/// <summary>
/// The answer to "where does this call run?", as a pure function of <see cref="IRouteFacts"/>.
/// <list type="number">
/// <item>The call's <see cref="CallKind"/> selects one of its connection's levels.</item>
/// <item>Level one is raised to leader while the leader answers, so that a healthy group behaves like one Redis.
/// Otherwise the call falls back to the level that it was promised.</item>
/// <item>The level and this node's role give the destination. Writes go to the leader, as in primary-backup
/// replication. Reads stay on their node, so that large replies and cursors do not cross the network.</item>
/// </list>
/// A route is not stored. After any wait, the call is routed again.
/// </summary>
/// <param name="Destination">Where it runs.</param>
/// <param name="Level">Its level in this node's group; null if it is not for this group alone.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly partial record struct Route(Destination Destination, ConsistencyLevel? Level)
{
    public bool IsInGroup => Level is not null;

    /// <summary>True if the call runs without a request of its own to another node.</summary>
    public bool RunsHere => Destination is Destination.Here or Destination.AfterReadIndex;

    /// <summary>The route of a call that this node has received.</summary>
    public static Route Of<T>(T call)
        where T : IRouteFacts
    {
        if (call.NeedsOtherNodes())
            return new(Destination.Groups, Level: null);
        var level = LevelOf(call);
        return new(DestinationAt(level, call), level);
    }

    /// <summary>The level of a call now, in any group.</summary>
    public static ConsistencyLevel LevelOf<T>(T call)
        where T : IRouteFacts
    {
        // A draft's receipts are not kept yet, so it waits for the open round instead of joining one.
        if (call.Spec.Has(CommandTraits.Resumes))
            return ConsistencyLevel.Leader;
        var kind = call.Kind;
        var level = LevelsNow(call).Of(kind);
        if (kind == CallKind.CatalogChange && level == ConsistencyLevel.Leader)
            return call.UsesTerms ? LevelOfCatalogChange(call) : CatalogLevelWithoutTerms(call);
        if (level != ConsistencyLevel.One)
            return level;
        return NeedsLeaderAtLevelOne(call) ? ConsistencyLevel.Leader : ConsistencyLevel.One;
    }

    // The catalog also spreads by gossip, which no successor can take back. So a change is committed first.
    private static ConsistencyLevel LevelOfCatalogChange<T>(T call)
        where T : IRouteFacts => call.CommitsWithOthers() ? ConsistencyLevel.Quorum : ConsistencyLevel.Leader;

    private static Destination DestinationAt<T>(ConsistencyLevel level, T call)
        where T : IRouteFacts
    {
        // A round cannot wait, so a call that would have to returns to its caller.
        if (call.IsInRound)
            return call.MustLeaveRound() ? Destination.Groups : Destination.Here;
        if (level == ConsistencyLevel.One)
            return Destination.Here;
        // It cannot apply the leader's writes, so the call is refused here.
        if (call is { IsLoading: true, IsForwarded: false })
            return Destination.Here;
        if (level > ConsistencyLevel.Leader)
            return call.MayUseReadIndex() && !call.MaySeePart() ? Destination.AfterReadIndex : Destination.Round;
        return call.IsLeading ? Destination.Here : DestinationFromFollower(call);
    }

    private static Destination DestinationFromFollower<T>(T call)
        where T : IRouteFacts
    {
        if (call.IsForwarded || call.AwaitsIndexes())
            return Destination.Leader;
        if (!NeedsLeadersLog(call))
            return DestinationOfRead(call);
        if (!call.RefusesWrites)
            return Destination.Leader;
        // A node that cannot log could not apply the leader's writes. So a script runs here, and its writes are
        // refused. Its reads still keep their level.
        if (LevelsNow(call).Read == ConsistencyLevel.Leader && !call.IsCaughtUp)
            return Destination.AfterBarrier;
        return Destination.Here;
    }

    private static Destination DestinationOfRead<T>(T call)
        where T : IRouteFacts
    {
        if (call.MaySeePart())
            return Destination.Leader;
        return call.IsCaughtUp ? Destination.Here : Destination.AfterBarrier;
    }

    private static bool NeedsLeadersLog<T>(T call)
        where T : IRouteFacts
    {
        if (call.Kind.MayWrite())
            return true;
        // Only the leader deletes an expired key.
        return call.IsCaughtUp && call.FindsExpiredKey();
    }

    private static bool NeedsLeaderAtLevelOne<T>(T call)
        where T : IRouteFacts
    {
        // Only a replica knows the types of its keys, and the state of its indexes.
        if (call.IsOwnGroup)
            return DeletesOrderedType(call) || call.AwaitsIndexes();
        // A replica of the other group has found one of those, and has handed a command of this batch back.
        if (call is not { WasHandedBack: true, SkipsLeader: false })
            return false;
        return call.Spec.Has(CommandFlags.ReadOnly | CommandFlags.Write);
    }

    // An operator's command, such as an import, is meant for the node that gets it.
    private static ConsistencyLevels LevelsNow<T>(T call)
        where T : IRouteFacts =>
        call.SkipsLeader || call.Spec.Has(CommandFlags.Admin) ? call.Promised : call.Preferred;

    private static bool IsOrderedDelete<T>(T call)
        where T : IRouteFacts => call.Spec.IsDelete && call.Promised.OfOrderedWrites == ConsistencyLevel.Leader;

    private static bool DeletesOrderedType<T>(T call)
        where T : IRouteFacts => IsOrderedDelete(call) && call.FindsOrderedType();
}

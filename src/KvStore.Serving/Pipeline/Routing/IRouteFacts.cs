using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline.Routing;

/// <summary>All that the <see cref="Route"/> of a call in one group depends on. The methods cost more.</summary>
internal interface IRouteFacts
{
    CommandSpec Spec { get; }

    CallKind Kind { get; }

    /// <summary>The levels that the connection was promised.</summary>
    ConsistencyLevels Promised { get; }

    /// <inheritdoc cref="ConsistencyLevels.Preferred"/>
    ConsistencyLevels Preferred { get; }

    /// <summary>False if the call is for another group than this node's.</summary>
    bool IsOwnGroup { get; }

    /// <summary>True while this node does not wait for the group's leader, because that does not answer.</summary>
    bool SkipsLeader { get; }

    bool IsLeading { get; }

    bool UsesTerms { get; }

    bool IsLoading { get; }

    /// <summary>True while this node cannot write its log.</summary>
    bool RefusesWrites { get; }

    /// <summary>True if another node has sent the call. It is handed back, and never sent on.</summary>
    bool IsForwarded { get; }

    /// <summary>True if it is a part of the round of consensus that this node is drafting.</summary>
    bool IsInRound { get; }

    /// <inheritdoc cref="BatchState.IsCaughtUp"/>
    bool IsCaughtUp { get; }

    /// <inheritdoc cref="BatchState.WasHandedBack"/>
    bool WasHandedBack { get; }

    /// <summary>Whether it needs another group, several groups, or a node that it names.</summary>
    bool NeedsOtherNodes();

    /// <summary>Whether it would have to wait, which a draft cannot.</summary>
    bool MustLeaveRound();

    /// <summary>Whether it is a query that would wait here for indexes which the leader may have.</summary>
    bool AwaitsIndexes();

    /// <summary>Whether the group has a leader that needs other nodes to commit.</summary>
    bool CommitsWithOthers();

    /// <summary>Whether it would begin to read on a follower that has only a part of a write.</summary>
    bool MaySeePart();

    /// <summary>Whether one of its keys is a collection whose writes the leader orders.</summary>
    bool FindsOrderedType();

    /// <summary>Whether it reads a key that has expired here. Only the leader knows if that was renewed.</summary>
    bool FindsExpiredKey();

    /// <summary>Whether this follower can answer it linearizably.</summary>
    bool MayUseReadIndex();
}

using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Pipeline.Slices;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline.Routing;

/// <summary>Reads the facts that <see cref="Route"/> asks for from this node. Used on the store's turn.</summary>
internal sealed partial class RouteFinder(
    CommandViews views,
    Placement placement,
    FollowerReads followerReads,
    RemovalQueue removals,
    WaitQueues waiters,
    BatchBudget budget,
    Func<bool> isRebuildingIndexes)
{
    private readonly Replica _replica = views.Replica;
    private byte[] _name = [];

    /// <summary>The groups whose leader this node does not wait for. Their barriers decide that.</summary>
    public HashSet<string> Skipped { get; } = new(StringComparer.Ordinal);

    /// <summary>Those of them in which commands that need the leader run at level one too.</summary>
    public HashSet<string> Leaderless { get; } = new(StringComparer.Ordinal);

    public bool Skips(string group) => Skipped.Count > 0 && Skipped.Contains(group);

    /// <summary>The levels of a connection's commands in a group now.</summary>
    public ConsistencyLevels LevelsIn(string group, ClientSession session) =>
        Skips(group) ? PromisedIn(group, session) : session.PreferredLevels;

    /// <summary>The route of the current command. Without its batch, a read above level leader takes a round.</summary>
    public Route Find(Checks checks, CommandBatch? batch, ref readonly CommandContext context) => Route.Of(
        new Facts(this, _replica.Groups.Name, context.Spec, context.Arguments, context.Session, checks, batch));

    /// <inheritdoc cref="Route.LevelOf"/>
    public ConsistencyLevel LevelIn(
        string group, CommandSpec spec, RequestArguments arguments, ClientSession session) =>
        Route.LevelOf(new Facts(this, group, spec, arguments, session));

    /// <summary>Whether a forwarded command must return to its caller, wherever its keys are.</summary>
    public bool MustHandBack(CommandSpec spec, ClientSession session, IRemoteSession remote)
    {
        var hasHadItsShare = remote.IsFull || budget.IsSpent;
        if (hasHadItsShare && !session.Command.IsResumed)
            return true;
        return spec.MayWrite && !MayWriteFor(remote);
    }

    private ConsistencyLevels PromisedIn(string group, ClientSession session) =>
        Skips(group) && Leaderless.Contains(group) ? session.Levels.WithoutLeader : session.Levels;

    private bool MayWriteFor(IRemoteSession remote)
    {
        if (!remote.HasLease)
            return false;
        if (remote.IsLocal || remote.IsInRounds)
            return true;
        // The caller then finds a node with a better disk, or the next leader.
        var willHandOver = views.Server.WriteRefusal is not null && _replica.Leadership.CanHandOver;
        return !willHandOver && !_replica.Disks.IsAvoided;
    }

    private bool NeedsOtherNodes(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        if (_replica.Groups.IsActive && !placement.RunsHere(spec, arguments, session))
            return true;
        if (session.Remote is { } remote)
            return MustHandBack(spec, session, remote);
        return placement.NeedsOthers(spec, arguments, session);
    }

    private bool MustLeaveRound(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        if (_replica.Quorum.Sequencer.IsFull || removals.Locking(spec, arguments, session) is not null)
            return true;
        // The first command of a request has waited for offers before the round.
        return session.Remote!.IsPastFirstCommand && waiters.OfferBefore(spec, arguments, session.Database) is not null;
    }

    private bool AwaitsIndexes(CommandSpec spec)
    {
        if (!spec.Has(CommandFlags.Query))
            return false;
        return isRebuildingIndexes() && _replica.Leadership.Followed is not null;
    }

    // Without a leader, a call waits or falls back as other writes do.
    private bool CommitsWithOthers(string group) =>
        group != _replica.Groups.Name || _replica.Leadership.CommitsWithOthers;

    private bool FindsOrderedType(CommandSpec spec, RequestArguments arguments, int database)
    {
        foreach (var i in spec.KeysIn(arguments))
        {
            var type = views.Databases[database].TypeOf(arguments[i]);
            if (type != KeyType.Hash && type.IsCollection())
                return true;
        }
        return false;
    }

    private bool FindsExpiredKey(CommandSpec spec, RequestArguments arguments, int database)
    {
        // XREAD stays here, where it can wait.
        if (!spec.Has(CommandFlags.ReadOnly) || spec.Has(CommandFlags.Blocking))
            return false;
        // The command itself decides whether it uses its keys.
        var (data, hasExpired) = (_replica.Data, false);
        (var ignored, data.IgnoresUses) = (data.IgnoresUses, true);
        foreach (var i in spec.KeysIn(arguments))
        {
            hasExpired = data.Live.HasExpired(new StorageKey(database, arguments[i]).In(ref _name));
            if (hasExpired)
                break;
        }
        data.IgnoresUses = ignored;
        return hasExpired;
    }

    private IServerInfo Server => views.Server;

    private FollowerReads Reads => followerReads;

    // A struct, so that the JIT inlines it into the rules.
    private readonly struct Facts(
        RouteFinder node, string group, CommandSpec spec, RequestArguments arguments, ClientSession session,
        Checks checks = Checks.None, CommandBatch? batch = null) : IRouteFacts
    {
        public CommandSpec Spec => spec;

        public CallKind Kind => spec.KindOf(arguments, session);

        public ConsistencyLevels Promised => node.PromisedIn(group, session);

        public ConsistencyLevels Preferred => session.PreferredLevels;

        public bool IsOwnGroup => group == node._replica.Groups.Name;

        public bool SkipsLeader => node.Skips(group);

        public bool IsLeading => node._replica.Leadership.IsLeading;

        public bool UsesTerms => node._replica.Leadership.UsesTerms;

        public bool IsLoading => node.Server.Loading;

        public bool RefusesWrites => node.Server.WriteRefusal is not null;

        public bool IsForwarded => session.Remote is not null;

        public bool IsInRound => checks.Has(Checks.Round);

        public bool IsCaughtUp => session.Batch.IsCaughtUp;

        public bool WasHandedBack => session.Batch.WasHandedBack;

        public bool NeedsOtherNodes() => checks.Has(Checks.Routing) && node.NeedsOtherNodes(spec, arguments, session);

        public bool MustLeaveRound() => node.MustLeaveRound(spec, arguments, session);

        public bool AwaitsIndexes() => node.AwaitsIndexes(spec);

        public bool CommitsWithOthers() => node.CommitsWithOthers(group);

        public bool MaySeePart() => session.Continuation is null && node._replica.Leadership.HasPartOfWrite;

        public bool FindsOrderedType() => node.FindsOrderedType(spec, arguments, session.Database);

        public bool FindsExpiredKey() => node.FindsExpiredKey(spec, arguments, session.Database);

        public bool MayUseReadIndex() => batch is not null && node.Reads.MayAnswer(spec, arguments, session, batch);
    }
}

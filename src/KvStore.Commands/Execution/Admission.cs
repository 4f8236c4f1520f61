using System.Runtime.CompilerServices;
using KvStore.Commands.Execution.Blocking;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Statistics;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Sharding;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>
/// Decides whether a command runs, is refused, waits or is forwarded, whether a connection sent it, EXEC runs it or a
/// script calls it. The order of the checks and their errors are those of Redis. Used on the store's turn.
/// </summary>
internal sealed partial class Admission(
    CommandViews views,
    Func<RequestLimits> limits,
    Func<bool> isRebuildingIndexes,
    ClientPause pause,
    RemovalQueue removals,
    WaitQueues waiters,
    Placement placement,
    CommandCounters counters,
    RunningTransaction running,
    BatchBudget budget)
{
    private readonly Groups _groups = views.Replica.Groups;
    private readonly Sequencer _sequencer = views.Replica.Quorum.Sequencer;
    private readonly EvictionWaits _eviction = new(views.Replica.Data.Writes);

    /// <summary>Reads the node's state for a run of a batch.</summary>
    /// <param name="hasStarted">True for a command that has already started: a stopping node lets it finish.</param>
    public NodeState ReadState(bool hasStarted) => new(
        views.Server.Stopping && !hasStarted ? Errors.Stopping : views.Server.Loading ? Errors.Loading : null,
        views.Server.WriteRefusal);

    /// <summary>Decides on a command that a connection has sent.</summary>
    public Verdict Decide(CommandSpec spec, ref CommandContext context, ref readonly NodeState state)
    {
        var session = context.Session;
        if (!spec.Accepts(context.Count))
            return Reject(Errors.WrongArity(spec), spec.Role);
        if (Denial(spec, context.Arguments, session, CommandOrigin.Connection) is { } denial)
            return Reject(denial, spec.Role == TransactionRole.Executes ? spec.Role : TransactionRole.Queued);
        if (state.Closed is not null && MustWaitForUsers(spec, context.Count, session))
            return Verdict.Refuse(Errors.Loading);
        if (session.IsListener && RefusalForListener(spec, in context) is { } barred)
            return Reject(barred, TransactionRole.Queued);
        if (session.Transaction is { } transaction && spec.Role == TransactionRole.Queued)
            return DecideOnQueueing(spec, context.Arguments, session, transaction, in state);
        // This node's memory and disk do not matter to a command that another group runs.
        var isRouted = (_groups.IsActive || session.Remote is not null || spec.Has(CommandFlags.Routed))
            && IsRouted(spec, context.Arguments, session);
        if ((isRouted ? state.ClosedTo(spec) : RefusalByNode(spec, in state)) is { } refusal)
            return Verdict.Refuse(refusal);
        if (pause.Holds(spec, session))
        {
            pause.Hold(ref context);
            return Verdict.Wait;
        }
        if (isRouted)
            return new Verdict(VerdictKind.ToGroups);
        if ((_eviction.IsActive || session.Waiting is not null) && _eviction.Decide(spec, ref context) is { } held)
            return held;
        if (spec.MayUseSeveralKeys && !_groups.IsRouting)
            placement.Crossings.OnCommand(spec, context.Arguments, session);
        var level = LevelOf(spec, context.Arguments, session);
        if (CommandLevels.RefusalOf(spec, context.Arguments, session.Levels) is { } unsupported)
            return Verdict.Refuse(unsupported, spec.Role);
        if (session.Remote is { IsInRounds: true })
            return DecideInRound(spec, in context, level);
        if (removals.Count > 0 && level <= ConsistencyLevel.Leader && WaitsForRemoval(spec, ref context))
            return Verdict.Wait;
        if (waiters.HasOffers && level <= ConsistencyLevel.Leader && WaitsForOffer(spec, ref context))
            return Verdict.Wait;
        if (level == ConsistencyLevel.One)
            return Verdict.Run;
        return level > ConsistencyLevel.Leader ? new Verdict(VerdictKind.ToRound)
            : !views.Replica.Leadership.IsLeading ? new Verdict(VerdictKind.ToLeader)
            : WaitsForRound(spec, ref context) ? Verdict.Wait
            : Verdict.Run;
    }

    /// <summary>The level of a command on this node's data: that of a delete depends on what it finds.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ConsistencyLevel LevelOf(CommandSpec spec, RequestArguments arguments, ClientSession session) =>
        (spec.IsDelete && DeletesOnLeader(spec, arguments, session, isOptional: !session.DeletesHere))
        || (QueriesOnLeader(spec) && CommandLevels.Of(spec, arguments, session) == ConsistencyLevel.One)
            ? ConsistencyLevel.Leader
            : CommandLevels.Of(spec, arguments, session);

    /// <summary>Whether a command is a query that would wait here for indexes which the leader may have.</summary>
    public bool QueriesOnLeader(CommandSpec spec) =>
        spec.Has(CommandFlags.Query) && isRebuildingIndexes() && _leadership.Followed is not null;

    /// <summary>Whether a command can run on this node's data when there is no leader.</summary>
    public bool MayRunWithoutLeader(CommandSpec spec, RequestArguments arguments, ClientSession session) =>
        CommandLevels.Of(spec, arguments, session) == ConsistencyLevel.One
        && !(spec.IsDelete && DeletesOnLeader(spec, arguments, session, isOptional: false));

    /// <summary>Whether a later command of a pipeline passes the checks that only its client's node makes.</summary>
    public bool MaySendAhead(CommandSpec spec, RequestArguments arguments, ClientSession session) =>
        spec.Accepts(arguments.Count)
        && !pause.Holds(spec, session)
        && (session.User.MayDoAll || views.Users.FindRefusal(spec, arguments, session.User) is null);

    /// <summary>The keys of a command, or a script's KEYS.</summary>
    public static CommandKeys DeclaredKeys(CommandSpec spec, RequestArguments arguments) => spec.IsScript
        ? new CommandKeys(KeyPositions.NoKey, KeyPositions.Counted(arguments, index: 2), arguments.Count)
        : spec.KeysIn(arguments);

    /// <summary>The removal that locks a key of a command, or one of a script's KEYS; null if none.</summary>
    public Removal? RemovalLocking(CommandSpec spec, RequestArguments arguments)
    {
        foreach (var i in DeclaredKeys(spec, arguments))
        {
            if (removals.Find(arguments[i]) is { } removal)
                return removal;
        }
        return null;
    }

    /// <summary>Why EXEC must discard a whole transaction; null if it may run. May evict a watched key.</summary>
    public string? RefusalOfTransaction(Transaction transaction)
    {
        var state = ReadState(hasStarted: true);
        foreach (ref readonly var command in transaction.Commands)
        {
            if (RefusalByNode((CommandSpec)command.Command, in state) is { } refusal)
                return refusal;
        }
        return null;
    }

    /// <summary>Why EXEC must skip one command of its transaction; null if it may run.</summary>
    public string? RefusalInTransaction(CommandSpec spec, RequestArguments arguments, ClientSession session) =>
        Denial(spec, arguments, session, CommandOrigin.Transaction)
        ?? Exceeding(CommandLevels.RefusalOf(spec, arguments, session.Levels));

    /// <summary>Why a blocking command whose key is ready may no longer run; null if it may.</summary>
    public string? RefusalOfWaiter(CommandSpec spec, RequestArguments arguments, ClientSession session) =>
        Denial(spec, arguments, session, CommandOrigin.Connection) ?? (spec.Writes ? views.Server.WriteRefusal : null);

    /// <summary>Why a script may not call a command; null if it may.</summary>
    public string? RefusalInScript(CommandSpec? spec, RequestArguments arguments, ScriptScope script)
    {
        if (spec is null)
            return "ERR Unknown Redis command called from script";
        if (!spec.Accepts(arguments.Count))
            return "ERR Wrong number of args calling Redis command from script";
        if (spec.Has(CommandFlags.NoScript))
            return "ERR This Redis command is not allowed from script";
        // A script that has written is not stopped halfway by the node's state.
        var state = ReadState(hasStarted: true);
        return Denial(spec, arguments, script.Session, CommandOrigin.Script)
            ?? script.RefusalAsReadOnly(spec)
            ?? Exceeding(placement.RefusalInScript(spec, arguments, script)
                ?? RefusalBySize(spec, arguments)
                ?? (script.HasWritten || script.AllowsOom ? null : RefusalByNode(spec, in state))
                ?? CommandLevels.RefusalOf(spec, arguments, script.Session.Levels));
    }

    /// <summary>Why this node cannot run a command now; null if it can. Evicts keys if it needs memory.</summary>
    public string? RefusalByNode(CommandSpec spec, ref readonly NodeState state)
    {
        if (state.Closed is not null && !spec.IsAnsweredWhileLoading)
            return state.Closed;
        if (state.WriteRefusal is not null && spec.Writes)
            return state.WriteRefusal;
        if (!spec.NeedsRoom || _eviction.IsActive || views.Databases[0].MakeRoom())
            return null;
        counters.Rejected++;
        return Errors.OutOfMemory;
    }

    private bool IsRouted(CommandSpec spec, RequestArguments arguments, ClientSession session) =>
        (_groups.IsActive && !placement.RunsHere(spec, arguments, session))
        || (session.Remote is { } remote
            ? IsHandedBack(spec, session, remote)
            : placement.NeedsOthers(spec, arguments, session));

    // The caller of a write that is handed back finds a node with a better disk.
    private bool MayWrite(IRemoteSession remote) =>
        remote.HasLease && (!views.Replica.Disks.IsAvoided || remote.IsLocal || remote.IsInRounds);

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
            || context.Session.Waiting is not (null or RoundWait or KeyLockWait or OfferWait))
            return false;
        var waits = isRecovering || spec.ExecutesOthers || !spec.HasKeys;
        foreach (var i in spec.KeysIn(context.Arguments))
            waits |= _sequencer.IsWriting(new StorageKey(context.Session.Database, context[i]).ToArray());
        if (waits)
            context.Suspend(new RoundWait(_sequencer, isRecovering ? null : _sequencer.Undecided));
        return waits;
    }

    private Verdict DecideOnQueueing(
        CommandSpec spec, RequestArguments arguments, ClientSession session, Transaction transaction,
        ref readonly NodeState state)
    {
        var isRouted = _groups.IsRouting && !placement.RunsHere(spec, arguments, session);
        var bytes = transaction.Bytes + spec.MaxWrittenBytes(arguments);
        var refusal = spec.Has(CommandFlags.NoMulti) ? Errors.NotInTransaction
            : (isRouted ? state.ClosedTo(spec) : RefusalByNode(spec, in state)) is { } closed ? closed
            : transaction.Count >= RequestLimits.MaxCommandsPerTransaction ? RequestError.TooManyCommands.Message
            : bytes > limits().MaxTransactionBytes ? RequestError.TransactionTooLong(bytes, limits()).Message
            : null;
        return refusal is null ? new Verdict(VerdictKind.Queue) : Verdict.Refuse(refusal);
    }

    // A key that is absent here stays local, or every cache invalidation that misses would need the leader. The client
    // cannot have seen such a key through this node, so the DEL counts as coming before its creation. The types that
    // the leader orders always need it. For the others it is optional, and makes the reply exact.
    private bool DeletesOnLeader(CommandSpec spec, RequestArguments arguments, ClientSession session, bool isOptional)
    {
        var leadership = views.Replica.Leadership;
        if (session.Levels.OfOrderedWrites != ConsistencyLevel.Leader || leadership.IsLeading)
            return false;
        foreach (var i in spec.KeysIn(arguments))
        {
            var type = views.Databases[session.Database].TypeOf(arguments[i]);
            if (type is KeyType.String or KeyType.Hash
                ? isOptional && leadership.Followed is not null
                : type.IsCollection())
                return true;
        }
        return false;
    }

    // Until the stored users are loaded, a default user that has a password still looks open.
    private bool MustWaitForUsers(CommandSpec spec, int argumentCount, ClientSession session)
    {
        if (!spec.Has(CommandFlags.Admin) || !views.Server.Loading || views.Users.IsConfigured(session.User.Name))
            return false;
        return spec.Name switch
        {
            "shutdown" or "config|set" or "config|rewrite" or "acl|save" => true,
            // Tools need these to report that the node is loading. They show no keys.
            "kvcluster|show" or "kvcluster|status" or "kvcluster|members" or "kvdata|nodes" => false,
            "kvshards|status" => false,
            "kvdata|digest" when argumentCount == 2 => false,
            // Once the disk is read, the node may load until an operator joins it to a cluster or removes a member.
            _ => views.Replica.Definitions.IsRestoring || _groups.AwaitsUsers,
        };
    }

    private string? Exceeding(string? refusal)
    {
        if (refusal is not null)
            running.Exceed(refusal);
        return refusal;
    }

    private Verdict Reject(string error, TransactionRole role)
    {
        counters.Rejected++;
        return Verdict.Refuse(error, role);
    }

    private string? Denial(CommandSpec spec, RequestArguments arguments, ClientSession session, CommandOrigin origin) =>
        (session.User.MayDoAll ? null : views.Users.RefusalOf(spec, arguments, session, origin))
        ?? (spec.SinceProtocol == 0 || spec.IsNeverForwarded ? null : RefusalByProtocol(spec));

    private string? RefusalByProtocol(CommandSpec spec) => spec.SinceProtocol <= views.Replica.Upgrades.Active
        ? null
        : $"ERR '{spec.Name}' needs protocol {spec.SinceProtocol}, but the cluster uses "
            + $"{views.Replica.Upgrades.Active}; upgrade all nodes, and lift protocol-limit";

    // The parser has already checked this for commands that a connection sends.
    private string? RefusalBySize(CommandSpec spec, RequestArguments arguments)
    {
        for (var i = 1; i < arguments.Count; i++)
        {
            if (RequestError.OfArgument(spec, i, arguments.Count, arguments[i].Length, limits()) is { } error)
                return error.Message;
        }
        return null;
    }

    // RESP2 cannot tell pushed messages from replies, so a subscriber is limited to a few commands; RESP3 can.
    private static string? RefusalForListener(CommandSpec spec, ref readonly CommandContext context)
    {
        // Messages that arrived earlier precede the reply.
        context.Session.MovePushesTo(context.Reply);
        if (context.Session.IsMonitor && (spec.MayWrite || spec.Has(CommandFlags.ReadOnly)))
            return Errors.NotForMonitors;
        return !context.Session.IsSubscribed || context.Session.RespVersion == 3 || spec.Has(CommandFlags.Subscribed)
            ? null
            : Errors.OnlyForSubscribers(spec);
    }

    /// <summary>Waits for a round, or without one for the recovery of a new leader.</summary>
    private sealed record RoundWait(Sequencer Sequencer, Round? Round) : ISuspension
    {
        public bool IsOver => Round is null ? !Sequencer.IsRecovering() : Sequencer.Undecided != Round;

        public bool IsBlocked => false;
    }
}

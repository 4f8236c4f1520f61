using System.Runtime.CompilerServices;
using KvStore.Commands.Execution.Blocking;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Statistics;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Leader;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Sharding;
using KvStore.Core.Replication.Tiering;
using KvStore.Core.Replication.Writes;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>
/// Answers three questions about a command: may it run, where, and what does it wait for? This file has the first,
/// also for the commands of transactions and scripts. The order of the refusals and their errors are those of Redis.
/// Used on the store's turn.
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
    BatchBudget budget,
    Fallback fallback,
    FollowerReads followerReads)
{
    private readonly Groups _groups = views.Replica.Groups;
    private readonly ClientWrites _writes = views.Replica.Data.Writes;
    private readonly Leadership _leadership = views.Replica.Leadership;
    private readonly Sequencer _sequencer = views.Replica.Quorum.Sequencer;
    private readonly ColdTier _tier = views.Replica.Cold;
    private readonly EvictionWaits _eviction = new(views.Replica.Data.Writes);

    public CaughtUpReads Reads { get; } = new(views.Replica);

    private bool AwaitsRound => _sequencer.IsRecovering() || _sequencer.Undecided is not null;

    /// <summary>Reads the node's state for a run of a batch.</summary>
    /// <param name="hasStarted">True for a command that has already started: a stopping node lets it finish.</param>
    public NodeState ReadState(bool hasStarted) => new(
        views.Server.Stopping && !hasStarted ? Errors.Stopping : views.Server.Loading ? Errors.Loading : null,
        views.Server.WriteRefusal);

    /// <summary>Whether a batch's commands run here, whatever they are. It saves finding the level of each.</summary>
    public bool IsAtLeader(ClientSession session) =>
        session.PreferredLevels is
        { Read: ConsistencyLevel.Leader, Write: ConsistencyLevel.Leader, Conditional: <= ConsistencyLevel.Leader }
        && _leadership.IsLeading && !AwaitsRound;

    /// <summary>Finds the checks that apply to a command that a connection has sent. Every command pays this.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public Checks ChecksFor(CommandSpec spec, ref readonly CommandContext context, ref readonly NodeState state)
    {
        var (session, checks) = (context.Session, spec.Checks);
        if (!spec.Accepts(context.Count))
            return Checks.Arity;
        // A new command has this check only for its protocol.
        if (checks.Has(Checks.Permission) && spec.SinceProtocol <= views.Replica.Upgrades.Active)
            checks &= ~Checks.Permission;
        if (!session.User.MayDoAll || IsTooEarlyFor(session))
            checks |= Checks.Permission;
        if (session.IsListener)
            checks |= Checks.Listener;
        if (session.Transaction is not null)
            checks |= Checks.Transaction;
        if (_groups.IsActive || (session.Remote is { } remote && IsHandedBack(spec, session, remote)))
            checks |= Checks.Routing;
        // The node's check makes room, which may begin an eviction.
        if (!state.TakesAll || (spec.NeedsRoom && !_writes.HasRoom))
            checks |= Checks.Node | Checks.Eviction;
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
        if (_tier.IsInUse && ColdKeys.MayNeed(spec, context.Arguments, session))
            checks |= Checks.Cold;
        if (checks != Checks.None)
            return checks | Checks.Place;
        session.HasUsedLeader |= state.IsAtLeader;
        return state.IsAtLeader
            || RunsAtOnce(CommandLevels.Of(spec, context.Arguments, session.PreferredLevels), spec, in context)
                ? Checks.None
                : Checks.Place;
    }

    /// <summary>Makes those checks.</summary>
    public Verdict Decide(
        CommandSpec spec, Checks checks, CommandBatch batch, ref CommandContext context, ref readonly NodeState state)
    {
        if (Judge(spec, checks, in context, in state) is { } verdict)
            return verdict;
        var place = Locate(spec, checks, batch, in context);
        if (RefusalAt(place, spec, checks, in context, in state) is { } refusal)
            return refusal;
        if (Await(place, spec, checks, ref context) is { } wait)
            return wait;
        if (checks.Has(Checks.Cold) && place.Kind == VerdictKind.Run && ForColdValues(batch, ref context) is { } cold)
            return cold;
        Count(place, spec, checks, in context);
        return new(place.Kind);
    }

    /// <summary>Whether a later command of a pipeline passes the checks that only its client's node makes.</summary>
    public bool MaySendAhead(CommandSpec spec, RequestArguments arguments, ClientSession session) =>
        spec.Accepts(arguments.Count) && !IsTooEarlyFor(session)
        && !pause.Holds(spec, arguments, session)
        && !(_groups.IsActive && placement.Moves.Holds(spec, arguments, session))
        && (session.User.MayDoAll || views.Users.FindRefusal(spec, arguments, session.User, session.Database) is null);

    /// <summary>The removal that locks a key of a command, or one of a script's KEYS; null if none.</summary>
    public Removal? RemovalLocking(CommandSpec spec, RequestArguments arguments)
    {
        foreach (var i in spec.DeclaredKeysIn(arguments))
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

    /// <summary>Why a staged command, which no parser has seen, may not run; null if it may.</summary>
    public string? RefusalInStage(CommandSpec spec, RequestArguments arguments, ClientSession session) =>
        Denial(spec, arguments, session, CommandOrigin.Connection)
        ?? Exceeding(CommandLevels.RefusalOf(spec, arguments, session.Levels))
        ?? RefusalBySize(spec, arguments);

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
        if (state.WriteRefusal is not null && spec.Writes && !(spec.FlushesAll && views.Server.TakesFlush))
            return state.WriteRefusal;
        if (!spec.NeedsRoom || _eviction.IsActive || views.Databases[0].MakeRoom())
            return null;
        counters.Rejected++;
        return _writes.DiskRefusal ?? Errors.OutOfMemory;
    }

    // May it run anywhere? Null if so; otherwise it is refused, or queued in a transaction.
    private Verdict? Judge(
        CommandSpec spec, Checks checks, ref readonly CommandContext context, ref readonly NodeState state)
    {
        var session = context.Session;
        var role = spec.Role == TransactionRole.Executes ? spec.Role : TransactionRole.Queued;
        if (checks.Has(Checks.Arity))
            return Reject(Errors.WrongArity(spec), role);
        if (checks.Has(Checks.Permission)
            && Denial(spec, context.Arguments, session, CommandOrigin.Connection) is { } denial)
            return Reject(denial, role);
        if (checks.Has(Checks.Node) && state.Closed is not null && MustWaitForUsers(spec, context.Arguments, session))
            return Verdict.Refuse(Errors.Loading);
        if (checks.Has(Checks.Listener) && RefusalForListener(spec, in context) is { } barred)
            return Reject(barred, TransactionRole.Queued);
        return checks.Has(Checks.Transaction) && spec.Role == TransactionRole.Queued
            ? DecideOnQueueing(spec, context.Arguments, session, session.Transaction!, in state)
            : null;
    }

    // This node's memory and disk do not matter to a command that another group runs.
    private Verdict? RefusalAt(
        Place place, CommandSpec spec, Checks checks, ref readonly CommandContext context, ref readonly NodeState state)
    {
        if (checks.Has(Checks.Node)
            && (place.IsInGroup ? RefusalByNode(spec, in state) : state.ClosedTo(spec)) is { } refusal)
            return Verdict.Refuse(refusal);
        var mayBeLarge = !state.TakesAll || spec.Role == TransactionRole.Executes;
        if (mayBeLarge && RefusalByMemory(place, spec, in context) is { } tooLarge)
            return Reject(tooLarge, spec.Role);
        return place.IsInGroup && checks.Has(Checks.OwnLevel)
            && CommandLevels.RefusalOf(spec, context.Arguments, context.Session.Levels) is { } unsupported
                ? Verdict.Refuse(unsupported, spec.Role)
                : null;
    }

    private Verdict DecideOnQueueing(
        CommandSpec spec, RequestArguments arguments, ClientSession session, Transaction transaction,
        ref readonly NodeState state)
    {
        var isRouted = _groups.IsRouting && !placement.RunsHere(spec, arguments, session);
        var bytes = transaction.Bytes + spec.MaxWrittenBytes(arguments);
        var refusal = spec.Has(CommandFlags.NoMulti) ? Errors.NotInTransaction
            : (isRouted ? state.ClosedTo(spec) : RefusalByNode(spec, in state)) is { } closed ? closed
            : bytes > limits().MaxTransactionBytes ? RequestError.TransactionTooLong(bytes, limits()).Message
            : null;
        refusal ??= RefusalToQueue(bytes, isStoredHere: !isRouted && spec.NeedsRoom);
        // Permissions are checked when a command is queued, and again when it runs.
        if (spec.Has(CommandTraits.Selects) && AsciiInteger.TryParse(arguments[1], out var index)
            && index == (int)index)
            transaction.Database = (int)index;
        return refusal is null ? new Verdict(VerdictKind.Queue) : Verdict.Refuse(refusal);
    }

    // Until the stored users are loaded, a default user that has a password still looks open.
    private bool MustWaitForUsers(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        if (!spec.Has(CommandFlags.Admin) || !views.Server.Loading || views.Users.IsConfigured(session.User.Name))
            return false;
        if (spec.Has(CommandTraits.NeedsStoredUsers))
            return true;
        var definitions = views.Replica.Definitions;
        if (spec.Has(CommandTraits.ReportsLoading, arguments))
            return false;
        if (spec.Has(CommandTraits.EndsLoading) && definitions.IsConfirmed)
            return false;
        // Once the disk is read, the node may load until an operator joins it to a cluster or removes a member.
        return definitions.IsRestoring || _groups.AwaitsUsers;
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
        ?? (spec.SinceProtocol == 0 || spec.IsNeverForwarded ? null : RefusalByProtocol(spec, origin))
        ?? (IsTooEarlyFor(session) ? RefusalByDatabase(spec, session, origin) : null);

    // A remote session's own node has made this check, and may be the first to use the new protocol.
    private bool IsTooEarlyFor(ClientSession session) => session.Database >= StorageKey.FirstDatabases
        && session.Remote is null && views.Replica.Upgrades.Active < ProtocolVersion.OneRedis;

    private string? RefusalByDatabase(CommandSpec spec, ClientSession session, CommandOrigin origin) =>
        spec.Has(CommandTraits.IgnoresDatabase) ? null
        : origin == CommandOrigin.Connection && IsComing(ProtocolVersion.OneRedis) ? Errors.Loading
        : views.Databases.RefusalByProtocol(session.Database);

    private bool IsComing(byte protocol) => views.Server.Loading || protocol <= views.Replica.Upgrades.Target;

    // Clients retry after LOADING, which is safe only if no part of a script or transaction has run.
    private string? RefusalByProtocol(CommandSpec spec, CommandOrigin origin) =>
        spec.SinceProtocol <= views.Replica.Upgrades.Active ? null
        : origin == CommandOrigin.Connection && spec.HasKeys && IsComing(spec.SinceProtocol) ? Errors.Loading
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
}

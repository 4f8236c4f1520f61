using KvStore.Commands.Execution;
using KvStore.Core.Replication.Consistency;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline.Routing;
using KvStore.Serving.Pipeline.Slices;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Serving.Pipeline;

/// <summary>
/// The answer to "may this call run?". A call is checked for its arity, its user, its connection's mode, this node's
/// state and its level. That order and the errors are those of Redis. This file has one entrance for each origin of a
/// call: a connection, a transaction, a script, a stage or a blocked client. Used on the store's turn.
/// </summary>
internal sealed partial class Authorization(
    CommandViews views,
    Func<RequestLimits> limits,
    Placement placement,
    RemovalQueue removals,
    EvictionWaits eviction,
    ReplicaMinimum minimum,
    CommandCounters counters,
    RunningTransaction running)
{
    /// <summary>Refuses a connection's command or queues it in a transaction; null if it may run somewhere.</summary>
    public Verdict? Judge(Checks checks, ref readonly CommandContext context, ref readonly NodeState state)
    {
        var (spec, session) = (context.Spec, context.Session);
        var role = spec.Role == TransactionRole.Executes ? spec.Role : TransactionRole.Queued;
        if (checks.Has(Checks.Arity))
            return Reject(Errors.WrongArity(spec), role);
        if (checks.Has(Checks.Permission)
            && Denial(spec, context.Arguments, session, CommandOrigin.Connection) is { } denial)
            return Reject(denial, role);
        if (state.Closed is not null && MustWaitForUsers(spec, context.Arguments, session))
            return Verdict.Refuse(state.Closed is Errors.Stopping ? Errors.Loading : state.Closed);
        if (checks.Has(Checks.Listener) && RefusalForListener(in context) is { } barred)
            return Reject(barred, TransactionRole.Queued);
        if (checks.Has(Checks.Transaction) && spec.Role == TransactionRole.Queued)
            return Queue(spec, context.Arguments, session, in state);
        return null;
    }

    /// <summary>Refuses a connection's command if this node cannot do its part of the route; otherwise null.</summary>
    public Verdict? JudgeRoute(
        Route route, Checks checks, ref readonly CommandContext context, ref readonly NodeState state)
    {
        var spec = context.Spec;
        if (spec.Has(CommandTraits.Resumes) && state.Closed is null && !context.Server.Loading
            && context.Bindings.Obstacle(context.Session) is { } obstacle)
            return Verdict.Refuse(Errors.NotResumable(obstacle));
        var needsOwnNode = route.IsInGroup || spec.Has(CommandTraits.Resumes);
        if (checks.Has(Checks.Node) && RefusalByNode(spec, needsOwnNode, in state) is { } refusal)
            return Verdict.Refuse(refusal);
        if (checks.Has(Checks.Replicas) && route.RunsHere && LacksReplicas(spec, context.Session))
            return Verdict.Refuse(ReplicaMinimum.Refusal, spec.Role);
        var mayBeLarge = !state.TakesAll || spec.Role == TransactionRole.Executes;
        if (mayBeLarge && RefusalByMemory(route, in context) is { } tooLarge)
            return Reject(tooLarge, spec.Role);
        if (route.IsInGroup && RefusalByLevel(spec, context.Arguments, context.Session) is { } unsupported)
            return Verdict.Refuse(unsupported, spec.Role);
        return null;
    }

    /// <summary>Why EXEC must discard a whole transaction; null if it may run. May evict a watched key.</summary>
    public string? RefusalOfTransaction(Transaction transaction)
    {
        var state = ReadState(hasStarted: true);
        foreach (ref readonly var command in transaction.Commands)
        {
            if (RefusalByNode((CommandSpec)command.Command, isInGroup: true, in state) is { } refusal)
                return refusal;
        }
        return null;
    }

    /// <summary>Why EXEC must skip one command of its transaction; null if it may run.</summary>
    public string? RefusalInTransaction(CommandSpec spec, RequestArguments arguments, ClientSession session) =>
        Denial(spec, arguments, session, CommandOrigin.Transaction)
        ?? RollingBack(RefusalByLevel(spec, arguments, session));

    /// <summary>Why a staged command, which no parser has seen, may not run; null if it may.</summary>
    public string? RefusalInStage(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        if (Denial(spec, arguments, session, CommandOrigin.Connection) is { } denial)
            return denial;
        if (RefusalByLevel(spec, arguments, session) is { } unsupported)
            return RollingBack(unsupported);
        return RefusalBySize(spec, arguments);
    }

    /// <summary>Why a blocking command whose key is ready may no longer run; null if it may.</summary>
    public string? RefusalOfWaiter(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        if (Denial(spec, arguments, session, CommandOrigin.Connection) is { } denial)
            return denial;
        return spec.Writes ? RefusalOfWrite() : null;
    }

    /// <summary>Why a script may not call a command; null if it may.</summary>
    public string? RefusalInScript(CommandSpec? spec, RequestArguments arguments, ScriptScope script)
    {
        if (spec is null)
            return "ERR Unknown Redis command called from script";
        if (!spec.Accepts(arguments.Count))
            return "ERR Wrong number of args calling Redis command from script";
        if (spec.Has(CommandFlags.NoScript))
            return "ERR This Redis command is not allowed from script";
        if (Denial(spec, arguments, script.Session, CommandOrigin.Script) is { } denial)
            return denial;
        if (script.RefusalAsReadOnly(spec) is { } readOnly)
            return readOnly;
        return RollingBack(LimitOfScript(spec, arguments, script));
    }

    private static string? RefusalByLevel(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        if (!spec.Has(CommandFlags.OnlyLinearizable))
            return null;
        var isTooWeak = session.Levels.Of(spec.KindOf(arguments)) <= ConsistencyLevel.Leader;
        return isTooWeak ? Errors.OnlyLinearizable(spec) : null;
    }

    // RESP2 cannot tell pushed messages from replies, so a subscriber is limited to a few commands; RESP3 can.
    private static string? RefusalForListener(ref readonly CommandContext context)
    {
        var (spec, session) = (context.Spec, context.Session);
        // Messages that arrived earlier precede the reply.
        session.MovePushesTo(context.Reply);
        var usesData = spec.MayWrite || spec.Has(CommandFlags.ReadOnly);
        if (session.IsMonitor && usesData)
            return Errors.NotForMonitors;
        if (spec.Has(CommandFlags.Subscribed))
            return null;
        if (session is { IsSubscribed: true, RespVersion: not 3 })
            return Errors.OnlyForSubscribers(spec);
        return null;
    }

    private string? LimitOfScript(CommandSpec spec, RequestArguments arguments, ScriptScope script)
    {
        if (placement.RefusalInScript(spec, arguments, script) is { } misplaced)
            return misplaced;
        // It has waited only for the keys that it declares, and for its first database.
        if (removals.Locking(spec, arguments, script.Session) is not null)
            return Errors.BeingRemoved;
        if (RefusalBySize(spec, arguments) is { } tooLong)
            return tooLong;
        // A script that has written is not stopped halfway by the node's state.
        var heedsNode = script is { HasWritten: false, AllowsOom: false };
        var state = ReadState(hasStarted: true);
        if (heedsNode && RefusalByNode(spec, isInGroup: true, in state) is { } byNode)
            return byNode;
        var isFirstWrite = spec.Writes && !script.HasWritten;
        if (isFirstWrite && minimum.IsMissed)
            return ReplicaMinimum.Refusal;
        return RefusalByLevel(spec, arguments, script.Session);
    }

    private Verdict Queue(
        CommandSpec spec, RequestArguments arguments, ClientSession session, ref readonly NodeState state)
    {
        var refusal = RefusalToQueue(spec, arguments, session, in state);
        // Permissions are checked when a command is queued, and again when it runs.
        if (spec.Has(CommandTraits.Selects))
            SelectInQueue(session.Transaction!, arguments[1]);
        return refusal is null ? new Verdict(VerdictKind.Queue) : Verdict.Refuse(refusal);
    }

    private static void SelectInQueue(Transaction transaction, ReadOnlySpan<byte> database)
    {
        if (AsciiInteger.TryParse(database, out var index) && index == (int)index)
            transaction.Database = (int)index;
    }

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

    // Redis has no such refusal, so no client expects its transaction or script to go on after it.
    private string? RollingBack(string? refusal)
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
}

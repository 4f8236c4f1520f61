using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Writes;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline.Routing;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline;

/// <content>Whether this node serves, can log, and has the memory and the peers for a call.</content>
internal sealed partial class Authorization
{
    private readonly ClientWrites _writes = views.Replica.Data.Writes;

    /// <summary>Reads the node's state for a run of a batch.</summary>
    /// <param name="hasStarted">True for a command that has already started: a stopping node lets it finish.</param>
    /// <param name="session">The batch's connection, which a stopping node may serve until it closes it.</param>
    public NodeState ReadState(bool hasStarted, ClientSession? session = null)
    {
        var server = views.Server;
        if (server.Stopping && !hasStarted && !IsServedUntilClosed(session))
            return new(Errors.Stopping, server.WriteRefusal);
        if (!server.Loading)
            return new(null, server.WriteRefusal);
        if (_replica.Status.Shortage is not null)
            return new(Errors.LoadStopped, server.WriteRefusal);
        var isWaiting = _replica.Administration.AwaitedMajority is not null;
        return new(isWaiting ? Errors.AwaitsNodes : Errors.Loading, server.WriteRefusal);
    }

    /// <summary>Why this node runs no write now, whatever its size; null if it may.</summary>
    public string? RefusalOfWrite()
    {
        if (views.Server.WriteRefusal is { } refusal)
            return refusal;
        return minimum.IsMissed ? ReplicaMinimum.Refusal : null;
    }

    private bool IsServedUntilClosed(ClientSession? session)
    {
        if (session is not { Remote: null } || !views.Server.Closing)
            return false;
        return StopNotices.For(session, views.Server.IsClusterMode) == StopNotice.Close;
    }

    private bool LacksReplicas(CommandSpec spec, ClientSession session) => minimum.IsMissed && Writes(spec, session);

    // A follower leaves the decision to its leader, which may have the peers that it lacks.
    private bool LacksReplicasToQueue(CommandSpec spec, ClientSession session)
    {
        if (!spec.Writes || !minimum.IsMissed)
            return false;
        return _replica.Leadership.IsLeading || session.Levels.Of(CallKind.Anything) == ConsistencyLevel.One;
    }

    // A script counts only once it calls a write, or declares that it may.
    private static bool Writes(CommandSpec spec, ClientSession session)
    {
        if (spec.Role != TransactionRole.Executes || session.Transaction is not { } transaction)
            return spec.Writes;
        foreach (ref readonly var command in transaction.Commands)
        {
            if (((CommandSpec)command.Command).Writes)
                return true;
        }
        return false;
    }

    private static long SizeOf(RequestArguments arguments)
    {
        var bytes = 0L;
        for (var i = 0; i < arguments.Count; i++)
            bytes += arguments[i].Length;
        return bytes;
    }

    // Evicts keys if the command needs memory.
    private string? RefusalByNode(CommandSpec spec, bool isInGroup, ref readonly NodeState state)
    {
        if (state.ClosedTo(spec) is { } closed)
            return closed;
        // This node's memory and disk do not matter to a command that another group runs.
        if (!isInGroup)
            return null;
        if (state.WriteRefusal is not null && NeedsLog(spec))
            return state.WriteRefusal;
        // During an eviction the command waits, and is not refused.
        if (!spec.NeedsRoom || eviction.IsActive)
            return null;
        if (views.Databases[0].MakeRoom())
            return null;
        counters.Rejected++;
        return _writes.Refuse() ?? Errors.OutOfMemory;
    }

    private bool NeedsLog(CommandSpec spec)
    {
        var flushesFullDisk = spec.FlushesAll && views.Server.TakesFlush;
        return spec.Writes && !flushesFullDisk;
    }

    // The copies of a large request: for the node or round that runs it, and for the log.
    private string? RefusalByMemory(Route route, ref readonly CommandContext context)
    {
        var (spec, session, bytes) = (context.Spec, context.Session, SizeOf(context.Arguments));
        var isSent = !route.RunsHere && session.Continuation is null;
        var queuedBytes = spec.Role == TransactionRole.Executes ? session.QueuedBytes : 0;
        if (isSent && _writes.Account.RefusalOfForwarding(bytes + queuedBytes) is { } refusal)
            return refusal;
        return route.IsInGroup ? RefusalOfArguments(spec, bytes) : null;
    }

    private string? RefusalOfArguments(CommandSpec spec, long bytes)
    {
        if (!spec.NeedsRoom)
            return null;
        return _writes.Account.RefusalOfArguments(bytes);
    }

    private string? RefusalToQueue(
        CommandSpec spec, RequestArguments arguments, ClientSession session, ref readonly NodeState state)
    {
        if (spec.Has(CommandFlags.NoMulti))
            return Errors.NotInTransaction;
        var isInGroup = !_replica.Groups.IsRouting || placement.RunsHere(spec, arguments, session);
        if (RefusalByNode(spec, isInGroup, in state) is { } byNode)
            return byNode;
        if (isInGroup && LacksReplicasToQueue(spec, session))
            return ReplicaMinimum.Refusal;
        var bytes = session.QueuedBytes + spec.MaxWrittenBytes(arguments);
        if (bytes > limits().MaxTransactionBytes)
            return RequestError.TransactionTooLong(bytes, limits()).Message;
        if (isInGroup && RefusalOfArguments(spec, bytes) is { } byMemory)
            return byMemory;
        if (bytes <= RequestLimits.LargeRequestBytes)
            return null;
        var roomBytes = _writes.Account.LongestRequestBytes;
        return bytes > roomBytes ? RequestError.LacksMemory(roomBytes).Message : null;
    }
}

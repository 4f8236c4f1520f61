using KvStore.Commands.Execution;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Sharding;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline.Waits;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline;

/// <summary>Makes this node's clients wait as <see cref="HeldWriters"/> asks. Used on the store's turn.</summary>
internal sealed class MoveWaits
{
    private readonly HeldWriters _held;
    private readonly IServerInfo _server;
    private readonly ScopeFinder _keys;
    private (MoveHold? Cause, Condition? Wait) _last;
    private bool _hasHeldKey;

    public MoveWaits(Groups groups, ScopeFinder scopes, IServerInfo server)
    {
        (_held, _server) = (groups.HeldWriters, server);
        _keys = scopes.Reporting((database, key) => _hasHeldKey |= _held.Holds(database, key));
    }

    private MoveHold? Current => _held.Current is { } hold && !_server.Closed ? hold : null;

    /// <summary>Whether a command must wait. One that has begun, or was forwarded to this node, goes on.</summary>
    public bool Holds(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        if (Current is null || session is not { Remote: null, Continuation: null })
            return false;
        // A blocking pop must keep its timeout, and runs out of elements once the pushes wait.
        if (spec.Has(CommandFlags.Blocking))
            return false;
        var isExec = spec.Role == TransactionRole.Executes;
        var mayWrite = isExec ? session.Transaction is { MayWrite: true } : spec.MayWrite;
        if (!mayWrite)
            return false;
        _hasHeldKey = false;
        _keys.Of(spec, arguments, session);
        return _hasHeldKey;
    }

    /// <summary>Suspends a command until the hold has changed or ended.</summary>
    public Verdict Hold(ref CommandContext context)
    {
        var cause = Current;
        if (!ReferenceEquals(_last.Cause, cause) || _last.Wait is not { IsOver: false })
            _last = (cause, new("move", () => cause is null || !ReferenceEquals(Current, cause)) { IsSlow = true });
        return context.Await(_last.Wait);
    }
}

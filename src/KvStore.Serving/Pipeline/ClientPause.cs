using System.Runtime.CompilerServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline.Functions;
using KvStore.Serving.Pipeline.Waits;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline;

/// <summary>
/// CLIENT PAUSE: for a time the commands of this node's clients wait, all or those that may write. Used on the store's
/// turn.
/// </summary>
internal sealed class ClientPause(CommandViews views, FunctionLibraries libraries)
{
    private readonly TimeProvider _time = views.Time;

    // A timestamp; 0 for no pause, so that a command asks no clock.
    private long _until;
    private bool _isForWrites;

    public bool IsOver => _until == 0 || _time.GetTimestamp() >= _until;

    private long MsLeft => (long)_time.GetElapsedTime(_time.GetTimestamp(), _until).TotalMilliseconds;

    /// <summary>Begins a pause. One that is running is neither shortened nor weakened.</summary>
    public void Begin(long milliseconds, bool isForWrites)
    {
        var isRunning = _until > _time.GetTimestamp();
        var frequency = _time.TimestampFrequency;
        var ticks = (Int128)milliseconds * frequency / 1000;
        var until = (long)Int128.Min(_time.GetTimestamp() + ticks, long.MaxValue);
        if (isRunning)
            (_until, _isForWrites) = (Math.Max(_until, until), isForWrites && _isForWrites);
        else
            (_until, _isForWrites) = (until, isForWrites);
    }

    /// <summary>Ends it; who waits goes on within the next tenth of a second.</summary>
    public void End() => _until = 0;

    /// <summary>True when the command has to wait. One that has begun does not.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Holds(CommandSpec spec, in RequestArguments arguments, ClientSession session) =>
        _until != 0 && HoldsNow(spec, arguments, session);

    /// <summary>
    /// Has a command that this holds wait until the pause is over. Where its client has gone, and would keep its
    /// connection for too long, it is not executed, and the connection closes.
    /// </summary>
    public Verdict Hold(ref CommandContext context)
    {
        var session = context.Session;
        if (session.MayWait(MsLeft))
            return context.Await(new Condition(ClientSession.Paused, () => IsOver || !session.MayWait(MsLeft)));
        session.Closing = true;
        return Verdict.Wait;
    }

    private bool HoldsNow(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        if (_time.GetTimestamp() >= _until)
        {
            _until = 0;
            return false;
        }
        if (session is not { Continuation: null, Remote: null })
            return false;
        // Redis keeps CLIENT UNPAUSE waiting too, so that a pause can't be ended that is too long.
        if (spec.Has(CommandTraits.EndsPause))
            return false;
        if (!_isForWrites)
            return true;
        // A client that has not logged in must not have libraries compiled.
        return session.User != User.Anonymous && Replicates(spec, arguments, session);
    }

    // Whether Redis could send the command to its replicas.
    private bool Replicates(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        if (spec.Role == TransactionRole.Executes)
            return session.Transaction is { } queued && Replicates(queued, session);
        if (spec.Has(CommandTraits.Publishes | CommandTraits.MayReplicate))
            return true;
        return spec.MayWrite && !FlagsOf(spec, arguments).HasFlag(ScriptFlags.NoWrites);
    }

    private bool Replicates(Transaction transaction, ClientSession session)
    {
        foreach (ref readonly var command in transaction.Commands)
        {
            if (Replicates((CommandSpec)command.Command, transaction.ArgumentsOf(command), session))
                return true;
        }
        return false;
    }

    private ScriptFlags FlagsOf(CommandSpec spec, RequestArguments arguments) => spec.Script switch
    {
        ScriptSource.Text => views.Scripts.FlagsOf(arguments[1]),
        ScriptSource.Digest => views.Scripts.Find(arguments[1])?.Flags,
        ScriptSource.Function => libraries.Find(arguments[1], views.Replica.ElapsedMs)?.Flags,
        _ => null,
    } ?? ScriptFlags.None;
}

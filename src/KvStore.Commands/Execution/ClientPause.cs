using System.Runtime.CompilerServices;
using KvStore.Commands.Execution.Waits;
using KvStore.Commands.Sessions;

namespace KvStore.Commands.Execution;

/// <summary>
/// CLIENT PAUSE: for a time the commands of this node's clients wait, all or those that may write. Used on the store's
/// turn.
/// </summary>
internal sealed class ClientPause(TimeProvider time)
{
    // A timestamp; 0 for no pause, so that a command asks no clock.
    private long _until;
    private bool _isForWrites;

    public bool IsOver => _until == 0 || time.GetTimestamp() >= _until;

    private long MsLeft => (long)time.GetElapsedTime(time.GetTimestamp(), _until).TotalMilliseconds;

    /// <summary>Begins a pause. One that is under way is neither shortened nor lessened.</summary>
    public void Begin(long milliseconds, bool isForWrites)
    {
        var isRunning = _until > time.GetTimestamp();
        var frequency = time.TimestampFrequency;
        var ticks = (Int128)milliseconds * frequency / 1000;
        var until = (long)Int128.Min(time.GetTimestamp() + ticks, long.MaxValue);
        _isForWrites = isForWrites && (!isRunning || _isForWrites);
        _until = isRunning ? Math.Max(_until, until) : until;
    }

    /// <summary>Ends it; who waits goes on within the next tenth of a second.</summary>
    public void End() => _until = 0;

    /// <summary>True when the command has to wait. One that has begun does not.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Holds(CommandSpec spec, ClientSession session) => _until != 0 && HoldsNow(spec, session);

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

    private bool HoldsNow(CommandSpec spec, ClientSession session)
    {
        if (time.GetTimestamp() >= _until)
        {
            _until = 0;
            return false;
        }
        // Redis keeps CLIENT UNPAUSE waiting too, so that a pause can't be ended that is too long.
        return (!_isForWrites || MayWrite(spec, session))
            && session.Continuation is null
            && session.Remote is null
            && spec.Name != "client|unpause";
    }

    public static bool MayWrite(CommandSpec spec, ClientSession session) =>
        spec.Role == TransactionRole.Executes ? session.Transaction is { MayWrite: true } : spec.MayWrite;
}

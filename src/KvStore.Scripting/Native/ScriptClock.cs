using System.Runtime.ExceptionServices;
using KvStore.Serving.Views;

namespace KvStore.Scripting.Native;

/// <summary>Times a call or a compilation, and lets the store answer other clients during a long script.</summary>
internal sealed class ScriptClock(TimeProvider time)
{
    /// <summary>A look at the sockets takes a few microseconds, so this costs a script under a percent.</summary>
    private const long ServeEveryMs = 1;

    private readonly double _ticksPerMs = time.TimestampFrequency / 1000.0;
    private readonly long _createdAt = time.GetTimestamp();
    private IScriptCaller? _caller;
    private long _startedAt;

    // In ticks since the start: the limit, and the earlier of it and the next time to serve others.
    private long _limit = long.MaxValue;
    private long _due = long.MaxValue;

    /// <summary>True once a client has killed the script.</summary>
    public bool IsKilled { get; private set; }

    /// <summary>An exception of the host that ends the script. It must not be thrown through Lua's frames.</summary>
    public Exception? Failure { get; set; }

    public void Start(TimeSpan limit, IScriptCaller? caller = null)
    {
        (_startedAt, _caller, IsKilled) = (time.GetTimestamp(), caller, false);
        _limit = Ticks(limit.TotalMilliseconds);
        _due = caller?.BusyAfterMs is > 0 and var busyMs ? Math.Min(_limit, Ticks(busyMs)) : _limit;
    }

    /// <summary>Whether the limit has passed or the script was killed. Serves other clients when that is due.</summary>
    public bool MustStop() => time.GetTimestamp() - _startedAt is var elapsed && elapsed > _due && !TryGoOn(elapsed);

    /// <summary><c>os.clock</c>. It counts elapsed time, because CPU time would include all other threads.</summary>
    public int PushSeconds(LuaStack stack)
    {
        stack.Push(time.GetElapsedTime(_createdAt).TotalSeconds);
        return 1;
    }

    /// <summary>Throws the <see cref="Failure"/>, once.</summary>
    public void ThrowIfFailed()
    {
        if (Failure is not { } failure)
            return;
        Failure = null;
        ExceptionDispatchInfo.Throw(failure);
    }

    private long Ticks(double milliseconds) => (long)(milliseconds * _ticksPerMs);

    private bool TryGoOn(long elapsed)
    {
        if (elapsed > _limit || IsKilled)
            return false;
        try
        {
            IsKilled = !_caller!.ServeOthers((long)(elapsed / _ticksPerMs));
        }
        catch (Exception error)
        {
            (Failure, IsKilled) = (error, true);
        }
        // From now, so that many clients do not starve the script.
        if (!IsKilled)
            _due = Math.Min(_limit, time.GetTimestamp() - _startedAt + Ticks(ServeEveryMs));
        return !IsKilled;
    }
}

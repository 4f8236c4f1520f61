using KvStore.Core.Flow;

namespace KvStore.Commands.Sessions;

/// <summary>An event that recurs, like a condition variable: a waiter is woken, and then tests its own state.</summary>
/// <param name="reason">The word under which reports show its waits.</param>
public sealed class Signal(string reason)
{
    private Wait? _next;

    /// <summary>The wait that the next <see cref="Raise"/> ends.</summary>
    public Wait Next => _next ??= new(reason);

    /// <summary>Wakes all who wait now.</summary>
    public void Raise()
    {
        var ended = _next;
        _next = null;
        ended?.End();
    }
}

/// <summary>The signals of a node. Used on the store's turn.</summary>
public sealed class Signals
{
    /// <summary>Raised about ten times a second, for deadlines and for state that other threads write.</summary>
    public Signal Tick { get; } = new("tick");

    /// <summary>Raised when the replica has heard from a peer or its disk, has sent mutations, or has ticked.</summary>
    public Signal Replica { get; } = new("replica");

    /// <summary>Raises both.</summary>
    public void OnTick()
    {
        Tick.Raise();
        Replica.Raise();
    }
}

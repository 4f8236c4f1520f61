namespace KvStore.Core.Flow;

/// <summary>Keeps commands from beginning until its owner ends it. Any number of connections may share one.</summary>
/// <param name="reason">The word under which reports show it.</param>
public class Wait(string reason)
{
    private List<Action>? _waiters;

    /// <summary>The word under which reports show it.</summary>
    public string Reason => reason;

    /// <summary>True once its commands may go on.</summary>
    public bool IsOver { get; protected set; }

    /// <summary>True if reports show it. The short waits of every command would only be noise.</summary>
    public bool IsSlow { get; set; }

    /// <summary>The tick at which a command first waited for it.</summary>
    public long? FirstTick { get; set; }

    /// <summary>Has an action called when it ends.</summary>
    public void Then(Action wake) => (_waiters ??= []).Add(wake);

    /// <summary>Ends it, and wakes its waiters in order.</summary>
    public void End()
    {
        var waiters = _waiters;
        (IsOver, _waiters) = (true, null);
        waiters?.ForEach(static wake => wake());
    }

    /// <summary>Looks whether it can end now, for a waiter that has been away; true if it is over.</summary>
    public virtual bool Test() => IsOver;

    /// <summary>Tells it that a waiter has left. Only a wait of one connection ends then.</summary>
    public virtual void Cancel()
    {
    }
}

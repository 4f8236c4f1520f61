using KvStore.Core.Flow;

namespace KvStore.Commands.Sessions;

/// <content>Why the connection's next command does not run yet.</content>
public sealed partial class ClientSession
{
    /// <summary>The reason of the wait for CLIENT PAUSE, which counts as blocked, as in Redis.</summary>
    internal const string Paused = "pause";

    /// <summary>The wait of its next command; null for none. Written by the owner of its batch.</summary>
    public Wait? Wait { get; set; }

    /// <summary>The state of its next command, if that has begun. It goes when the command has answered.</summary>
    public IContinuation? Continuation { get; internal set; }

    /// <summary>The reason that reports give for its wait; null if they show none.</summary>
    public string? SlowedBy => Wait is { IsOver: false, IsSlow: true } wait ? wait.Reason : null;

    /// <summary>True if CLIENT LIST and INFO count it as blocked.</summary>
    public bool IsBlocked => Continuation is { IsBlocked: true } || Wait is { Reason: Paused };

    /// <summary>True if its next command has been suspended before.</summary>
    internal bool IsResumed { get; set; }

    /// <summary>True if that command has let the waiters of an offer go first.</summary>
    internal bool HasAwaitedOffer { get; set; }

    /// <summary>How often the current command has waited for cold values.</summary>
    internal int ColdWaits { get; set; }

    /// <summary>How often that command was rolled back for an unreadable value, and its last wait for one.</summary>
    internal (int Count, Wait? Repairs) Reruns { get; set; }

    /// <summary>The credit that has granted that command its turn.</summary>
    internal Credit? Turn { get; set; }

    /// <summary>The limit with which its batch goes on after the one that it waits for.</summary>
    internal int NextLimit { get; set; }

    /// <summary>The wait that will wake it, so that it subscribes only once.</summary>
    internal Wait? WokenBy { get; set; }

    /// <summary>The bytes that its last batch wrote or published. A short command may write much.</summary>
    internal long WrittenBytes { get; set; }

    /// <summary>True once it has published. Only the past tells whether a script or a transaction does.</summary>
    internal bool HasPublished { get; set; }

    /// <summary>Replaces its wait. It gives up its place at a credit, or a turn that it has not used.</summary>
    public void WaitFor(Wait wait)
    {
        EndWait()?.EndTurn();
        Wait = wait;
    }

    /// <summary>Stops waiting. Returns the claim if it was granted; the caller must end its turn.</summary>
    internal Claim? EndWait()
    {
        if (Wait is not { } wait)
            return null;
        (Wait, WokenBy) = (null, null);
        if (!wait.IsOver)
            wait.Cancel();
        return wait is Claim { HasTurn: true } claim ? claim : null;
    }

    /// <summary>Forgets the suspensions of a command that has ended.</summary>
    internal void EndCommand() =>
        (Continuation, Turn, IsResumed, HasAwaitedOffer, ColdWaits) = (null, null, false, false, 0);
}

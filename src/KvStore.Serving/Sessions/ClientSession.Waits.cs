using KvStore.Commands.Sessions;
using KvStore.Core.Flow;

namespace KvStore.Serving.Sessions;

/// <content>Why the connection's next command does not run yet.</content>
public sealed partial class ClientSession
{
    /// <summary>The reason of the wait for CLIENT PAUSE, which counts as blocked, as in Redis.</summary>
    internal const string Paused = "pause";

    private BatchState _batch;
    private CommandState _command;

    /// <summary>The wait of its next command; null for none. Written by the owner of its batch.</summary>
    public Wait? Wait { get; set; }

    /// <summary>The state of its next command, if that has begun. It goes when the command has answered.</summary>
    public IContinuation? Continuation
    {
        get => _command.Continuation;
        internal set => _command.Continuation = value;
    }

    /// <summary>The reason that reports give for its wait; null if they show none.</summary>
    public string? SlowedBy => Wait is { IsOver: false, IsSlow: true } wait ? wait.Reason : null;

    /// <summary>True if CLIENT LIST and INFO count it as blocked.</summary>
    public bool IsBlocked => Continuation is { IsBlocked: true } || Wait is { Reason: Paused };

    internal ref BatchState Batch => ref _batch;

    internal ref CommandState Command => ref _command;

    /// <summary>
    /// How often its command was rolled back for an unreadable value, and its last wait for one. This outlasts a
    /// request to a round, which is sent again.
    /// </summary>
    internal (int Count, Wait? Repairs) Reruns { get; set; }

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
}

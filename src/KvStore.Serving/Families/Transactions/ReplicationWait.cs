using KvStore.Commands.Sessions;
using KvStore.Core.Flow;
using KvStore.Core.Replication;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Families.Transactions;

/// <summary>A command that waits for what other nodes have, or for what has come from them.</summary>
/// <param name="replica">For the time.</param>
/// <param name="session">The client that waits.</param>
/// <param name="number">The last of this node's mutations that it is about.</param>
/// <param name="timeoutMs">When it answers in any case; 0 for never.</param>
/// <param name="isEnough">What it waits for.</param>
internal sealed class ReplicationWait(
    Replica replica, ClientSession session, long number, long timeoutMs, Func<bool> isEnough) : IContinuation
{
    private readonly long _untilMs = timeoutMs == 0 || timeoutMs > long.MaxValue - replica.ElapsedMs
        ? long.MaxValue
        : replica.ElapsedMs + timeoutMs;

    private bool _hasEnded;

    /// <summary>The last of this node's mutations that it is about.</summary>
    public long Number => number;

    /// <summary>Whether it was ended with an error: CLIENT UNBLOCK.</summary>
    public bool HasFailed { get; private set; }

    /// <inheritdoc/>
    public bool IsOver => _hasEnded
        || replica.ElapsedMs >= _untilMs
        || isEnough()
        || !session.MayWait(_untilMs - replica.ElapsedMs);

    /// <inheritdoc/>
    public Wait NextChange(Signals signals) => signals.Replica.Next;

    /// <inheritdoc/>
    public bool TryEnd(bool withError)
    {
        if (IsOver)
            return false;
        HasFailed = withError;
        _hasEnded = true;
        return true;
    }
}

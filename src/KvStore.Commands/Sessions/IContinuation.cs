using KvStore.Core.Flow;

namespace KvStore.Commands.Sessions;

/// <summary>The state of a command that has begun, and cannot answer yet. Used on the store's turn.</summary>
public interface IContinuation
{
    /// <summary>True when the command can go on.</summary>
    bool IsOver { get; }

    /// <summary>
    /// The wait after which <see cref="IsOver"/> may have changed. Null if its owner wakes the batch by other means.
    /// </summary>
    Wait? NextChange(Signals signals);

    /// <summary>True if the reply may contain data that was read before the command resumes.</summary>
    bool HasRead => false;

    /// <summary>False while it is not yet known whether a blocking command has to wait.</summary>
    bool IsBlocked => true;

    /// <summary>
    /// Has the command answer now, as when its time is up, or with an error: CLIENT UNBLOCK. False, and nothing
    /// changes, for one that can't be told to stop, or that is over.
    /// </summary>
    bool TryEnd(bool withError) => false;
}

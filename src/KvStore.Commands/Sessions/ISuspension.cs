namespace KvStore.Commands.Sessions;

/// <summary>
/// What a suspended command waits for, and what it knows of itself when it is executed again. Asked on the store's turn
/// only.
/// </summary>
public interface ISuspension
{
    /// <summary>True when the command can answer.</summary>
    bool IsOver { get; }

    /// <summary>True if the reply may contain data that was read before the command resumes.</summary>
    bool HasRead => false;

    /// <summary>False if the command has no state yet, so that another wait may replace this one.</summary>
    bool HasBegun => true;

    /// <summary>False while it is not yet known whether a blocking command has to wait.</summary>
    bool IsBlocked => true;

    /// <summary>True if the store is told when it is over, and need not poll <see cref="IsOver"/>.</summary>
    bool IsWoken => false;

    /// <summary>
    /// Has the command answer now, as when its time is up, or with an error: CLIENT UNBLOCK. False, and nothing
    /// changes, for one that can't be told to stop, or that is over.
    /// </summary>
    bool TryEnd(bool withError) => false;
}

/// <summary>A wait before a command has begun. Afterwards, pauses, locks and rounds hold it like a new one.</summary>
internal interface IAdmissionWait : ISuspension;

using KvStore.Commands.Views;

namespace KvStore.Serving.Views;

/// <summary>
/// The snapshots that SAVE and BGSAVE begin, and the log beside them. Called on the store's turn only.
/// </summary>
public interface ISnapshots
{
    /// <summary>True while a snapshot is being written.</summary>
    bool IsRunning { get; }

    /// <summary>
    /// How many snapshots have ended since the start, published or failed. Commands that wait for one wait for this to
    /// change.
    /// </summary>
    long Completed { get; }

    /// <summary>Why the last snapshot to end failed; null when it was published, and before the first.</summary>
    string? Failure { get; }

    /// <summary>
    /// When the last snapshot was published, in unix milliseconds; when the process started, before the first.
    /// </summary>
    long LastSavedAtMs { get; }

    /// <summary>For INFO.</summary>
    PersistenceInfo Persistence { get; }

    /// <summary>The kept and current files; null without a data folder, and until that is read.</summary>
    IHistoryFiles? History => null;

    /// <summary>Set if the node is in a Redis's place. SAVE and BGSAVE then also write its RDB file.</summary>
    IRdbSaves? Rdb => null;

    /// <summary>
    /// Begins a snapshot, and answers null; otherwise the reason why not. Not called while one is being written.
    /// </summary>
    string? Start();
}

using KvStore.Core.Log;
using KvStore.Core.Replication.Watching;

namespace KvStore.Commands.Views;

/// <summary>The log as KVWATCH reads it. Used on the store's turn.</summary>
public interface IWatchLog
{
    /// <summary>The end of the written records.</summary>
    LogPosition End { get; }

    /// <summary>The number of items before it.</summary>
    long Written { get; }

    /// <summary>The value of <see cref="Written"/> at which the log has every change so far.</summary>
    long Awaited { get; }

    /// <summary>The scan that the disk's thread has; null for none.</summary>
    WatchScan? Running { get; }

    /// <summary>Starts a scan. Only one runs at a time, so that watchers cannot hold up a sync.</summary>
    void Start(WatchScan scan);
}

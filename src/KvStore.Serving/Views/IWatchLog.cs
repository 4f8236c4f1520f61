using KvStore.Core.Log;
using KvStore.Core.Replication.Watching;

namespace KvStore.Serving.Views;

/// <summary>The log as KVWATCH reads it. Used on the store's turn.</summary>
public interface IWatchLog
{
    /// <summary>The end of the written records.</summary>
    LogPosition End { get; }

    /// <summary>The number of items before it.</summary>
    long Written { get; }

    /// <summary>The value of <see cref="Written"/> at which the log has every change so far.</summary>
    long Awaited { get; }

    /// <summary>The scans for the disk's thread.</summary>
    ScanQueue Scans { get; }
}

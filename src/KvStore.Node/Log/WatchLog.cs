using KvStore.Core.Log;
using KvStore.Core.Replication.Watching;
using KvStore.Serving.Views;

namespace KvStore.Node.Log;

/// <summary>Hands the scans of watchers to the disk's thread. Its queue exists once the log is open.</summary>
internal sealed class WatchLog(WriteAheadLog log, Func<HistoryQueue> queue) : IWatchLog
{
    public LogPosition End => log.Writer?.Written ?? default;

    public long Written => log.Writer?.ItemsWritten ?? -1;

    public long Awaited => log.Awaited;

    public ScanQueue Scans { get; } = new((scan, end) => queue().Add(folder => scan.Step(folder.Open), _ => end()));
}

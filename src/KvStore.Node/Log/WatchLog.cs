using KvStore.Commands.Views;
using KvStore.Core.Log;
using KvStore.Core.Replication.Watching;

namespace KvStore.Node.Log;

/// <summary>Hands the scans of watchers to the disk's thread.</summary>
internal sealed class WatchLog(IDisk disk, WriteAheadLog log) : IWatchLog
{
    public LogPosition End => log.Writer?.Written ?? default;

    public long Written => log.Writer?.ItemsWritten ?? -1;

    public long Awaited => log.Awaited;

    public WatchScan? Running { get; private set; }

    public void Start(WatchScan scan) => disk.Submit(Running = scan);

    public void OnDone() => Running = null;
}

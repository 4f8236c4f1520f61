using KvStore.Commands.Views;
using KvStore.Core.Log;
using KvStore.Core.Replication.Watching;

namespace KvStore.Node.Log;

/// <summary>Hands the scans of watchers to the disk's thread.</summary>
internal sealed class WatchLog(IDisk disk, WriteAheadLog log) : IWatchLog
{
    private HistoryRequest? _request;

    public LogPosition End => log.Writer?.Written ?? default;

    public long Written => log.Writer?.ItemsWritten ?? -1;

    public long Awaited => log.Awaited;

    public WatchScan? Running { get; private set; }

    public void Start(WatchScan scan)
    {
        Running = scan;
        disk.Submit(_request = new(folder => scan.Step(folder.Open)));
    }

    /// <summary>False for any request but the running scan.</summary>
    public bool OnDone(DiskDone done)
    {
        if (!ReferenceEquals(done.Request, _request))
            return false;
        (Running, _request) = (null, null);
        return true;
    }
}

using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;

namespace KvStore.Node.Reporting;

/// <summary>Logs when the node's disk begins and ceases to lag behind its peers'.</summary>
internal sealed class DiskLog(ILoggingAdapter log, Replica replica)
{
    private bool _wasLagging;

    /// <summary>Called with every tick.</summary>
    public void Observe()
    {
        var disk = replica.Disks.Own;
        if (_wasLagging == (disk.Condition == DiskCondition.Lagging))
            return;
        _wasLagging = !_wasLagging;
        if (_wasLagging)
            log.Warning("{0}, so it does not lead and is not ready", disk.Describe("this node"));
        else if (!disk.IsFault)
            log.Info("the disk of this node is no slower than its peers' again");
    }
}

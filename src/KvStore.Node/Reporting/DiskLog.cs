using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;

namespace KvStore.Node.Reporting;

/// <summary>Logs when the node steps aside because its disk lags or has lost its room, and when that ends.</summary>
internal sealed class DiskLog(ILoggingAdapter log, Replica replica)
{
    private bool _wasLagging;
    private bool _hadLostRoom;

    /// <summary>Called with every tick.</summary>
    public void Observe()
    {
        ObserveSpeed();
        ObserveRoom();
    }

    private void ObserveSpeed()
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

    private void ObserveRoom()
    {
        var disk = replica.Capacity.Disk;
        if (_hadLostRoom == disk.HasLostRoom)
            return;
        _hadLostRoom = disk.HasLostRoom;
        if (!_hadLostRoom)
        {
            log.Info("the disk of this node has room for the data again");
            return;
        }
        log.Error(
            "the data takes {0} MiB, and beside other files the disk of this node has room for {1} MiB, so it does not "
                + "lead and is not ready; free some space, or enlarge the disk",
            disk.DataBytes >> 20,
            disk.OwnBytes >> 20);
    }
}

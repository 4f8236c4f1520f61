using KvStore.Core.Replication;

namespace KvStore.Node.Reporting;

/// <summary>Logs the end of a rolling upgrade.</summary>
internal sealed class ProtocolLog(ILoggingAdapter log, Replica replica)
{
    private byte? _active;

    /// <summary>Called with every tick.</summary>
    public void Observe()
    {
        if (!replica.Ready)
            return;
        var active = replica.Upgrades.Active;
        // A new node reaches the newest version just after it begins to serve, which is no news.
        if (active > _active && replica.Data.EntryCount > 0)
            log.Info("protocol {0} is active; builds that lack it can no longer run in this cluster", active);
        _active = active;
    }
}

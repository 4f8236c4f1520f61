using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;

namespace KvStore.Node.Reporting;

/// <summary>Logs the end of a rolling upgrade, and a limit that cannot hold it.</summary>
internal sealed class ProtocolLog(ILoggingAdapter log, Replica replica)
{
    private byte? _active;
    private int _limit;

    /// <summary>Called with every tick.</summary>
    public void Observe()
    {
        if (!replica.Ready)
            return;
        var (active, limit) = (replica.Upgrades.Active, replica.Upgrades.Limit);
        if (active > _active)
            log.Info("protocol {0} is active; builds that lack it can no longer run in this cluster", active);
        if (limit != _limit && limit is > 0 and < ProtocolVersion.Oldest)
        {
            log.Warning(
                "protocol-limit {0} is ignored, because this build needs protocol {1}; "
                    + "run kv CONFIG UNSET protocol-limit, and remove kv.cluster.protocol-limit from the configuration",
                limit,
                ProtocolVersion.Oldest);
        }
        (_active, _limit) = (active, limit);
    }
}

using KvStore.Core.Replication;

namespace KvStore.Node.Reporting;

/// <summary>Logs one line for each change of the command leader. The election between two leaders has none.</summary>
internal sealed class LeaderLog(ILoggingAdapter log, Replica replica)
{
    private string? _last;

    /// <summary>Called with every tick.</summary>
    public void Observe()
    {
        if (replica.Leadership.LeaderName is not { } name || name == _last)
            return;
        if (_last is null)
            log.Info("command leader: {0}", name);
        else
            log.Info("command leader: {0}, previously {1}", name, _last);
        _last = name;
    }
}

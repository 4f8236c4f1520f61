using KvStore.Core.Replication;
using KvStore.Core.Replication.Leader;

namespace KvStore.Node.Reporting;

/// <summary>Logs one line for each change of the command leader. The election between two leaders has none.</summary>
internal sealed class LeaderLog(ILoggingAdapter log, Replica replica)
{
    private string? _last;
    private LoadMove? _move;

    /// <summary>Called with every tick.</summary>
    public void Observe()
    {
        if (replica.Leadership.LastLoadMove is { } move && !ReferenceEquals(move, _move))
        {
            log.Info(
                "handing the leadership to {0}, whose clients send {1} % of the requests "
                + "(kv.consistency.leader-follows-clients)", move.Successor, move.Percent);
            _move = move;
        }
        if (replica.Leadership.LeaderName is not { } name || name == _last)
            return;
        if (_last is null)
            log.Info("command leader: {0}", name);
        else
            log.Info("command leader: {0}, previously {1}", name, _last);
        _last = name;
    }
}

using KvStore.Commands.Views.Shards;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;

namespace KvStore.Node.Reporting;

/// <summary>Logs each step of a rebalance that this node sees, and what holds the rebalance up.</summary>
internal sealed class RebalanceLog
{
    /// <summary>An obstacle is logged when two checks this far apart agree, so that an election is not.</summary>
    private const long CheckIntervalMs = 2_000;

    private readonly ILoggingAdapter _log;
    private readonly Replica _replica;
    private SlotMap _map;
    private long _checkAtMs;
    private (string? Seen, string? Logged) _obstacle;
    private string? _stranger;

    public RebalanceLog(ILoggingAdapter log, Replica replica)
    {
        (_log, _replica, _map) = (log, replica, replica.Groups.Map);
        replica.Groups.MapChanged += (_, _) => OnMapChanged();
    }

    /// <summary>Called with every tick.</summary>
    public void Observe()
    {
        if (!_replica.Groups.IsActive || _replica.ElapsedMs < _checkAtMs)
            return;
        _checkAtMs = _replica.ElapsedMs + CheckIntervalMs;
        var status = ShardStatus.Of(_replica);
        var obstacle = _replica.Ready ? status.Obstacle ?? status.PinWarning : null;
        var isLasting = obstacle == _obstacle.Seen;
        if (isLasting && obstacle is not null && obstacle != _obstacle.Logged)
            _log.Warning("rebalance is waiting: {0}", obstacle);
        _obstacle = (obstacle, isLasting ? obstacle : _obstacle.Logged);
        if (status.Stranger is { } stranger && _stranger is null)
            _log.Warning("{0} has the slot map of another cluster: check its seeds and folder", stranger);
        _stranger = status.Stranger;
    }

    private static string Shares(SlotMap map, Func<GroupSlots, KeyRegion> region) =>
        string.Join(", ", map.Groups.Select(g => $"{g.Name} {region(g).Unpinned.Count * RangeSet.SlotsPerRange}"));

    private void OnMapChanged()
    {
        var (before, map) = (_map, _replica.Groups.Map);
        _map = map;
        // A loading node replays old maps from its log.
        if (!_replica.Ready)
            return;
        if (map.Plan != before.Plan)
            LogPlan(before, map);
        if (map.Move is { } move && move != before.Move)
            LogMove(move);
        if (before.IsRebalancing && !map.IsRebalancing)
            _log.Info("rebalance has ended; slots: {0}", Shares(map, static g => g.Owned));
        if (before.Epoch > 0 && map.FirstGroup != before.FirstGroup)
            _log.Info("group {0} now decides the slot map, previously {1}", map.FirstGroup, before.FirstGroup);
    }

    private void LogPlan(SlotMap before, SlotMap map)
    {
        var throttle = map.Plan.EntriesPerSecond > 0 ? $"{map.Plan.EntriesPerSecond} entries per second" : "none";
        if (map.Plan.Error.Length > 0)
            _log.Warning("rebalance failed: {0}", map.Plan.Error);
        else if (map.Groups.Any(static g => g.Target != g.Owned))
            _log.Info("rebalance planned; slots: {0}; throttle: {1}", Shares(map, static g => g.Target), throttle);
        else if (before.IsRebalancing && map.Groups.Any(g => g.Target != before[g.Name].Target))
            _log.Info("rebalance cancelled");
    }

    private void LogMove(SlotMove move) => _log.Info(
        "moving slots {0}: {1}",
        $"{move.Region} from {move.From} to {move.To}",
        move.Phase switch
        {
            MovePhase.Copying => "copying",
            MovePhase.Fenced => "fenced, copying the last changes",
            MovePhase.Committed => $"committed, {move.From} deletes its copy",
            _ => $"aborted, {move.To} deletes its copy",
        });
}

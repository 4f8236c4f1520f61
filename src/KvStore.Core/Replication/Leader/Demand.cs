namespace KvStore.Core.Replication.Leader;

/// <summary>
/// Finds the follower whose clients cause nearly all of the leader's work, as CockroachDB's leases follow the workload.
/// It counts batches, because each costs a follower one round trip.
/// </summary>
internal sealed class Demand(ReplicaContext context, Peers peers)
{
    /// <summary>Rates are measured and reported this often.</summary>
    private const long IntervalMs = 1_000;

    /// <summary>A report counts for this long, which allows for one lost message.</summary>
    private const long ReportMs = 5 * IntervalMs / 2;

    /// <summary>Health checks and an operator's commands stay below this.</summary>
    private const long LeastBatchesPerSecond = 10;

    /// <summary>Other load undoes the evidence this many times as fast as it was gathered.</summary>
    private const int DrainFactor = 4;

    // Bounded by the peers, since old reports are removed.
    private readonly Dictionary<IncarnationId, (long Rate, long AtMs)> _reports = [];
    private readonly Hysteresis _sustained = new(context.Settings.FollowClientsMs);
    private IncarnationId _busiest;
    private long _ownRate;
    private long _measuredAtMs;

    /// <summary>The batches of this node's clients since the last measurement.</summary>
    public long Batches { get; set; }

    /// <summary>The follower that has had nearly all of the load for long enough; otherwise null.</summary>
    public Peer? Favourite => _sustained.IsOn && Percent > 0 ? peers.Find(_busiest) : null;

    /// <summary>That follower's share of the load now; 0 if no follower has nearly all of it.</summary>
    public int Percent { get; private set; }

    public void OnReport(ClientLoad load) =>
        _reports[load.Replica] = (Math.Min(load.BatchesPerSecond, int.MaxValue), context.RunningMs);

    /// <summary>Reports this node's load to its leader, or as the leader compares the loads.</summary>
    public void Tick()
    {
        if (context.Settings.FollowClientsMs == 0)
            return;
        var passedMs = context.RunningMs - _measuredAtMs;
        if (passedMs >= IntervalMs)
        {
            (_ownRate, Batches, _measuredAtMs) = (1_000 * Batches / passedMs, 0, context.RunningMs);
            ReportOwnRate();
        }
        RemoveOldReports();
        if (context.Leader.IsActive)
        {
            CompareLoads();
        }
        else
        {
            Percent = 0;
            _sustained.Reset();
        }
    }

    private void ReportOwnRate()
    {
        // The leader counts a node that sends no report as idle.
        if (_ownRate == 0)
            return;
        var (self, view) = (context.Identity.Incarnation, context.Leader);
        var isFollowing = view.Claim > 0 && view.Leader != self;
        if (isFollowing)
            context.Outbox.SendWithoutData(view.Leader, new ClientLoad(self, _ownRate));
    }

    private void RemoveOldReports()
    {
        foreach (var (node, report) in _reports)
        {
            if (context.RunningMs - report.AtMs > ReportMs)
                _reports.Remove(node);
        }
    }

    private void CompareLoads()
    {
        (var node, Percent) = FindDominant();
        if (Percent == 0)
        {
            _sustained.Drain(DrainFactor * context.TickMs, context.Settings.FollowClientsMs);
            return;
        }
        // The evidence for one follower does not count for another.
        if (node != _busiest)
            _sustained.Reset();
        _busiest = node;
        _sustained.Fill(context.TickMs);
    }

    // Returns the follower that has nearly all of the load now, and its share. The share is 0 if there is none.
    private (IncarnationId Node, int Percent) FindDominant()
    {
        var (topNode, topRate, total) = (IncarnationId.None, 0L, _ownRate);
        foreach (var (node, (rate, _)) in _reports)
        {
            total += rate;
            if (rate > topRate)
                (topNode, topRate) = (node, rate);
        }
        if (topRate < LeastBatchesPerSecond)
            return default;
        var percent = (int)(100 * topRate / total);
        return percent >= context.Settings.FollowClientsPercent ? (topNode, percent) : default;
    }
}

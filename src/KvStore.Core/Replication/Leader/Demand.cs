namespace KvStore.Core.Replication.Leader;

/// <summary>
/// Finds the follower whose clients cause nearly all of the leader's work, as CockroachDB's leases follow the workload.
/// It counts batches, because each costs a follower one round trip.
/// </summary>
internal sealed class Demand(ReplicaContext context)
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
    public IncarnationId? Favourite => _sustained.IsOn && Percent > 0 ? _busiest : null;

    /// <summary>That follower's share of the load now; 0 if no follower has nearly all of it.</summary>
    public int Percent { get; private set; }

    public void OnReport(ClientLoad load) =>
        _reports[load.Replica] = (Math.Min(load.BatchesPerSecond, int.MaxValue), context.RunningMs);

    /// <summary>Reports this node's load to its leader, or as the leader compares the loads.</summary>
    public void Tick()
    {
        if (context.Settings.FollowClientsMs == 0)
            return;
        if (context.RunningMs - _measuredAtMs is >= IntervalMs and var passedMs)
            Measure(passedMs);
        var (top, total) = ((Node: IncarnationId.None, Rate: 0L), _ownRate);
        foreach (var (node, (rate, atMs)) in _reports)
        {
            if (context.RunningMs - atMs > ReportMs)
                _reports.Remove(node);
            else
                (top, total) = (rate > top.Rate ? (node, rate) : top, total + rate);
        }

        var percent = top.Rate < LeastBatchesPerSecond ? 0 : (int)(100 * top.Rate / total);
        Percent = context.Leader.IsActive && percent >= context.Settings.FollowClientsPercent ? percent : 0;
        if (!context.Leader.IsActive || (Percent > 0 && top.Node != _busiest))
            _sustained.Reset();
        if (Percent == 0)
        {
            _sustained.Drain(DrainFactor * context.TickMs, context.Settings.FollowClientsMs);
            return;
        }

        _busiest = top.Node;
        _sustained.Fill(context.TickMs);
    }

    private void Measure(long passedMs)
    {
        (_ownRate, Batches, _measuredAtMs) = (1_000 * Batches / passedMs, 0, context.RunningMs);
        var (self, leader) = (context.Identity.Incarnation, context.Leader);
        if (_ownRate > 0 && leader.Claim > 0 && leader.Leader != self
            && context.Has(Capability.ClientLoads))
            context.Outbox.SendWithoutData(leader.Leader, new ClientLoad(self, _ownRate));
    }
}

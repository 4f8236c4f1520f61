using System.Globalization;
using KvStore.Client;
using KvStore.Core.Replication.Consistency;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Checks.Liveness;

/// <summary>
/// From the healing to the verdict, every command through a healthy node succeeds within five seconds of its first
/// attempt, at every level but all. The recovery of a node that the healing has started does not count.
/// </summary>
internal sealed class MajorityServes(RunView view) : Invariant(view)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);

    private static readonly ConsistencyLevel[] Levels =
        [ConsistencyLevel.One, ConsistencyLevel.Leader, ConsistencyLevel.Quorum, ConsistencyLevel.Linearizable];

    private readonly List<Probe> _probes = [];
    private readonly HashSet<NodeProcess> _healed = [];
    private TimeSpan _recoveredAt;

    public override string Name => "a majority serves";

    public override bool Applies => View.Plan.Liveness is not null;

    public override void OnHealed()
    {
        foreach (var machine in View.Machines.Where(static m => m.IsHealthy))
        {
            _healed.Add(machine.Process!);
            _probes.AddRange(Levels.Select(level => new Probe(View, machine, level, OnAnswered)));
        }
        _probes.ForEach(static probe => probe.Send());
    }

    public override void OnRecovered(Machine machine)
    {
        if (_healed.Contains(machine.Process!))
            _recoveredAt = View.Now;
    }

    public override void AtCheckpoint(Machine machine)
    {
        if (View.Now == LivenessPlan.Forming && !machine.Process!.Replica!.Quorum.IsVoting)
            Fail($"{machine} has no vote before the first fault{ClusterReport.Of(View)}");
        _probes.ForEach(Check);
    }

    private void OnAnswered(Probe probe, Reply reply)
    {
        if (reply.IsError && reply.ToString().Contains("OOM", StringComparison.Ordinal))
            Fail($"out of memory: {probe}{ClusterReport.Of(View)}");
        Check(probe);
    }

    private void Check(Probe probe)
    {
        if (probe.WaitsSince is not { } since || View.Now > View.Plan.VerdictAt)
            return;
        Checked();
        if (View.Now - since <= Limit || View.Now - _recoveredAt <= Limit)
            return;
        var others = _probes.Where(p => p != probe && View.Now - p.WaitsSince > Limit / 2);
        Fail(string.Create(CultureInfo.InvariantCulture, $"no success since {since.TotalSeconds:0.0} s for {probe}")
            + ClusterReport.Of(View)
            + string.Concat(others.Select(static p => $"\n  also waiting: {p}")));
    }
}

using KvStore.Core;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Checks;

/// <summary>
/// Finds the periods in which level leader must behave as one node, whatever else fails. A period ends when another
/// node leads, when a leader loses its process or its data, and at a fork. Without faults the whole run is one period,
/// because a handover must lose nothing. So it is above level leader within the fault model, and if replies wait for
/// a copy while one node at a time is lost.
/// </summary>
internal sealed class StablePeriods(RunView view)
{
    public const string EndedByMerge = "a merge ended a stable period";

    public const string Gaps = "commands between stable periods";

    private readonly List<StablePeriod> _all = IsOnePeriod(view.Plan) ? [new(TimeSpan.Zero, IsFirst: true)] : [];

    // The greatest clock that each group has stamped.
    private readonly Dictionary<string, ulong> _clocks = [with(StringComparer.Ordinal)];
    private readonly List<Leader> _leaders = [];
    private bool _hasMergeEndedOne;

    public IReadOnlyList<StablePeriod> All => _all;

    /// <summary>The period that goes on now; null if there is none.</summary>
    public StablePeriod? Current => _all is [.., var last] && last.Until == TimeSpan.MaxValue ? last : null;

    public void OnAccepted(Written written, string group)
    {
        _clocks[group] = Math.Max(_clocks.GetValueOrDefault(group), written.Version.Clock);
        // It is the write of another leader, and wins over a deletion whose tombstone is gone.
        if (written.IsMerged && !IsOnePeriod(view.Plan))
        {
            _hasMergeEndedOne |= Current is not null;
            Current?.Until = view.Now;
            FindLeaders();
        }
    }

    /// <summary>Counts the parts of the run that an invariant has missed by judging only these periods.</summary>
    public void ReportGapsTo(Invariant judge)
    {
        judge.Excuse(view.Forks.Cause);
        judge.Excuse(_hasMergeEndedOne ? EndedByMerge : null);
        judge.Omit(Current is { IsFirst: true } ? null : Gaps);
    }

    /// <summary>Called after every event, since a second leader may last for only a few.</summary>
    public void Look()
    {
        if (IsOnePeriod(view.Plan) || !view.Plan.Workload.UsesLeader)
            return;
        if (HaveLeadersChanged())
        {
            Current?.Until = view.Now;
            FindLeaders();
        }
        if (view.Forks.Cause is not null)
            Current?.Until = view.Forks.At;
        else if (Current is null && _leaders.Count > 0 && _leaders.TrueForAll(static leader => leader.Prevails))
            _all.Add(new(view.Now, IsFirst: _clocks.Count == 0));
    }

    private static bool IsOnePeriod(RunPlan plan) =>
        plan.IsCalm || plan.HasOnlySingleLosses || (plan.NeedsMajority && !plan.HasDisasters);

    private bool HaveLeadersChanged()
    {
        var machines = view.Cluster.Machines;
        for (var i = 0; i < machines.Count; i++)
        {
            if (Leads(machines[i]) && !IsKnown(machines[i]))
                return true;
        }
        return _leaders.Exists(static leader => leader.IsGone || (leader.HasRival && !Leads(leader.Machine)));
    }

    private bool IsKnown(Machine machine)
    {
        foreach (var leader in _leaders)
        {
            if (leader.Machine == machine)
                return true;
        }
        return false;
    }

    private void FindLeaders()
    {
        var leading = view.Running.Where(Leads).ToList();
        _leaders.Clear();
        _leaders.AddRange(leading.Select(machine => new Leader(
            machine,
            machine.Process!.Replica!.Incarnation,
            _clocks.GetValueOrDefault(machine.Group),
            HasRival: leading.Exists(other => other != machine && other.Group == machine.Group))));
    }

    private static bool Leads(Machine machine) =>
        machine is { IsRunning: true, Process.Replica.Leadership.IsLeading: true };

    private sealed record Leader(Machine Machine, IncarnationId Incarnation, ulong EarlierClock, bool HasRival)
    {
        public bool IsGone => !Machine.IsRunning || Machine.Process!.Replica?.Incarnation != Incarnation;

        public bool Prevails => !HasRival && NodeInspection.ClockOf(Machine.Process!.Replica!) >= EarlierClock;
    }
}

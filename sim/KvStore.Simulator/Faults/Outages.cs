using KvStore.Simulator.Cluster;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Faults;

/// <summary>Records each <see cref="Outage"/>, and finds out when its node has returned.</summary>
internal sealed class Outages(SimulatedCluster cluster, EventQueue queue, Func<bool> isHealthy)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    /// <summary>A node that resumes looks healthy until it hears what it has missed.</summary>
    private static readonly TimeSpan Steady = TimeSpan.FromSeconds(1);

    private Outage? _last;

    public bool IsOneOpen => _last is { IsOver: false };

    /// <summary>A node begins to fail. All nodes serve, so the outage before is over.</summary>
    /// <param name="victim">Its machine.</param>
    /// <param name="backAt">When its process will run again.</param>
    public void Begin(Machine victim, TimeSpan backAt)
    {
        if (IsOneOpen)
            _last!.Until = queue.Now;
        var outage = _last = new(queue.Now, backAt);
        victim.Outages.Add(outage);
        var (wasLeading, steadyFrom) = (Leads(victim), backAt);
        Look();

        void Look()
        {
            if (outage.IsOver)
                return;
            if (wasLeading && cluster.GroupOf(victim).Exists(other => other != victim && Leads(other)))
                outage.SucceededAt ??= queue.Now;
            if (queue.Now > backAt && !HasReturned(victim))
                steadyFrom = queue.Now;
            if (queue.Now >= steadyFrom + Steady)
                outage.Until = queue.Now;
            else
                queue.After(Interval, Look);
        }
    }

    private static bool Leads(Machine machine) =>
        machine is { IsRunning: true, Process.Replica.Leadership.IsLeading: true };

    private bool HasReturned(Machine victim)
    {
        if (!isHealthy() || !cluster.Machines.All(ReachesAll))
            return false;
        var leaders = cluster.GroupOf(victim).Select(static m => m.Process!.Replica!.Leadership.LeaderName);
        return leaders.Distinct(StringComparer.Ordinal).ToList() is [not null];
    }

    private bool ReachesAll(Machine machine)
    {
        var state = machine.Process!.Membership.State;
        return state.Members.Count == cluster.Machines.Count && state.Unreachable.Count == 0;
    }
}

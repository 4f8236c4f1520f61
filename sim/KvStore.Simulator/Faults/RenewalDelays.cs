using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Faults;

/// <summary>
/// Waits until a renewal is undecided, and then delays the votes until the old deadline has passed. Faults at
/// random times seldom do that: most leave a majority, which commits the entry within a failover.
/// </summary>
internal sealed class RenewalDelays(RunPlan plan, SimulatedCluster cluster, EventQueue queue, Action<Fault> inject)
{
    /// <summary>Gives the sweep time to find the values.</summary>
    private const int OverdueMs = 500;

    /// <summary>Within this time after the delay, the voters may still be fetching values from the leader.</summary>
    private const int FetchMs = 50;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(1);

    /// <summary>Arms the fault for a renewal whose old deadline is within the second half of its duration.</summary>
    public bool Await(Fault fault)
    {
        if (cluster.Running.FirstOrDefault(m => Renews(m.Process!.Replica, fault.Duration)) is { } leader)
            Delay(fault with { Duration = fault.Duration + TimeSpan.FromMilliseconds(OverdueMs) }, leader);
        else if (queue.Now < plan.Faulty)
            queue.After(PollInterval, () => Await(fault));
        return true;
    }

    private static bool Renews(Replica? replica, TimeSpan within)
    {
        if (replica?.Quorum.Sequencer.Undecided?.Entry is not { } entry)
            return false;
        for (var records = entry.Records.Span; !records.IsEmpty;)
        {
            var name = EntryRecord.Read(ref records, entry.Origin).Key;
            if (StorageKey.Parse(name) is { IsExpiry: true } or { IsFieldDeadline: true }
                && NodeInspection.KeyspaceOf(replica).TryGet(name, out var old)
                && (old.ExpiresAtMs - replica.NowMs) / within.TotalMilliseconds is > 0.5 and <= 1)
                return true;
        }
        return false;
    }

    private void Delay(Fault fault, Machine leader)
    {
        var group = cluster.Machines.Where(m => m.Group == leader.Group).ToList();
        foreach (var follower in group.Where(m => m != leader))
        {
            foreach (var other in group.Where(m => m != follower))
                inject(fault with { Kind = FaultKind.Clog, Machine = follower.Index, Other = other.Index });
        }
        if (fault.Other % 2 == 0)
            return;
        var kill = fault with { Kind = FaultKind.Kill, Machine = leader.Index };
        queue.After(fault.Duration + TimeSpan.FromMilliseconds(fault.Value % FetchMs), () => inject(kill));
    }
}

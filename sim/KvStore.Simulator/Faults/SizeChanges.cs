using KvStore.Core.Replication;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Coverage;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Faults;

/// <summary>Adds and retires nodes as an operator does, without a restart of those that stay.</summary>
internal sealed class SizeChanges(
    SimulatedCluster cluster, Procedures procedures, SimulatedOperator admin, CoverageCounts coverage)
{
    private List<Machine> Wanted => [.. cluster.Machines.Where(static m => m.IsWanted)];

    public IEnumerable<Func<bool>> Resize(Fault fault)
    {
        var (size, random) = (fault.Value, new Random(fault.Other));
        cluster.Operator.Unfinished = $"the change to {size} nodes";
        yield return AllVote;
        while (Wanted.Count < size)
        {
            var (added, voters) = (cluster.Add(), random.GetItems<int>([1, 3, 5], 1)[0]);
            added.Configure = settings => settings with { LeastVoters = voters, MayFoundDatabase = false };
            cluster.Start(added);
            yield return procedures.After(fault.Duration);
        }
        while (Wanted.Count > size)
        {
            foreach (var step in Retire(Wanted[random.Next(Wanted.Count)]))
                yield return step;
        }
        yield return AllVote;
        cluster.Operator.Unfinished = null;
        coverage.Hit($"the size changed to {size}");
    }

    /// <summary>Whether all wanted nodes serve, and have installed the same voters: themselves.</summary>
    public bool AllVote() => AreVoters(Wanted);

    // Each command is repeated until it shows, since its node may crash first.
    private IEnumerable<Func<bool>> Retire(Machine retired)
    {
        var others = Wanted.FindAll(m => m != retired);
        while (!AreVoters(others))
        {
            admin.Send(others[0], $"KVDATA VOTERS REMOVE {retired.Name}");
            yield return procedures.After(TimeSpan.FromMilliseconds(500));
        }
        (retired.IsWanted, others[0].MayFound) = (false, true);
        if (retired.IsRunning)
            _ = retired.Process!.DrainAndLeaveAsync();
        yield return () => !retired.IsRunning;
        while (!others.TrueForAll(m => Serving(m)?.Status.Registry.Current.All(e => e.Name != retired.Name) == true))
        {
            admin.Send(others[0], $"KVDATA FORGET {retired.Name}");
            yield return procedures.After(TimeSpan.FromMilliseconds(500));
        }
    }

    private static bool AreVoters(List<Machine> machines) => machines.TrueForAll(
        m => Serving(m) is { Quorum: { IsVoting: true, PendingVoters: null } } replica
            && replica.Status.Registry.Current.Count(static e => e.Votes) == machines.Count);

    private static Replica? Serving(Machine machine) =>
        machine is { IsRunning: true, Process.Replica: { Ready: true } replica } ? replica : null;
}

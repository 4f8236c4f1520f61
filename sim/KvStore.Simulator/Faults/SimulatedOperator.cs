using KvStore.Core.Replication;
using KvStore.Core.Replication.Membership;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Coverage;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Faults;

/// <summary>Sends an operator's commands: those of the schedule, and remedies once the faults are over.</summary>
internal sealed class SimulatedOperator(
    SimulatedCluster cluster, EventQueue queue, FaultModel model, DiskDamage damage, CoverageCounts coverage)
{
    public const string Chose = "an operator chose one of two databases";

    private const int OperatorPatience = 6;

    /// <summary>A minute: by then two clusters that can become one by themselves have.</summary>
    private const int HealPatience = 12;

    private static readonly TimeSpan OperatorInterval = TimeSpan.FromSeconds(5);

    /// <summary>Begins to apply the remedies of docs/operations/cluster.md.</summary>
    public void BeginOversight() => queue.After(OperatorInterval, () => Oversee(withoutCluster: 0, apart: 0));

    /// <summary>Sends a command that gives up no data, if the node can run it now.</summary>
    public void Send(Machine at, string command)
    {
        if (at is { IsRunning: true, Process.Replica.Ready: true } && at.Process.Lifetime.PausedUntil <= queue.Now)
            at.Process.Tell(queue, $"{command}\n");
    }

    public bool Operate(Fault fault, Machine machine)
    {
        if (machine.Process is not { Lifetime.IsAlive: true, Replica: { Ready: true } replica } process)
            return false;
        switch (fault.Kind)
        {
            case FaultKind.Snapshot:
                process.Tell(queue, "BGSAVE\n");
                return true;
            case FaultKind.Repair:
                process.Tell(queue, "KVDATA REPAIR\n");
                return true;
            default:
                var away = replica.Status.Replicas.Where(static r => r.State == ReplicaState.Away).ToList();
                return away.Count > 0 && Forget(machine, away[fault.Other % away.Count].Name);
        }
    }

    public bool ChangeVoters(Machine machine, Machine other)
    {
        if (machine.Process is not { Lifetime.IsAlive: true, Replica: { Ready: true } replica } process)
            return false;
        if (replica.Status.Replicas.FirstOrDefault(r => r.Name == other.Name && r.AwayMs == 0) is not { } changed)
            return false;
        process.Tell(queue, $"KVDATA VOTERS {(changed.Votes ? "REMOVE" : "ADD")} {changed.Name}\n");
        return true;
    }

    public bool MoveLeader(Machine machine, Machine successor) =>
        machine.Process is { Lifetime.IsAlive: true, Replica: { Ready: true } replica } process
        && process.Lifetime.PausedUntil <= queue.Now
        && replica.Leadership.MoveTo(successor.Name) is null;

    public bool Forget(Machine at, string name)
    {
        // A paused node would run the command later, when other replicas may be away.
        if (at.Process!.Replica is not { } replica
            || !model.MayForget(replica, name)
            || (!model.AllowsDisasters && at.Process.Lifetime.PausedUntil > queue.Now))
            return false;
        foreach (var away in replica.Status.Replicas.Where(r => r.Name == name && r.State == ReplicaState.Away))
            cluster.Operator.Forgot(away.ReplicaId);
        at.Process.Tell(queue, $"KVDATA FORGET {name}\n");
        return true;
    }

    private void Oversee(int withoutCluster, int apart)
    {
        var hasCluster = cluster.Running.Any(static m => m.Process!.Membership.State.Members.Count > 0);
        withoutCluster = hasCluster || HasMajorityWithData() ? 0 : withoutCluster + 1;
        model.Look();
        if (withoutCluster == OperatorPatience && FirstSeed() is { } first)
        {
            coverage.Hit("the first seed was started again, since no majority was left");
            cluster.Kill(first);
            if (first.Disk is null)
                model.OnDestroyed(first);
            cluster.Start(first, asFounder: true);
            withoutCluster = 0;
        }
        var greatest = TheGreatest();
        apart = greatest is not null && HasTwoClusters(greatest) ? apart + 1 : 0;
        if (apart >= (cluster.Operator.HasSplitHistory ? 2 : HealPatience))
        {
            coverage.Hit("an operator made one of two clusters");
            greatest!.Process!.Tell(queue, "KVCLUSTER HEAL\n");
            apart = 0;
        }
        ChooseDatabase();
        var wanted = cluster.Machines.Where(static m => m.IsWanted);
        foreach (var group in wanted.GroupBy(static m => m.Group, StringComparer.Ordinal))
        {
            GoOnWithoutCompleteCopy([.. group]);
            AcceptDamageOfLastCopy([.. group]);
        }
        // After a mishap, kv keep must suffice.
        if (!cluster.Operator.HasSplitHistory)
            ForgetTheReplaced();
        DiskDamage.AnswerQuestions(cluster, queue, coverage);
        queue.After(OperatorInterval, () => Oversee(withoutCluster, apart));
    }

    // Such nodes must found a cluster by themselves.
    private bool HasMajorityWithData()
    {
        var complete = cluster.Running.Select(static m => m.Process!.Replica).OfType<Replica>()
            .Where(static r => r.Status.IsComplete).ToList();
        return complete.Exists(replica =>
        {
            var voters = replica.Status.Registry.Current.Where(static e => e.Votes)
                .Concat(replica.Status.Registry.ReservedVotes).ToList();
            var running = voters.Count(voter => complete.Exists(r => r.Status.ReplicaId == voter.ReplicaId));
            return running > 1 && 2 * running > Math.Max(voters.Count, replica.Administration.LeastVoters);
        });
    }

    // In memory, preferably one whose data can be spared.
    private Machine? FirstSeed() => cluster.Machines.Where(static m => m is { IsWanted: true, IsSpare: false })
        .MaxBy(m => m.Disk is not null || model.MayLoseData(m));

    // Two clusters become one by themselves where both sides know that they are of one database. A node that began anew
    // in memory and founded a cluster is a stranger to the others: then it takes an operator.
    private bool HasTwoClusters(Machine greatest)
    {
        var members = greatest.Process!.Membership.State.Members;
        return cluster.Running.Any(
            m => m.Process!.Membership.State.Members.Count > 0
                && !members.Any(member => member.UniqueAddress == m.Process!.Membership.SelfUniqueAddress));
    }

    private void ChooseDatabase()
    {
        var kept = cluster.Running.FirstOrDefault(
            static m => m.Process!.Replica is { Ready: true, Administration.Rival.IsPreferred: false });
        // Only once: a node may refuse, and say to keep the other side.
        if (cluster.Operator.Favourite is { IsRunning: true, Process.Replica.Administration.Rival: not null } favourite)
            (kept, cluster.Operator.Favourite) = (favourite, null);
        if (kept is null)
            return;
        coverage.Hit(Chose);
        cluster.Operator.Kept(kept);
        kept.Process!.Tell(queue, "KVDATA KEEP\n");
    }

    // Follows the nodes' advice once all of a group run, and none has a complete keyspace.
    private void GoOnWithoutCompleteCopy(List<Machine> group)
    {
        var replicas = group.ConvertAll(static m => m.Process?.Replica);
        if (replicas.Exists(static r => r is null or { Persistence.IsRecovering: true }))
            return;
        // A copy that has begun to drop writes may lack the keys that those replaced.
        if (replicas.Exists(static r => r is { Status.IsComplete: true, Administration.AwaitsConsent: false }))
            return;
        if (replicas.TrueForAll(static r => r!.Administration.AwaitsSeeds))
            group.ForEach(StopWaitingForSeeds);
        else if (!replicas.Exists(static r => r!.Persistence.Rollback is { IsRunning: true, Obstacle: null }))
            AcceptLargestPart(group.Select(static m => m.Process!));
    }

    // All nodes run, and none has a complete copy of its database, so none can ever repair it.
    private void AcceptDamageOfLastCopy(List<Machine> group)
    {
        var replicas = group.ConvertAll(static m => m.Process?.Replica);
        if (replicas.Exists(static r => r is null or { Persistence.IsRecovering: true }))
            return;
        var intact = replicas.Where(static r => r is { Status.IsComplete: true, Persistence.NeedsDonor: false })
            .Select(static r => r!.Status.Registry.Generation).ToList();
        foreach (var machine in group)
        {
            if (machine.Process!.Replica is not { Persistence.NeedsDonor: true } replica)
                continue;
            if (replica.Administration.AwaitedMajority is null || intact.Contains(replica.Status.Registry.Generation))
                continue;
            coverage.Hit("an operator accepted the damage of a last copy");
            cluster.Kill(machine);
            damage.Accept(machine);
            cluster.Start(machine);
        }
    }

    private void StopWaitingForSeeds(Machine machine)
    {
        coverage.Hit("an operator turned wait-for-seeds off");
        var configure = machine.Configure;
        machine.Configure = settings => configure(settings) with { WaitsForSeeds = false };
        cluster.Kill(machine);
        cluster.Start(machine);
    }

    private void AcceptLargestPart(IEnumerable<NodeProcess> group)
    {
        var asking = group.Where(static p => p.Replica!.Administration.AwaitsConsent);
        if (asking.MaxBy(static p => p.Replica!.Data.EntryCount) is not { } largest)
            return;
        coverage.Hit("an operator accepted a part of a load");
        cluster.Operator.AcceptedParts[largest] = largest.Replica!.Administration.AwaitedMajority!;
        largest.Tell(queue, "KVDATA KEEP\n");
    }

    private Machine? TheGreatest() =>
        cluster.Running.Where(static m => m.Process!.Membership.State.Members.Count > 0)
            .MaxBy(static m => m.Process!.Membership.State.Members.Count);

    // A disk that was replaced took a store with it, and only an operator knows that it does not come back.
    private void ForgetTheReplaced()
    {
        foreach (var machine in cluster.Running.Where(static m => m is { IsWanted: true, IsSpare: false }))
        {
            // Other groups may not serve before this one has made the first slot map, which waits for every voter.
            if (cluster.GroupOf(machine).Exists(static m => m.IsWanted && m.Process?.Replica is not { Ready: true }))
                continue;
            if (ForgetsByItself(machine.Process!.Replica!))
                continue;
            foreach (var replica in machine.Process!.Replica!.Status.Replicas)
            {
                if (replica is { State: ReplicaState.Away, AwayMs: > 10_000 } && Forget(machine, replica.Name))
                    return;
            }
        }
    }

    // Voters in doubt wait for a lost disk until an operator gives it up.
    private bool ForgetsByItself(Replica replica) => replica.Administration.Settings.ForgetAfterMs > 0
        && replica.Quorum.MissingMajority is null
        && 2 * cluster.Running.Count(m => m.Process!.Replica is { Quorum.IsVoting: true } voter
            && voter.Status.Registry.Hash == replica.Status.Registry.Hash) > replica.Quorum.Electorate.Size;
}

using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Messages;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Checks.Leading;

/// <summary>
/// A node that is cut off from all others answers within three seconds, unless it is paused or its disk stalls. If
/// the leader's failure is the only fault, every node does. With groups, each command for another group may take six
/// seconds more, and a move, which holds commands, ends the promise. Above level leader, a node without a majority
/// also waits for the consistency timeout.
/// </summary>
internal sealed class FailoverIsQuick(RunView view) : Invariant(view)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(3);

    /// <summary>Two seconds to notice a silent node, three to wait for its group, and one to spare.</summary>
    private static readonly TimeSpan RoutedLimit = TimeSpan.FromSeconds(6);

    private readonly bool _hasFailoversOnly = LeaderPlan.HasFailoversAndMovesOnly(view.Plan);

    private readonly bool _hasSlowDisks = view.Plan.Disks.StallProbability > 0
        || view.Plan.Cold is { SlowReads: > 0 } or { BadReads: > 0 } or { FaultInterval.Ticks: > 0 }
        || view.Plan.Liveness?.Faults.Any(
            static fault => fault.Kind is LastingKind.SlowDisk or LastingKind.HungDisk or LastingKind.FullDisk) == true
        || view.Plan.Schedule.Any(
            static fault => fault is { Kind: FaultKind.DiskStall or FaultKind.DiskFull }
                or { Kind: FaultKind.FailInMove, InMove.Kind: FaultKind.DiskStall });

    private TimeSpan _mapChangedAt;
    private TimeSpan _firstMajorityAt = TimeSpan.MaxValue;

    public override string Name => "failover is quick";

    public override bool Applies => View.Plan is { Workload.UsesLeader: true, IsCalm: false };

    public override void OnMapChanged(Machine machine, SlotMap map) => _mapChangedAt = View.Now;

    public override void AtCheckpoint(Machine machine)
    {
        if (_firstMajorityAt == TimeSpan.MaxValue && HasMajorityInEachGroup())
            _firstMajorityAt = View.Now;
    }

    public override void OnReturned(ClientOperation operation)
    {
        if (CollectionCommands.Blocks(operation.Arguments) || (!_hasFailoversOnly && !WasCutOff(operation)))
            return;
        // A node without a peer waits one leader timeout for a copy.
        var copyMs = View.Plan.HasCopies ? View.Plan.Replica.LeaderTimeoutMs : 0;
        var waited = View.Now - operation.Call - TimeSpan.FromMilliseconds(copyMs);
        Checked();
        if (waited > Limit && waited > Limit + WaitForVoters(operation) + (RoutedLimit * CountRouted(operation)))
            FailUnless(ExcuseOf(operation), $"a command waited for {waited.TotalMilliseconds:0} ms: {operation}");
        else if (waited > Limit / 3)
            View.Coverage.Hit("check commands that waited for a failover");
    }

    private string? ExcuseOf(ClientOperation late) =>
        _mapChangedAt >= late.Call || View.Running.Any(static m => m.Process!.Replica?.Groups.Map.Move is not null)
            ? "a command was late during a move"
            : _hasSlowDisks && !_hasFailoversOnly ? "a command was late in a run with disk faults" : null;

    // Without enough voters, each command of a pipeline may wait for them in turn.
    private TimeSpan WaitForVoters(ClientOperation operation) =>
        View.Plan.Workload.IsStrong && !operation.IsWeak && MayLackVoters(operation)
            ? TimeSpan.FromMilliseconds(View.Plan.Replica.QuorumTimeoutMs) * SentWith(operation).Count()
            : TimeSpan.Zero;

    private bool MayLackVoters(ClientOperation operation)
    {
        var needsEveryVoter = View.Plan.GroupSize < 3 || View.Plan.Workload.Level == ConsistencyLevel.All;
        if (needsEveryVoter || !_hasFailoversOnly)
            return true;
        // The founder of a new database serves while the other voters still load.
        if (operation.Call < _firstMajorityAt)
            return true;
        return operation.Call < View.Cluster.Machines[operation.Machine].FailedUntil;
    }

    private bool HasMajorityInEachGroup() => View.Plan.Groups <= View.Running
        .Where(static machine => machine.Process!.Replica is { Quorum.IsVoting: true })
        .CountBy(static machine => machine.Group, StringComparer.Ordinal)
        .Count(voters => voters.Value > View.Plan.GroupSize / 2);

    // The commands of a round are answered together. A flush has no key, and goes to every group.
    private int CountRouted(ClientOperation operation)
    {
        if (View.Plan.Groups == 1)
            return 0;
        // Such a client may go on at a node of any group.
        if (View.Plan.Clients.ElementAt(operation.Client).Resumes)
            return SentWith(operation).Count();
        var groups = View.Cluster.Machines[operation.Machine].Process!.LastReplica?.Groups;
        return SentWith(operation)
            .Count(o => !KeysOf(o).Any()
                || KeysOf(o).Any(key => groups?.Served.Contains(Covering.PlaceOf(key, groups.Map)) != true));
    }

    private IEnumerable<ClientOperation> SentWith(ClientOperation operation) =>
        View.History.Operations.Where(o => o.Client == operation.Client && o.Call == operation.Call);

    private static IEnumerable<string> KeysOf(ClientOperation operation) => operation.Arguments.Where(
        static word => word.Contains('{', StringComparison.Ordinal)
            || word.StartsWith(LeaderCommands.Private, StringComparison.Ordinal));

    private bool WasCutOff(ClientOperation operation)
    {
        var (cluster, machine) = (View.Cluster, View.Cluster.Machines[operation.Machine]);
        return machine.Process!.Lifetime.PausedUntil < operation.Call
            && machine.EarlierPauseEnd < operation.Call
            && cluster.Machines.All(
                other => other == machine || cluster.Network.CutSince(other.Name, machine.Name) <= operation.Call);
    }
}

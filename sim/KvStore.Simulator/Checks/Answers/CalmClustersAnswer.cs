using KvStore.Core.Replication.Consistency;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Checks.Answers;

/// <summary>
/// Once a cluster without faults has formed, no command fails because of the cluster, however clients contend for keys.
/// Errors that the command itself causes, such as WRONGTYPE, are allowed. Above level leader, the same holds at the
/// other nodes if the leader's death or isolation is the only fault.
/// </summary>
internal sealed class CalmClustersAnswer(RunView view) : Invariant(view)
{
    /// <summary>The codes of the errors that the cluster causes.</summary>
    public static readonly string[] Failures =
    [
        "TIMEOUT", "NOQUORUM", "NOLEADER", "LOADING", "MISCONF", "SESSIONLOST", "CLUSTERDOWN", "TRYAGAIN", "MOVED",
        "READONLY",
    ];

    /// <summary>A node that was cut off may have been downed, and is back within this time.</summary>
    private static readonly TimeSpan Rejoining = TimeSpan.FromSeconds(10);

    private TimeSpan _formedAt = TimeSpan.MaxValue;

    public override string Name => "no failure without a fault";

    public override bool Applies => View.Plan is { IsCalm: true, HasBadLinks: false } || HidesFailovers;

    // The other voters must be a majority, and level all needs the leader too.
    private bool HidesFailovers =>
        View.Plan is { Groups: 1, Nodes: > 2, Workload: { IsStrong: true, Level: not ConsistencyLevel.All } }
        && LeaderPlan.HasFailoversOnly(View.Plan);

    public override void AtCheckpoint(Machine machine)
    {
        if (_formedAt == TimeSpan.MaxValue && HasFormed())
            _formedAt = View.Now;
    }

    public override void OnReturned(ClientOperation operation)
    {
        if (operation.Call < _formedAt || (!View.Plan.IsCalm && (operation.IsWeak || WasAtFailedNode(operation))))
            return;
        // A node that is being restarted refuses what was already on its way.
        if (View.Cluster.Machines[operation.Machine].Process!.IsStopping
            && operation.Reply?.ToString().Contains("shutting down", StringComparison.Ordinal) == true)
            return;
        // At level one, clients also send malformed requests, which may close the connection.
        var hasFailed = operation.Reply is { } reply
            ? reply.IsError && Array.Exists(Failures, code => reply.ToString().Contains(code, StringComparison.Ordinal))
            : View.Plan.Workload.Level != ConsistencyLevel.One
                && !CollectionCommands.BlocksForever(operation.Arguments);
        Checked();
        if (hasFailed)
            Fail($"a command failed in a cluster without faults: {operation}");
    }

    public override void AtEnd()
    {
        if (View.Plan.IsCalm && _formedAt > View.Plan.Faulty)
            Fail("the cluster did not form while its clients ran");
    }

    private bool WasAtFailedNode(ClientOperation operation) =>
        operation.Call < View.Cluster.Machines[operation.Machine].FailedUntil + Rejoining;

    private bool HasFormed() =>
        View.Plan.Workload.Level == ConsistencyLevel.Leader || View.Cluster.Running.Count(
            m => m.Process!.Replica is { Quorum.IsVoting: true } replica
                && replica.Status.Registry.Current.Count(static e => e.Votes) == View.Plan.GroupSize)
            == View.Plan.Nodes;
}

using KvStore.Core.Replication.Consistency;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Answers;

/// <summary>
/// Once a cluster without faults has formed, no command fails because of the cluster, however clients contend for keys.
/// Errors that the command itself causes, such as WRONGTYPE, are allowed.
/// </summary>
internal sealed class CalmClustersAnswer(RunView view) : Invariant(view)
{
    private static readonly string[] Failures =
        ["TIMEOUT", "NOQUORUM", "NOLEADER", "LOADING", "MISCONF", "SESSIONLOST", "CLUSTERDOWN", "TRYAGAIN", "MOVED"];

    private TimeSpan _formedAt = TimeSpan.MaxValue;

    public override string Name => "no failure without a fault";

    public override bool Applies => View.Plan.IsCalm;

    public override void AtCheckpoint(Machine machine)
    {
        if (_formedAt == TimeSpan.MaxValue && HasFormed())
            _formedAt = View.Now;
    }

    public override void OnReturned(ClientOperation operation)
    {
        if (operation.Call < _formedAt)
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
        if (_formedAt > View.Plan.Faulty)
            Fail("the cluster did not form while its clients ran");
    }

    private bool HasFormed() =>
        View.Plan.Workload.UsesLeader || View.Cluster.Running.Count(
            m => m.Process!.Replica is { Quorum.IsVoting: true } replica
                && replica.Status.Registry.Current.Count(static e => e.Votes) == View.Plan.GroupSize)
            == View.Plan.Nodes;
}

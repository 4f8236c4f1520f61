using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;
using KvStore.Simulator.Checks.Answers;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Checks.Leading;

// No outcome at a survivor is unknown, so the checks of histories decide whether each command took effect exactly once:
// * strings, counters, and their pipelines, transactions and scripts: LeaderIsLinearizable, WatchedKeysAreUnchanged;
// * transactions and scripts across keys: TransactionsAreSerializable, BankKeepsItsTotal;
// * queues and blocked pops: ElementsAreDeliveredOnce, CollectionsAtRest, WaitersAreServed;
// * search indexes: IndexChangesStay.

/// <summary>
/// While one node at a time fails, each command at another node gets exactly one reply, which is no error of the
/// cluster. A node counts as failed until it has returned (<see cref="Outage"/>). A client that resumes gets that
/// at any node, its own failed one included.
/// </summary>
internal sealed class SurvivorsSeeOneRedis(RunView view) : Invariant(view)
{
    private static readonly string[] Failures = [.. CalmClustersAnswer.Failures, "NOREPLICAS", "UNBLOCKED"];

    /// <summary>A new cluster has no majority yet. The first loss comes a second after this.</summary>
    private static readonly TimeSpan Forming = TimeSpan.FromSeconds(5);

    private readonly bool[] _resumes = [.. view.Plan.Clients.Select(static client => client.Resumes)];

    public override string Name => "survivors see one Redis";

    // Level all needs the failed node too.
    public override bool Applies =>
        View.Plan is { HasOnlySingleLosses: true, Workload.Level: not ConsistencyLevel.All };

    public override void OnReturned(ClientOperation operation)
    {
        var isAtFailedNode = View.OutageDuring(operation) is not null && !_resumes[operation.Client];
        if (operation.Call < Forming || isAtFailedNode || IsAbandoned(operation))
            return;
        if (operation.Reply is null)
            Fail($"a surviving node closed the connection, or did not reply in time: {operation}");
        if (MayBeAtLevelOneElsewhere(operation) && Omit("writes at level one that a node of another group has run"))
            return;
        var isLongRead = operation.Reply!.ToString().Contains(Errors.LongReadLost, StringComparison.Ordinal);
        if (isLongRead && Omit("reads above 4 KiB whose key has changed before they are resumed"))
            return;
        if (HasFailed(operation))
            Fail($"a command failed at a surviving node: {operation}");
        if (!View.Machines.Any(machine => machine.Outages.Exists(outage => operation.Call <= outage.Until)))
            return;
        Checked();
        View.Coverage.Hit("check a survivor's command during an outage");
    }

    public override void AtCheckpoint(Machine machine)
    {
        if (View.History.SurplusReply is { } surplus)
            Fail($"a client got a reply too many: {surplus}");
    }

    // With kv.consistency.local = all, any replica of that group runs a plain write, and leaves no receipt.
    private bool MayBeAtLevelOneElsewhere(ClientOperation operation) =>
        View.Plan is { Groups: > 1, Workload: { HasDefaultLevels: true, Local: LocalCommands.All } }
        && operation.Reply!.ToString().Contains("a node of the key's group failed", StringComparison.Ordinal);

    private static bool IsAbandoned(ClientOperation operation) =>
        operation.Reply is null && CollectionCommands.BlocksForever(operation.Arguments);

    private static bool HasFailed(ClientOperation operation)
    {
        if (operation.Outcome != Outcome.Failed)
            return operation.Outcome == Outcome.Unknown;
        var error = operation.Reply!.ToString();
        return Array.Exists(Failures, code => error.Contains(code, StringComparison.Ordinal));
    }
}

using KvStore.Simulator.Checks.Answers;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Linearizability;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Checks.Leading;

/// <summary>
/// Without faults, a cluster at level leader behaves as one node. Each key's history is linearizable, transactions and
/// scripts are atomic across keys, and a transaction commits only if its watched key is unchanged.
/// </summary>
internal sealed class LeaderIsLinearizable(RunView view) : Invariant(view)
{
    // The read that followed each client's last WATCH.
    private readonly Dictionary<int, ClientOperation> _watched = [];
    private readonly Dictionary<RunView, Written> _last = [];

    public override string Name => "the leader is linearizable";

    public override bool Applies => View.Plan is { IsCalm: true, Workload.UsesLeader: true };

    // A history shows a missed write only if a client uses that key in time, so each handover is also checked directly.
    public override void OnAccepted(Written written)
    {
        var group = View.Of(written);
        if (_last.TryGetValue(group, out var last) && last.Origin != written.Origin)
        {
            Checked();
            var status = View.Cluster.Running.Select(static m => m.Process!.Replica)
                .First(replica => replica?.Incarnation == written.Origin)!.Status;
            if (Math.Max(status.Vector()[last.Origin].Number, status.Collected[last.Origin].Number) < last.Number)
                Fail($"a new leader accepted {written} without the old leader's {last}");
        }
        _last[group] = written;
    }

    public override void OnReturned(ClientOperation operation)
    {
        if (operation is not { Outcome: Outcome.Ok, Arguments: [var command, var key, ..] })
            return;
        if (key.StartsWith(LeaderCommands.Twin, StringComparison.Ordinal))
            CheckTwins(operation);
        else if (command == "WATCH")
            _watched[operation.Client] = View.History.Operations[operation.Id + 1];
        else if (command == "SET" && key.StartsWith(LeaderCommands.Watched, StringComparison.Ordinal))
            CheckWatch(_watched[operation.Client], Previous(operation));
    }

    public override void AtEnd()
    {
        if (View.Plan.Workload.Collections)
            return;
        foreach (var (key, calls) in QuorumIsLinearizable.Split(View, isConditional: true))
        {
            Check(new KeySegments(
                key, calls, MachineClock.Beginning.ToUnixTimeMilliseconds(), OneNodeIsLinearizable.EarlyMs(View.Plan)));
        }
    }

    private void CheckTwins(ClientOperation operation)
    {
        if (operation.Reply!.Items is [var a, var b] && a.ToString() != b.ToString())
            Fail($"half of a transaction is visible: {operation}");
        if (operation.Arguments is ["INCR", [.., 'b']] && !HaveSameReply(Previous(operation), operation))
            Fail($"a transaction was not atomic: {Previous(operation)} and {operation}");
    }

    private void CheckWatch(ClientOperation afterWatch, ClientOperation inTransaction)
    {
        View.Coverage.Hit("check watched transactions committed");
        if (!HaveSameReply(afterWatch, inTransaction))
            Fail($"a transaction committed although its watched key had changed: {afterWatch}, then {inTransaction}");
    }

    private ClientOperation Previous(ClientOperation operation) => View.History.Operations[operation.Id - 1];

    private static bool HaveSameReply(ClientOperation one, ClientOperation other) =>
        one.Reply?.ToString() == other.Reply?.ToString();
}

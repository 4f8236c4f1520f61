using System.Text;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Checks.Leading;

/// <summary>
/// Forwarding is causal under all faults: after SET and APPEND on a key that nobody else uses, GET returns both values.
/// The leader must have seen the gateway's SET, and the gateway the leader's APPEND.
/// </summary>
internal sealed class ClientsSeeTheirWrites(RunView view) : Invariant(view)
{
    private readonly Dictionary<int, TimeSpan> _rebuiltAt = [];

    public override string Name => "clients see their writes";

    public override void OnRebuildBegun(Machine machine) => _rebuiltAt[machine.Index] = View.Now;

    public override void OnReturned(ClientOperation operation)
    {
        if (operation is not { Outcome: Outcome.Ok, Arguments: ["GET", var key] }
            || !key.StartsWith(LeaderCommands.Private, StringComparison.Ordinal)
            || View.Plan.Workload.FlushRarity > 0
            || _rebuiltAt.GetValueOrDefault(operation.Machine) >= operation.Call)
            return;
        var (set, append) = (View.History.Operations[operation.Id - 2], View.History.Operations[operation.Id - 1]);
        if (set.Outcome != Outcome.Ok || append.Outcome != Outcome.Ok)
            return;
        View.Coverage.Hit("check clients saw their writes");
        if (Encoding.UTF8.GetString(operation.Reply!.Bytes.Span) != set.Arguments[2] + append.Arguments[2])
            Fail($"a write is missing from {operation}, after {set} and {append}");
    }
}

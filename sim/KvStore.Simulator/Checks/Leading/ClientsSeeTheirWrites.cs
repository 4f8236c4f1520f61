using System.Text;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Checks.Leading;

/// <summary>
/// Forwarding is causal under all faults: after SET and APPEND on a key that nobody else uses, GET returns both values.
/// The leader must have seen the gateway's SET, and the gateway the leader's APPEND.
/// </summary>
internal sealed class ClientsSeeTheirWrites(RunView view) : Invariant(view)
{
    private readonly Dictionary<int, TimeSpan> _rebuiltAt = [];
    private readonly List<ClientOperation> _flushes = [];
    private VersionStamp _flushVersion;

    public override string Name => "clients see their writes";

    public override bool Applies => View.Plan.Workload is { UsesLeader: true, Collections: false };

    private bool HasCopiesOfAll => View.Plan is { AcknowledgesByMajority: true, Workload.HasLevelOneCommands: false };

    public override void OnRebuildBegun(Machine machine) => _rebuiltAt[machine.Index] = View.Now;

    public override void OnAccepted(Written written)
    {
        if (written is { Kind: RecordKind.Flush, Flush.Database: null or 0 } && written.Version > _flushVersion)
            _flushVersion = written.Version;
    }

    public override void OnCalled(ClientOperation operation)
    {
        if (operation.Command == "FLUSHDB" || (operation.Command == "FLUSHALL" && View.Plan.Groups > 1))
            _flushes.Add(operation);
    }

    public override void OnReturned(ClientOperation operation)
    {
        if (operation is not { Outcome: Outcome.Ok, Arguments: ["GET", var key] }
            || !key.StartsWith(LeaderCommands.Private, StringComparison.Ordinal)
            || _rebuiltAt.GetValueOrDefault(operation.Machine) >= operation.Call)
            return;
        var (set, append) = (View.History.Operations[operation.Id - 2], View.History.Operations[operation.Id - 1]);
        if (set.Outcome != Outcome.Ok || append.Outcome != Outcome.Ok || MayBeFlushed(set))
            return;
        Checked();
        if (Encoding.UTF8.GetString(operation.Reply!.Bytes.Span) != set.Arguments[2] + append.Arguments[2])
            FailUnless(ExcuseOf(set), $"a write is missing from {operation}, after {set} and {append}");
    }

    // Without a majority's copy, only the old leader has them: a node has none of its client's writes in another group.
    private string? ExcuseOf(ClientOperation set) =>
        View.Plan is { Groups: > 1, Workload.IsStrong: false } && !HasCopiesOfAll
        && !(View.Periods.Current?.From <= set.Call)
        && View.Cluster.Machines[set.Machine].Process!.LastReplica?.Groups is { } groups
        && !groups.Served.Contains(Covering.PlaceOf(set.Arguments[1], groups.Map))
            ? "another group changed its leader during a pipeline"
            : null;

    // A flush may also delete key by key, and one without a reply may do so at any later time.
    private bool MayBeFlushed(ClientOperation set) =>
        _flushVersion > View.Values.MutationOf(ValueText.LastNumber(set.Arguments[2])!.Value)!.Version
        || _flushes.Exists(flush => flush.Outcome == Outcome.Unknown || flush.Return >= set.Call);
}

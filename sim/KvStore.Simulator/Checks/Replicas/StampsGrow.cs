using KvStore.Core;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Replicas;

/// <summary>
/// What a machine stamps is above all that it stamped before, over restarts, power cuts and clocks that were set back:
/// of two writes at one node, one after the other, the later wins everywhere. A folder remembers how far its node may
/// have come; a node without one, or with a new disk, does not know. Committed versions grow over all leaders.
/// </summary>
internal sealed class StampsGrow(RunView view) : Invariant(view)
{
    private readonly Dictionary<IncarnationId, Machine> _machines = [];
    private readonly Dictionary<(int Machine, ReplicaId Replica), Written> _last = [];

    public override string Name => "stamps grow";

    public override bool Applies => View.Plan.Durability is not null;

    public override void OnStarted(Machine machine) => _machines[machine.Process!.Incarnation] = machine;

    public override void OnRebuildBegun(Machine machine) => _machines[machine.Process!.Replica!.Incarnation] = machine;

    public override void OnAccepted(Written written)
    {
        if (written.Index > 0)
            return;
        if (written is { IsCommitted: true, Number: > 1 }
            && View.Ledger.Of(written.Origin).ElementAtOrDefault((int)written.Number - 2) is { } last
            && written.WrittenClock <= last.WrittenClock)
            Fail($"{written} is committed after {last}");
        if (!_machines.TryGetValue(written.Origin, out var machine)
            || machine.Disk is null
            || !IsIntact(machine)
            || machine.Process!.Replica is not { } replica)
            return;
        var key = (machine.Index, replica.Status.ReplicaId);
        var isFirst = !_last.TryGetValue(key, out var before);
        if (!isFirst)
            Checked();
        if (!isFirst && written.WrittenClock <= before!.WrittenClock)
        {
            FailUnless(
                written is { IsMerged: true, Number: 1 } ? "a repeated merge began at the watermark again" : null,
                $"{machine} stamps {written} after {before}");
        }
        _last[key] = written;
    }
}

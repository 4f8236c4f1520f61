using KvStore.Core;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Recoveries;

/// <summary>
/// A node whose folder never had a complete copy founds a database with keys only on an operator's command.
/// <see cref="CompleteCopiesStay"/> judges the other nodes.
/// </summary>
internal sealed class IncompleteDataIsNotServed(RunView view) : Invariant(view)
{
    private readonly HashSet<ReplicaId> _completedFolders = [];

    public override string Name => "incomplete data is not served";

    public override bool Applies => View.Plan.Durability is not null;

    public override void OnRebuildBegun(Machine machine)
    {
        if (machine.Process! is { WasComplete: true, Replica.Data.EntryCount: > 0 } && DiskPast.Of(machine) is { } disk)
            _completedFolders.Add(disk.Identity);
    }

    public override void OnFounded(Machine machine)
    {
        if (DiskPast.Of(machine) is not { } disk || _completedFolders.Contains(disk.Identity))
            return;
        Checked();
        var isCommanded = machine.AcceptsDamage || View.Cluster.Operator.AcceptedParts.ContainsKey(machine.Process!);
        // Its clients may have written in the same event.
        var replica = machine.Process!.Replica!;
        if (replica.Data.EntryCount - replica.Status.LastNumber is > 0 and var entries && !isCommanded)
            Fail($"{machine} serves the {entries} entries that it had loaded, and no operator has told it to");
    }
}

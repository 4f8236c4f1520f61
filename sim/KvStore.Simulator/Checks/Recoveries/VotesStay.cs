using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Recoveries;

/// <summary>
/// Only a fault reduces the number of voters. A voter that begins a rebuild has therefore lost data, met another
/// history, or been forgotten by the voters or an operator.
/// </summary>
internal sealed class VotesStay(RunView view) : Invariant(view)
{
    private readonly HashSet<ReplicaId> _forgotten = [];
    private readonly Dictionary<Machine, RegisteredReplica?> _entries = [];
    private bool _hasOperatorChosen;

    public override string Name => "votes stay";

    // In other runs, this would fail wherever a leader returns with writes that waited for a copy.
    public override bool Applies => View.Plan.HasRecoveries;

    public override void OnForgotten(ReplicaId replica) => _forgotten.Add(replica);

    public override void OnKept(Machine machine) => _hasOperatorChosen = true;

    public override void OnRecovered(Machine machine) => AtCheckpoint(machine);

    public override void AtCheckpoint(Machine machine)
    {
        var status = machine.Process!.Replica!.Status;
        _entries[machine] = status.Registry.Find(status.ReplicaId);
    }

    public override void OnRebuildBegun(Machine machine)
    {
        if (_entries.GetValueOrDefault(machine) is not { Votes: true, ReplicaId: var id } || !IsIntact(machine))
            return;
        Checked();
        if (_hasOperatorChosen || _forgotten.Contains(id))
            return;
        // After a change of database, the registry has no entry for it.
        var replica = machine.Process!.Replica!;
        var hasForgottenItself = replica.Status.Registry.Find(id) is { Forgotten: true, IsForgottenByVote: false }
            && View.Running.All(other => other == machine || !HasForgotten(other, id));
        if (hasForgottenItself && !View.Machines.Any(static other => other.IsDamaged))
            Fail($"{machine} has given up its vote, because {replica.Administration.RebuildReason}");
    }

    private static bool HasForgotten(Machine machine, ReplicaId id) =>
        machine.Process!.Replica?.Status.Registry.Find(id) is { Forgotten: true };
}

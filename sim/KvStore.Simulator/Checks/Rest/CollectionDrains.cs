using KvStore.Core.Replication.Membership;

namespace KvStore.Simulator.Checks.Rest;

/// <summary>
/// Where every registered replica is there, every tombstone goes: they have all synced it, and have said so.
/// </summary>
internal sealed class CollectionDrains(RunView view) : Invariant(view)
{
    public override string Name => "collection";

    public override bool NeedsRest => true;

    public override void AtEnd() => Checked();

    public override string? WhatIsUnsettled()
    {
        var replicas = View.Running.Select(static m => (Machine: m, m.Process!.Replica!)).ToList();
        foreach (var (machine, replica) in replicas)
        {
            if (replica.Status.Replicas.FirstOrDefault(static r => r.State == ReplicaState.Away) is { } away)
                return $"{machine} waits for {away.Name}, which is away, with what it collects";
            if (replica.Data.Tombstones > 0)
                return $"{machine} keeps {replica.Data.Tombstones} tombstones: {Progress.Describe(View)}";
        }
        return null;
    }
}

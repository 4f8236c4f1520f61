using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Recoveries;

/// <summary>
/// A deposed leader's last writes may be on no other node, and unknown to its clients. Once another leader has gone on
/// without them, they never take effect.
/// </summary>
internal sealed class UncopiedWritesStayLost(RunView view) : Invariant(view)
{
    // The last write of each origin that a reply may have shown.
    private readonly Dictionary<IncarnationId, (Machine Machine, long Released)> _deposed = [];

    // The last write of each with which the next leader went on.
    private readonly Dictionary<IncarnationId, (Machine Machine, long Last)> _kept = [];

    public override string Name => "uncopied writes stay lost";

    public override bool Applies => View.Plan is { HasRecoveries: true, Replica.WaitsForCopy: true };

    public override void OnEnding(Machine machine)
    {
        if (machine.Process!.Replica is { Leadership.IsClaiming: true } leader)
            NoteTail(machine, leader);
    }

    public override void AtCheckpoint(Machine machine)
    {
        if (machine.Process!.Replica is not { Ready: true } replica)
            return;
        // With min-replicas-to-write, a leader that is cut off acknowledges nothing, however long it lives.
        if (replica.CopyWait.State == Core.Replication.MutationStreams.CopyState.Refusing && IsReplaced(machine))
            NoteTail(machine, replica);
        if (replica.Leadership.IsLeading)
            GoOn(machine);
        foreach (var (origin, kept) in _kept)
        {
            Checked();
            if (machine != kept.Machine && NumberAt(replica, origin) is var number && number > kept.Last)
                Fail($"{machine} has the writes of {kept.Machine} up to {number}, but had gone on after {kept.Last}");
        }
    }

    private static long NumberAt(Replica replica, IncarnationId origin) =>
        Math.Max(replica.Status.Vector()[origin].Number, replica.Status.Collected[origin].Number);

    private bool IsReplaced(Machine machine) =>
        View.Recovered.Any(other => other != machine && other.Process!.Replica!.Leadership.IsLeading);

    private void NoteTail(Machine machine, Replica replica)
    {
        if (replica.Status.LastNumber > replica.CopyWait.Released)
            _deposed.TryAdd(replica.Incarnation, (machine, replica.CopyWait.Released));
    }

    private void GoOn(Machine leader)
    {
        foreach (var (origin, (machine, released)) in _deposed.Where(deposed => deposed.Value.Machine != leader))
        {
            var others = View.Machines.Where(other => other != machine).Select(static m => m.Process?.LastReplica);
            var copied = others.OfType<Replica>().Max(replica => NumberAt(replica, origin));
            _kept.TryAdd(origin, (machine, Math.Max(released, copied)));
        }
        // A node that leads again has lost nothing.
        _deposed.Clear();
    }
}

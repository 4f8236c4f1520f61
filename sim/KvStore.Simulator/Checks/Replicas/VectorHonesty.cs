using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;
using static KvStore.Core.Replication.Context.LifecycleState;

namespace KvStore.Simulator.Checks.Replicas;

/// <summary>
/// A replica that says that it has an origin's mutations up to a number has every one of them, or something newer in
/// its place. A key that is absent was deleted, or has expired, by one that is collected. That holds of what is in
/// memory, and of what any crash would leave.
/// </summary>
internal sealed class VectorHonesty(RunView view) : Invariant(view)
{
    private readonly Dictionary<NodeProcess, Dictionary<IncarnationId, long>> _looked = [];

    public override string Name => "vector honesty";

    public override void AtCheckpoint(Machine machine)
    {
        if (ClaimsNothing(machine.Process!.Replica!))
            return;
        var looked = LookedAt(machine.Process!);
        foreach (var (origin, mark) in machine.Process!.Replica!.Status.Vector())
            looked[origin] = Look(machine, origin, looked.GetValueOrDefault(origin), mark.Number);
    }

    public override void OnRecovered(Machine machine) => LookAtAll(machine.ToString(), machine.Process!.Replica!);

    public override void OnLeft(string what, Machine machine, Replica left) => LookAtAll(what, left);

    public override void OnRebuildBegun(Machine machine) => _looked.Remove(machine.Process!);

    public override void OnTruncating(Machine machine, TruncationItem truncation) => _looked.Remove(machine.Process!);

    public override void OnEnding(Machine machine)
    {
        _looked.Remove(machine.Process!);
        LookAtAll(machine.ToString(), machine.Process!.Replica!);
    }

    public override void AtEnd()
    {
        foreach (var machine in View.Recovered)
            LookAtAll(machine.ToString(), machine.Process!.Replica!);
    }

    // No peer takes its vector until its keys are repaired, and all of it is looked at again then.
    private static bool ClaimsNothing(Replica replica) => replica.Persistence.Pool.LostSlots > 0
        || NodeInspection.StageOf(replica) is { Truncation: not null } or { NeedsDonor: true, State: Joining };

    private Dictionary<IncarnationId, long> LookedAt(NodeProcess process)
    {
        if (!_looked.TryGetValue(process, out var looked))
            _looked.Add(process, looked = []);
        return looked;
    }

    // A replica that holds the newest that is covered of a key, or something newer, holds of it all that is covered.
    private void LookAtAll(string who, Replica replica)
    {
        if (ClaimsNothing(replica))
            return;
        var newest = new Written?[View.Keys.All.Count];
        foreach (var (origin, mark) in replica.Status.Vector())
        {
            foreach (var written in View.Ledger.Between(origin, 0, mark.Number))
            {
                if (written.Kind == RecordKind.Flush)
                    Require(who, replica, written);
                else if (written.Kind != RecordKind.Receipt)
                    NoteNewest(ref newest[View.Keys.Of(written.Key).Index], written);
            }
        }
        foreach (var covered in newest.OfType<Written>())
            Require(who, replica, covered);
    }

    private static void NoteNewest(ref Written? newest, Written covered)
    {
        if (newest is null || newest.Version < covered.Version)
            newest = covered;
    }

    private long Look(Machine machine, IncarnationId origin, long from, long to)
    {
        var written = View.Ledger.Of(origin);
        var replica = machine.Process!.Replica!;
        // What waits to be flushed is not in the ledger yet.
        to = Math.Min(to, written.Count);
        foreach (var covered in View.Ledger.Between(origin, from, to))
            Require(machine.ToString(), replica, covered);
        return Math.Max(from, to);
    }

    private void Require(string who, Replica replica, Written covered)
    {
        Checked();
        if (covered.Kind != RecordKind.Receipt && !Holds(replica, covered))
            Fail(
                $"{who} claims {covered.Origin:x} up to {replica.Status.Vector()[covered.Origin].Number}, and lacks {covered}; it holds {Describe(replica, covered.Key)}, its flushes are {replica.Data.Flushes}, collected up to {replica.Status.CollectedClock >> 16}");
    }

    private bool Holds(Replica replica, Written covered) => covered.Kind == RecordKind.Flush
        ? replica.Data.Flushes.Covers(covered.Flush)
        : Dominance.Holds(View, replica, covered.Key, covered.Version);

    private string Describe(Replica replica, string key) =>
        NodeInspection.KeyspaceOf(replica).TryGet(View.Keys.Of(key).Bytes, out var entry)
            ? $"{entry.Kind} {entry.Version}"
            : "nothing";
}

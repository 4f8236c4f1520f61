using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.Simulator.Checks.Replicas;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Groups;

/// <summary>
/// When a move is committed, the sender has every write of the donor's replicas, the importer shows exactly the same
/// keys, and every replica of the receiver has them on disk. Later writes get greater versions, so fencing tokens grow.
/// The checks within each group carry a write up to the move and on from it.
/// </summary>
internal sealed class MovesKeepKeys(RunView view) : Invariant(view)
{
    private readonly HashSet<(ulong Lineage, long Attempt)> _committed = [];

    // By name: the greatest version that it had in a former group, and the map that moved it.
    private readonly Dictionary<string, (VersionStamp Version, SlotMap Map)> _former = [with(StringComparer.Ordinal)];

    public override string Name => "moves keep keys";

    public override bool Applies => View.Plan.Groups > 1;

    public override void OnMapChanged(Machine machine, SlotMap map)
    {
        if (map.Move is not { Phase: MovePhase.Committed } move || !_committed.Add((map.Lineage, move.Attempt)))
            return;
        if (ReplicaOf(move.Sender) is not { } sender || ReplicaOf(move.Importer) is not { } importer)
            return;
        var (donor, receiver) = (View.Of(move.From), View.Of(move.To));
        var names = donor.Keys.All.Concat(receiver.Keys.All).Select(static key => key.Text)
            .Where(name => move.Region.Contains(Covering.PlaceOf(name, map)))
            .Distinct(StringComparer.Ordinal)
            .ToList();
        foreach (var name in names)
        {
            var key = donor.Keys.Of(name);
            CheckDonor(donor, sender, key);
            CheckCopy(sender, importer, key, map);
        }
        CheckReceiver(receiver, importer, move, map);
        if (names.Count > 0)
            Checked();
        if (View.Forks.Affects(move.From))
            Excuse(View.Forks.Cause);
    }

    public override void OnAccepted(Written written)
    {
        if (!_former.TryGetValue(written.Key, out var former) || written.Version > former.Version)
            return;
        var map = View.MapOf(written);
        if (map.Lineage == former.Map.Lineage && map.Epoch >= former.Map.Epoch)
            Fail($"{written} is older than {former.Version}, which the key had before {MapText.Of(former.Map)}");
    }

    // A process that has ended may have stopped in order, which frees its keyspace.
    private Replica? ReplicaOf(IncarnationId node) =>
        View.Machines.Select(static m => m.Process?.Replica).FirstOrDefault(r => r?.Incarnation == node);

    private static IEnumerable<(Machine Machine, Replica Replica)> Registered(RunView group, Replica witness) =>
        from machine in @group.Running
        let replica = machine.Process!.Replica
        where replica is { Ready: true } && witness.Status.Registry.IsCurrent(replica.Incarnation)
        select (machine, replica);

    private void CheckDonor(RunView donor, Replica sender, KeyHistory key)
    {
        foreach (var (machine, replica) in Registered(donor, sender))
        {
            if (NodeInspection.KeyspaceOf(replica).TryGet(key.Bytes, out var entry)
                && !Dominance.Holds(donor, sender, key.Text, entry.Version))
                FailUnlessForked(
                    $"a move left {donor.Keys.Find(entry.Version, key.Text)} behind on {machine}", machine.Group);
        }
    }

    private void CheckCopy(Replica sender, Replica importer, KeyHistory key, SlotMap map)
    {
        if (NodeInspection.KeyspaceOf(sender).TryGet(key.Bytes, out var entry))
            _former[key.Text] = (entry.Version, map);
        if (DependsOnClock(sender, key) || DependsOnClock(importer, key))
            return;
        var (sent, imported) = (Shown(sender, key), Shown(importer, key));
        if (sent?.Contents != imported?.Contents)
            Fail($"{key.Text} was [{sent}] and is [{imported}] after {map.Move}");
        if (imported?.Version <= sent?.Version)
            Fail($"{key.Text} had the version {sent?.Version} and has {imported?.Version} after {map.Move}");
    }

    // A node with a slow clock still shows an expired collection, and that hides its successor of another type.
    private bool DependsOnClock(Replica replica, KeyHistory key)
    {
        var keyspace = NodeInspection.KeyspaceOf(replica);
        var name = StorageKey.Parse(key.Bytes);
        if (!name.IsMember)
            return false;
        var owner = name.Owner.ToArray();
        return keyspace.TypeOfCollection(owner, replica.NowMs) != keyspace.TypeOfCollection(owner, View.LatestClockMs);
    }

    // Null also for a value that has expired by any clock.
    private (VersionStamp Version, (ulong Hash, long DeadlineMs, long FieldMs) Contents)? Shown(
        Replica replica, KeyHistory key)
    {
        var keyspace = NodeInspection.KeyspaceOf(replica);
        var name = StorageKey.Parse(key.Bytes);
        var fieldMs = replica.Data.Live.FieldDeadlineOf(key.Bytes);
        if (name.IsExpiry
            || (fieldMs != 0 && fieldMs <= View.LatestClockMs)
            || !keyspace.TryRead(key.Bytes, out var entry, out _)
            || !entry.IsLive(View.LatestClockMs)
            || (name.IsMember
                && keyspace.TypeOfCollection(name.Owner.ToArray(), View.LatestClockMs) != name.Collection))
            return null;
        return (entry.Version, (ContentHash.OfValue(StoredValues.Of(entry)), entry.ExpiresAtMs, fieldMs));
    }

    private void CheckReceiver(RunView receiver, Replica importer, SlotMove move, SlotMap map)
    {
        var last = View.Ledger.Of(move.Importer).LastOrDefault(
            w => w.Key.Length > 0 && move.Region.Contains(Covering.PlaceOf(w.Key, map)));
        foreach (var (machine, replica) in Registered(receiver, importer))
        {
            var status = replica.Status;
            if (Math.Max(status.Synced[move.Importer].Number, status.Collected[move.Importer].Number) < last?.Number)
                Fail($"{move} was committed before {machine} had synced {last}");
        }
    }
}

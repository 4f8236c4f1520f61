using KvStore.Core.Replication.Messages;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Groups;

/// <summary>
/// There is one map for each epoch, two groups never serve one slot, and only a move writes to a slot that its node
/// does not serve.
/// </summary>
internal sealed class SlotsHaveOneOwner(RunView view) : Invariant(view)
{
    private readonly Dictionary<(ulong Lineage, long Epoch), string> _maps = [];
    private readonly HashSet<(ulong Lineage, long Attempt)> _imports = [];

    public override string Name => "slots have one owner";

    public override bool Applies => View.Plan.Groups > 1;

    public override void OnMapChanged(Machine machine, SlotMap map)
    {
        var text = MapText.Of(map);
        if (_maps.TryAdd((map.Lineage, map.Epoch), text))
            View.Coverage.Hit($"check maps with a move that is {map.Move?.Phase.ToString() ?? "over"}");
        else if (_maps[(map.Lineage, map.Epoch)] is var known && known != text)
            FailUnlessForked($"{machine} has {text}, and another node had {known}", map.FirstGroup);
        Look(machine);
    }

    public override void AtCheckpoint(Machine machine) => Look(machine);

    public override void AtEnd() => Excuse(View.Forks.Cause);

    public override void OnAccepted(Written written)
    {
        var machine = View.Origins[written.Origin].Machine;
        Look(machine);
        if (written.Kind != RecordKind.Flush
            || View.MapOf(written) is not { Move: { } move } map
            || (move.From != machine.Group && move.To != machine.Group))
            return;
        // An entry that was drafted before the move may be committed during it. The barriers must wait for that.
        if (!written.IsCommitted
            || move.Phase == MovePhase.Committed
            || (move.To == machine.Group && _imports.Contains((map.Lineage, move.Attempt))))
            Fail($"{machine} has raised its flush version during {move}");
    }

    public override void OnMoved(Written written, SlotMap map)
    {
        var machine = View.Origins[written.Origin].Machine;
        var isOfMove = map.Move is { } move
            && move.Region.Contains(Covering.PlaceOf(written.Key, map))
            && (move.DroppedBy is null
                ? move.Importer == written.Origin && IsCopy(written, View.Of(move.From))
                : move.DroppedBy == machine.Group && written.Kind == RecordKind.Deleted);
        if (!isOfMove)
            Fail($"{machine} of {machine.Group} does not serve {written.Key} by {MapText.Of(map)}: {written}");
        if (map.Move is { DroppedBy: null } import)
            _imports.Add((map.Lineage, import.Attempt));
        View.Coverage.Hit("check mutations of moves");
    }

    // Every key has the place of the longest prefix that either map pins, or is pinned by neither.
    private static bool ServeOneKey(Core.Replication.Sharding.Groups one, Core.Replication.Sharding.Groups other) =>
        !one.Served.Unpinned.Within(other.Served.Unpinned).IsEmpty
        || one.Map.Pins.All.Concat(other.Map.Pins.All).Any(
            pin => !one.Served[one.Map.Pins.NumberOf(pin.Database, pin.PrefixBytes())]
                .Within(other.Served[other.Map.Pins.NumberOf(pin.Database, pin.PrefixBytes())]).IsEmpty);

    private bool IsCopy(Written written, RunView donor) =>
        written.Kind == RecordKind.Deleted
        || donor.Keys.Find(written.Key)?.Writes.Any(w => w.ValueHash == written.ValueHash) == true
        // The importer derives the bounds of an expiry entry from its own versions, and copies only the deadline.
        || (written.Rule is { IsOfCollection: true, DeadlineMs: > 0 } rule
            && donor.Keys.All.Any(key => key.Writes.Any(w => w.ExpiresAtMs == rule.DeadlineMs)
                && !Covering.IsFieldDeadline(key.Text) && Covering.ExpiryOf(key.Text) == written.Key));

    private void Look(Machine machine)
    {
        if (!machine.IsRunning || machine.Process!.Replica is not { Ready: true } replica)
            return;
        View.Forks.Look(machine);
        if (replica.Groups.Map.Epoch > 0)
            Checked();
        foreach (var other in View.Running.Where(m => m.Group != machine.Group))
        {
            if (other.Process!.Replica is { Ready: true } rival
                && ServeOneKey(replica.Groups, rival.Groups)
                && !View.Forks.IsOutvoted(replica) && !View.Forks.IsOutvoted(rival))
            {
                FailUnlessForked(
                    $"{machine} of {machine.Group} serves by {MapText.Of(replica.Groups.Map)}, "
                    + $"and {other} of {other.Group} by {MapText.Of(rival.Groups.Map)}",
                    machine.Group,
                    other.Group);
            }
        }
    }
}

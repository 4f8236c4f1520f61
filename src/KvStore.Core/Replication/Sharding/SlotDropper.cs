using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// The last part of a move, on the leader of the group that does not own the ranges: deletes their keys with ordinary
/// mutations, so that tombstones keep them from coming back.
/// </summary>
/// <param name="move">The move, committed or aborted.</param>
/// <param name="epoch">An epoch in which it is.</param>
/// <param name="parts">The replica.</param>
internal sealed class SlotDropper(SlotMove move, long epoch, MoveParts parts) : MoveTask(move, parts.Store.Map.Pins)
{
    /// <summary>Keys, and members that are removed with them.</summary>
    private const int EntriesPerSlice = 1_024;

    // An expired key is deleted too, or a late renewal would bring it back.
    private readonly RangeWalk _walk = new(parts.Contents.Keyspace, move.Region, Keyspace.Everything);
    private VersionVector? _dropped;

    public override bool HasWork => IsDeleting && parts.MayWrite && !parts.Stream.Window.HoldsSlices;

    private bool IsDeleting => Report.Stage == MoveStage.Working && !_walk.IsOver;

    public override void Settle()
    {
        // The importer of an aborted move may still be writing.
        if (Report.Stage == MoveStage.Waiting && parts.Barrier.HasPassed(epoch))
            Report = Report with { Stage = MoveStage.Working, TotalKeys = parts.Contents.Keyspace.KeysIn(Move.Region) };
        if (IsDeleting)
            parts.Context.Reservation.MayStampOrExtend();
        else if (Report.Stage == MoveStage.Working && parts.Barrier.IsOnEveryDisk(_dropped!))
            Enter(MoveStage.Dropped);
    }

    public override void Work()
    {
        CorruptStateException.ThrowUnless(
            Move.Region.Within(parts.Store.Owned).IsEmpty, "A move would delete keys in slots that this group owns.");
        var keys = Report.Keys;
        for (var entries = 0; entries < EntriesPerSlice && _walk.Next() is { } key; entries++)
        {
            entries += parts.Contents.Keyspace.CountMembers(key).Live;
            keys += parts.Writes.DropCopy(key) ? 1 : 0;
        }
        parts.Stream.Window.EndSlice();
        Report = Report with { Keys = keys };
        if (_walk.IsOver)
            _dropped = parts.Causality.Position();
    }
}

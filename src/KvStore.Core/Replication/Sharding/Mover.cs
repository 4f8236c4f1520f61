namespace KvStore.Core.Replication.Sharding;

// A group is a set of nodes that replicate the same slots, with a topic, registry, voters and leader of its own. The
// rest of replication knows only one group. A node's group is its Akka.Cluster role. Groups own ranges of 256 slots,
// because a range is one partition of the keyspace: it can be counted, scanned and moved without touching other keys.
// The SlotMap names the owners, and the Rebalancer chooses the next map from the nodes' Heartbeats.
//
// One move runs at a time, with up to 32 MiB of ranges. The map names its SlotSender and its SlotImporter, which are
// the leaders of the two groups when it begins. A move begins, and is fenced, only while every registered replica of
// both groups serves. The voters forget a silent one (AbsentReplicas).
//
// A barrier waits until every registered replica of a group reports that the map's epoch is on its disk, and until this
// replica has all mutations that those statuses name (GroupBarrier). The phases of a move are:
//
// 1. Copying. The donor serves. The sender sends every key, and then each name that has changed since (KeyEncoder,
//    Convergence). After a barrier, the importer writes them as its own mutations, with a clock above the sender's.
// 2. Fenced. The donor holds commands on the ranges. After a barrier, and once a peer has its own writes, the sender
//    sends the last changes. The receiver reports when all of its replicas have them on disk.
// 3. Committed. The receiver serves, and every node raises its clock to the map's. After a barrier, the donor deletes
//    the keys with ordinary tombstones.
//
// Instead of the commit, the move is aborted if the sender or the importer is lost or may no longer lead, if a replica
// leaves or counts as down during the fence, or after 10 s of fence. The donor then serves again, the receiver deletes
// the keys after a barrier, and the move starts again.
//
// No write is lost, for these reasons:
//
// 1. A replica accepts writes to a range only while its map gives the range to its group and does not fence it. A
//    replica that joins adopts its donor's map before it serves, and the barrier covers a donor that knew the registry
//    without it.
// 2. So after the barrier of the fence, the sender has every write that the donor ever accepted for the ranges, and no
//    other follows unless the move is aborted. Paxos decides on either the commit or the abort.
// 3. The receiver serves only after the commit, when all of its replicas have every key on disk. A quorum there finds
//    what any quorum of the donor had, so histories stay linearizable. New versions are above all of the donor's.
// 4. A group deletes a range only in the last phase of a move. The next move into that range begins with a barrier, so
//    no late deletion or import can follow its writes.
//
// A majority of the receiver would not be enough for the commit, because any replica may answer reads and writes alone.
//
// A plan stops with an error rather than risk data: if a group has a new generation since the plan was made, if the two
// clocks differ by more than kv.clock.max-drift, if the receiver reaches its memory limit, or if it already stores keys
// in the ranges. Pinned keys move by the same protocol (PinPlanner).

/// <summary>Runs the <see cref="MoveTask"/> that the current map gives this replica, if any.</summary>
internal sealed class Mover(MoveParts parts)
{
    private MoveTask? _task;

    public MoveReport Report => _task?.Announced ?? MoveReport.None;

    public MoveStall? Stall => (_task as SlotSender)?.Stall;

    public bool HasWork => _task is { HasWork: true };

    private IncarnationId Self => parts.Context.Identity.Incarnation;

    public void OnChunk(SlotChunk chunk)
    {
        if (_task is SlotImporter importer && importer.Move.Attempt == chunk.Attempt)
            importer.OnChunk(chunk);
    }

    public void OnAck(SlotChunkAck ack)
    {
        if (_task is SlotSender sender && sender.Move.Attempt == ack.Attempt)
            sender.OnAck(ack);
    }

    public void Settle()
    {
        var move = parts.Context.Stage.IsServing ? parts.Store.Map.Move : null;
        if (_task is not null && !StillHas(_task, move))
        {
            _task.End();
            _task = null;
        }
        if (move is not null)
            _task ??= Begin(move);
        _task?.Settle();
    }

    /// <summary>Clients fill the write window as soon as a message has opened it, so a slice claims its turn.</summary>
    public void ClaimRoom() => parts.HadRoom |= _task is not null && !parts.Stream.Window.IsFull;

    public void Work()
    {
        if (!HasWork)
            return;
        _task!.Work();
        parts.HadRoom = false;
        // The window counts only what is published.
        parts.Stream.PublishPending();
    }

    private bool StillHas(MoveTask task, SlotMove? move)
    {
        if (move is null || move.Attempt != task.Move.Attempt)
            return false;
        if (task is SlotDropper)
            return IsDropper(move) && HasSameKeys(task, move);
        return move.DroppedBy is null && (move.Sender == Self || move.Importer == Self);
    }

    // After a fork, another map may use the same attempt for other ranges.
    private bool HasSameKeys(MoveTask task, SlotMove move) =>
        task.Move.Region == move.Region && task.Pins.HasSameKeys(parts.Store.Map.Pins);

    private bool IsDropper(SlotMove move) =>
        move.DroppedBy == parts.Context.Settings.Group.Name && parts.Context.Leader.IsActive;

    private MoveTask? Begin(SlotMove move)
    {
        if (IsDropper(move))
            return new SlotDropper(move, parts.Store.Map.Epoch, parts);
        return move.Phase switch
        {
            MovePhase.Copying when move.Sender == Self => new SlotSender(move, parts),
            MovePhase.Copying when move.Importer == Self => new SlotImporter(move, parts),
            _ => null,
        };
    }
}

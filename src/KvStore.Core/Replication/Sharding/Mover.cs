namespace KvStore.Core.Replication.Sharding;

/// <summary>Runs the <see cref="MoveTask"/> that the current map gives this replica, if any.</summary>
internal sealed class Mover(MoveParts parts)
{
    private MoveTask? _task;

    public MoveReport Report => _task?.Announced ?? MoveReport.None;

    public MoveStall? Stall => (_task as SlotSender)?.Stall;

    public bool HasWork => _task is { HasWork: true };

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
        if (_task is not null && (_task.Move.Attempt != move?.Attempt || !StillHas(_task, move)))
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

    private bool StillHas(MoveTask task, SlotMove move) => task switch
    {
        // After a fork, another map may use the same attempt for other ranges.
        SlotDropper => IsDropper(move) && task.Move.Region == move.Region
            && task.Pins.HasSameKeys(parts.Store.Map.Pins),
        _ => move.DroppedBy is null && parts.Context.Identity.Incarnation is var self
            && (move.Sender == self || move.Importer == self),
    };

    private bool IsDropper(SlotMove move) =>
        move.DroppedBy == parts.Context.Settings.Group.Name && parts.Context.Leader.IsActive;

    private MoveTask? Begin(SlotMove move)
    {
        var self = parts.Context.Identity.Incarnation;
        return IsDropper(move) ? new SlotDropper(move, parts.Store.Map.Epoch, parts)
            : move.Phase != MovePhase.Copying ? null
            : move.Sender == self ? new SlotSender(move, parts)
            : move.Importer == self ? new SlotImporter(move, parts)
            : null;
    }
}

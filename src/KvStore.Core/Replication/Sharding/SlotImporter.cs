using KvStore.Core.Binary;

namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// The receiver's part of a move: writes the donor's keys as this replica's own mutations, with a clock above the
/// donor's, and reports when every replica has them on disk.
/// </summary>
internal sealed class SlotImporter(SlotMove move, MoveParts parts) : MoveTask(move, parts.Store.Map.Pins)
{
    // Bounded by the sender's window.
    private readonly Dictionary<long, SlotChunk> _received = [];
    private long _applied;
    private VersionVector? _delivered;

    public override bool HasWork => HasNextChunk && parts.MayWrite;

    // It goes on importing, but no fence begins and no writer is held until the replica has caught up.
    public override MoveReport Announced =>
        Report.Stage == MoveStage.Working && _applied > 0 && parts.Stream.Window.HasStraggler
            ? Report with { Stage = MoveStage.Waiting }
            : Report;

    private bool HasNextChunk => Report.Stage == MoveStage.Working && _received.ContainsKey(_applied + 1);

    public void OnChunk(SlotChunk chunk)
    {
        if (chunk.Number <= _applied)
            Acknowledge();
        else if (chunk.Number <= _applied + SlotSender.Window)
            _received[chunk.Number] = chunk;
    }

    public override void Settle()
    {
        // No replica may still flush or delete under an older map, and those writes must be older than the import.
        if (Report.Stage == MoveStage.Waiting && parts.Barrier.HasPassed(Move.Attempt))
            Start();
        if (HasNextChunk)
            parts.Context.Reservation.MayStampOrExtend();
        // The clock is above every earlier mark of a restore, even if the move has written nothing.
        if (Report.Stage == MoveStage.Working && _delivered is not null && parts.Barrier.IsOnEveryDisk(_delivered))
            Report = Report with { Stage = MoveStage.Delivered, Clock = parts.Context.Clock.Last + 1 };
    }

    public override void Work()
    {
        var limit = parts.Context.Settings.MemoryLimitBytes;
        // A move never evicts keys.
        if (limit > 0 ? parts.Contents.Keyspace.MemoryBytes > limit : parts.Contents.Capacity.Memory.IsExceeded)
        {
            Enter(MoveStage.Refused, $"group {Move.To} has reached {(limit > 0 ? "kv.limits.memory" : "its ceiling")}");
            return;
        }
        if (parts.Contents.Capacity.Disk is { IsExceeded: true } disk)
        {
            Enter(MoveStage.Refused, $"group {Move.To} has reached the ceiling of the disk of {disk.Lowest.Node}");
            return;
        }
        _received.Remove(++_applied, out var chunk);
        parts.Context.Clock.Observe(chunk!.Clock);
        for (var from = new ByteReader(chunk.Records, "moved records"); !from.IsEmpty;)
            Write(MovedRecord.Read(ref from));
        Acknowledge();
        if (chunk.IsLast)
            _delivered = parts.Causality.Position();
    }

    // Keys that the barrier has brought are left from an earlier attempt, and the abort deletes them.
    private void Start() =>
        Enter(parts.Contents.Keyspace.KeysIn(Move.Region) == 0 ? MoveStage.Working : MoveStage.Failed);

    private void Write(MovedRecord record)
    {
        if (!Move.Region.Contains(Pins.PlaceOf(record.Name.Span)))
            return;
        if (record.Kind == MovedKind.Run)
            parts.Writes.SetAll(record.Run);
        else if (record.Kind == MovedKind.Deadline && record.ExpiresAtMs > parts.Context.NowMs)
            parts.Writes.SetExpiry(record.Name.Span, record.ExpiresAtMs);
        else if (record.Value is { } value)
            parts.Writes.SetJoined(record.Name.Span, value.Span, record.ExpiresAtMs);
        else
            parts.Writes.DropCopy(record.Name.Span);
    }

    private void Acknowledge() =>
        parts.Context.Outbox.SendAtOnce(Move.Sender, new SlotChunkAck(Move.Attempt, _applied));
}

using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;

namespace KvStore.Protocol.Peer;

/// <summary>
/// The messages about groups and their slots. Their fields follow in the order of the records; maps, groups and votes
/// are as <see cref="SlotMapFormat"/> has them, and a flag precedes a field that may be absent.
/// </summary>
internal static class GroupFormats
{
    private const int HeartbeatBytes = 256;

    /// <summary>Set in the stage of a heartbeat's move if cold:8 ends the heartbeat.</summary>
    private const int ColdTierBit = 0x80;
    private const int MapBytes = 128;
    private const int GroupBytes = 32;

    public static IReadOnlyList<ByteFormat<PeerMessage>> All { get; } =
    [
        new ByteFormat<PeerMessage, NodeHeartbeat>((byte)'c', Write, ReadHeartbeat, static _ => HeartbeatBytes),
        new ByteFormat<PeerMessage, MapRequest>(
            (byte)'q', static (to, m) => to.Incarnation(m.Replica), static (ref from) => new(from.Incarnation())),
        new ByteFormat<PeerMessage, MapUpdate>(
            (byte)'s', Write, ReadUpdate, static m => SizeOf(m.Map) + (m.Definitions?.Bytes.Length ?? 0)),
        new ByteFormat<PeerMessage, MapProposal>((byte)'o', Write, ReadProposal, static m => SizeOf(m.Value)),
        new ByteFormat<PeerMessage, MapAnswer>(
            (byte)'v',
            Write,
            static (ref from) => new(new(from.UInt64()), from.Vote()) { HasLostVotes = from.Flag() },
            static m => SizeOf(m.Vote.Value)),
        new ByteFormat<PeerMessage, PlanRequest>((byte)'l', Write, ReadPlan),
        new ByteFormat<PeerMessage, SyncRequest>(
            (byte)'y', static (to, m) => to.Vector(m.Position), static (ref from) => new(from.Vector())),
        new ByteFormat<PeerMessage, SlotChunk>((byte)'k', Write, ReadChunk, static m => MapBytes + m.Records.Length),
        new ByteFormat<PeerMessage, SlotChunkAck>(
            (byte)'a', Write, static (ref from) => new(from.Number(), from.Number())),
        new ByteFormat<PeerMessage, MoveHold>((byte)'_', Write, ReadHold),
    ];

    private static int SizeOf(SlotMap? map) => MapBytes + ((map?.Groups.Count ?? 0) * GroupBytes);

    private static void Write(ByteWriter to, NodeHeartbeat heartbeat)
    {
        to.Incarnation(heartbeat.Replica);
        to.Int64(heartbeat.Sequence);
        to.Text(heartbeat.Member);
        to.Text(heartbeat.Name);
        to.ShortText(heartbeat.Group);
        to.Protocol(heartbeat.Protocol);
        to.UInt64(heartbeat.ReplicaId.Value);
        to.ShortText(heartbeat.Zone);
        to.Text(heartbeat.Gateway);
        to.Byte((byte)heartbeat.Traits);
        to.UInt64(heartbeat.Lineage);
        to.Int64(heartbeat.Epoch);
        to.UInt16(heartbeat.Registered);
        to.Text(heartbeat.Missing);
        to.Int64(heartbeat.Keys);
        DatabaseCountsFormat.Write(to, heartbeat.Databases);
        to.Int64(heartbeat.StrayKeys);
        to.Region(heartbeat.Strays);
        to.Byte((byte)heartbeat.PinnedKeys.Count);
        foreach (var keys in heartbeat.PinnedKeys)
            to.Int64(keys);
        to.Byte((byte)heartbeat.Crossings.Count);
        foreach (var crossing in heartbeat.Crossings)
            to.Crossing(crossing);
        to.UInt64(heartbeat.Generation);
        to.Int64(heartbeat.NowMs);
        to.Int64(heartbeat.WallMs);
        to.Int64(heartbeat.MemoryBytes);
        to.Int64(heartbeat.MemoryLimitBytes);
        to.UInt64(heartbeat.Users);
        to.Int64(heartbeat.Move.Attempt);
        to.Byte((byte)((int)heartbeat.Move.Stage | (heartbeat.HasColdTier ? ColdTierBit : 0)));
        to.Int64(heartbeat.Move.Keys);
        to.Int64(heartbeat.Move.TotalKeys);
        to.UInt64(heartbeat.Move.Clock);
        to.Text(heartbeat.Move.Error);
        if (heartbeat.HasColdTier)
            to.Int64(heartbeat.ColdBytes);
    }

    private static NodeHeartbeat ReadHeartbeat(ref ByteReader from)
    {
        var heartbeat = new NodeHeartbeat(from.Incarnation(), from.Number(), from.Text(), from.Text(), from.ShortText())
        {
            Protocol = from.Protocol(),
            ReplicaId = new(from.UInt64()),
            Zone = from.ShortText(),
            Gateway = from.Text(),
            Traits = (NodeTraits)from.Byte(),
            Lineage = from.UInt64(),
            Epoch = from.Number(),
            Registered = from.UInt16(),
            Missing = from.Text(),
            Keys = from.Number(),
            Databases = DatabaseCountsFormat.Read(ref from),
            StrayKeys = from.Number(),
            Strays = from.Region(),
            PinnedKeys = ReadPinnedKeys(ref from),
            Crossings = ReadCrossings(ref from),
            Generation = from.UInt64(),
            NowMs = from.Number(),
            WallMs = from.Number(),
            MemoryBytes = from.Number(),
            MemoryLimitBytes = from.Number(),
            Users = from.UInt64(),
            Move = new(from.Number(), (MoveStage)from.Byte(), from.Number(), from.Number(), from.Clock(), from.Text()),
        };
        if ((int)heartbeat.Move.Stage is >= ColdTierBit and var stage)
        {
            var move = heartbeat.Move with { Stage = (MoveStage)(stage - ColdTierBit) };
            heartbeat = heartbeat with { Move = move, HasColdTier = true, ColdBytes = from.Number() };
        }
        return Enum.IsDefined(heartbeat.Move.Stage) ? heartbeat : throw from.Malformed("an unknown stage of a move");
    }

    private static long[] ReadPinnedKeys(ref ByteReader from)
    {
        long[] counts = from.Byte() is > 0 and var pins ? new long[pins] : [];
        foreach (ref var keys in counts.AsSpan())
            keys = from.Number();
        return counts;
    }

    private static Crossing[] ReadCrossings(ref ByteReader from)
    {
        Crossing[] crossings = from.Byte() is > 0 and var count ? new Crossing[count] : [];
        foreach (ref var crossing in crossings.AsSpan())
            crossing = from.Crossing();
        return crossings;
    }

    private static void Write(ByteWriter to, MapUpdate update)
    {
        to.Incarnation(update.Replica);
        to.Map(update.Map);
        to.Flag(update.Definitions is not null);
        if (update.Definitions is { } definitions)
            to.Rest(definitions.Bytes.Span);
    }

    private static MapUpdate ReadUpdate(ref ByteReader from) =>
        new(from.Incarnation(), from.Map()) { Definitions = from.Flag() ? DefinitionSet.Decode(from.Rest()) : null };

    private static void Write(ByteWriter to, MapProposal proposal)
    {
        to.UInt64(proposal.Lineage);
        to.Int64(proposal.Epoch);
        to.Version(proposal.Ballot);
        to.Flag(proposal.Value is not null);
        if (proposal.Value is not null)
            to.Map(proposal.Value);
    }

    private static MapProposal ReadProposal(ref ByteReader from)
    {
        var proposal = new MapProposal(from.UInt64(), from.Number(), from.Version(), from.Flag() ? from.Map() : null);
        return proposal.Ballot.Clock < from.ClockLimit && (proposal.Value?.Epoch ?? proposal.Epoch) == proposal.Epoch
            ? proposal
            : throw from.Malformed("a proposal with an impossible ballot, or a map of another epoch");
    }

    private static void Write(ByteWriter to, MapAnswer answer)
    {
        to.UInt64(answer.Acceptor.Value);
        to.Vote(answer.Vote);
        to.Flag(answer.HasLostVotes);
    }

    private static void Write(ByteWriter to, PlanRequest request)
    {
        to.Pins(request.Pins);
        to.Incarnation(request.Author);
        to.Int64(request.Number);
        to.Flag(request.Groups is not null);
        if (request.Groups is not null)
            to.Groups(request.Groups);
        to.Int32(request.EntriesPerSecond);
        to.Flag(request.DiscardsStrays);
    }

    private static PlanRequest ReadPlan(ref ByteReader from)
    {
        var pins = from.Pins();
        var request = new PlanRequest(
            from.Incarnation(), from.Number(), from.Flag() ? from.Groups(pins) : null, from.Int32())
        {
            Pins = pins,
            DiscardsStrays = from.Flag(),
        };
        return request.EntriesPerSecond >= 0 ? request : throw from.Malformed("a negative throttle");
    }

    private static void Write(ByteWriter to, SlotChunk chunk)
    {
        to.Int64(chunk.Attempt);
        to.Int64(chunk.Number);
        to.UInt64(chunk.Clock);
        to.Flag(chunk.IsLast);
        to.Rest(chunk.Records.Span);
    }

    private static SlotChunk ReadChunk(ref ByteReader from)
    {
        var chunk = new SlotChunk(from.Number(), from.Number(), from.Clock(), from.Flag(), from.Rest());
        MovedRecord.Validate(chunk.Records);
        return chunk;
    }

    private static void Write(ByteWriter to, MoveHold hold)
    {
        to.Int64(hold.Attempt);
        to.Flag(hold.HoldsAll);
        to.Byte((byte)hold.Keys.Count);
        foreach (var key in hold.Keys)
            to.UInt64(key);
    }

    private static MoveHold ReadHold(ref ByteReader from)
    {
        var (attempt, holdsAll, keys) = (from.Number(), from.Flag(), new ulong[from.Byte()]);
        foreach (ref var key in keys.AsSpan())
            key = from.UInt64();
        return new(attempt, holdsAll, keys);
    }

    private static void Write(ByteWriter to, SlotChunkAck ack)
    {
        to.Int64(ack.Attempt);
        to.Int64(ack.Number);
    }
}

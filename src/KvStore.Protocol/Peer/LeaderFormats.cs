using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;

namespace KvStore.Protocol.Peer;

/// <summary>
/// The messages between gateways and the leader.
/// <code>
/// requests  gateway 8, leader 8, position, floor 8, count 4, each: id 8, reply offset 4, payload block, step 1
/// replies   leader 8, gateway 8, position, count 4, each: id 8, outcome 1, offset 4, is-last 1, block
/// move      successor 8
/// busy      replica 8
/// </code>
/// </summary>
internal static class LeaderFormats
{
    private const int RequestBytes = 17;
    private const int ReplyBytes = 18;
    private const int FixedBytes = 40;

    public static IReadOnlyList<ByteFormat<PeerMessage>> All { get; } =
    [
        new ByteFormat<PeerMessage, ForwardRequests>((byte)'f', Write, ReadRequests, SizeOf),
        new ByteFormat<PeerMessage, ForwardReplies>((byte)'r', Write, ReadReplies, SizeOf),
        new ByteFormat<PeerMessage, StillBusy>(
            (byte)'b',
            static (to, busy) => to.Incarnation(busy.Replica),
            static (ref from) => new(from.Incarnation())),
        new ByteFormat<PeerMessage, LeaderMove>(
            (byte)'m',
            static (to, move) => to.Incarnation(move.Successor),
            static (ref from) => new(from.Incarnation())),
    ];

    private static int SizeOf(ForwardRequests message) =>
        SizeOf(message.Position) + message.Requests.Sum(static r => RequestBytes + r.Payload.Length);

    private static int SizeOf(ForwardReplies message) =>
        SizeOf(message.Position) + message.Replies.Sum(static r => ReplyBytes + r.Bytes.Length);

    private static int SizeOf(VersionVector position) =>
        FixedBytes + (position.Count * ReplicationFields.VectorEntryBytes);

    private static void Write(ByteWriter to, ForwardRequests message)
    {
        to.Incarnation(message.Gateway);
        to.Incarnation(message.Leader);
        to.Vector(message.Position);
        to.Int64(message.Floor);
        to.Int32(message.Requests.Count);
        foreach (var request in message.Requests)
        {
            to.Int64(request.Id);
            to.Int32(request.ReplyOffset);
            to.Block(request.Payload.Span);
            to.Byte((byte)request.Step);
        }
    }

    private static ForwardRequests ReadRequests(ref ByteReader from)
    {
        var (gateway, leader, position, floor) = (from.Incarnation(), from.Incarnation(), from.Vector(), from.Number());
        var requests = new ForwardRequest[from.Count(RequestBytes)];
        foreach (ref var request in requests.AsSpan())
            request = new ForwardRequest(from.Number(), Offset(ref from), from.Block(), Step(ref from));
        return new ForwardRequests(gateway, leader, position, floor, requests);
    }

    private static void Write(ByteWriter to, ForwardReplies message)
    {
        to.Incarnation(message.Leader);
        to.Incarnation(message.Gateway);
        to.Vector(message.Position);
        to.Int32(message.Replies.Count);
        foreach (var reply in message.Replies)
        {
            to.Int64(reply.Id);
            to.Byte((byte)reply.Outcome);
            to.Int32(reply.Offset);
            to.Flag(reply.IsLast);
            to.Block(reply.Bytes.Span);
        }
    }

    private static ForwardReplies ReadReplies(ref ByteReader from)
    {
        var (leader, gateway, position) = (from.Incarnation(), from.Incarnation(), from.Vector());
        var replies = new ForwardReply[from.Count(ReplyBytes)];
        foreach (ref var reply in replies.AsSpan())
            reply = new ForwardReply(from.Number(), Outcome(ref from), Offset(ref from), from.Flag(), from.Block());
        return new ForwardReplies(leader, gateway, position, replies);
    }

    private static int Offset(ref ByteReader from) =>
        from.Int32() is >= 0 and var offset ? offset : throw from.Malformed("a negative offset");

    private static ForwardStep Step(ref ByteReader from) =>
        (ForwardStep)from.Byte() is <= ForwardStep.Release and var step
            ? step
            : throw from.Malformed("an unknown step");

    private static ForwardOutcome Outcome(ref ByteReader from) =>
        (ForwardOutcome)from.Byte() is > ForwardOutcome.Pending and <= ForwardOutcome.Parked and var outcome
            ? outcome
            : throw from.Malformed("an unknown outcome");
}

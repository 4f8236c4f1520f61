using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;

namespace KvStore.Protocol.Peer;

/// <summary>
/// The messages that fetch the values of an undecided renewal.
/// <code>
/// ValuesRequest  replica 8, id 8, number 8, count 4, (length 4, name)*
/// ValuesReply    replica 8, id 8, answered 8, count 4, records
/// </code>
/// </summary>
internal static class RenewalFormats
{
    private const int HeadBytes = 28;

    public static IReadOnlyList<ByteFormat<PeerMessage>> All { get; } =
    [
        new ByteFormat<PeerMessage, ValuesRequest>((byte)'[', Write, ReadRequest),
        new ByteFormat<PeerMessage, ValuesReply>((byte)']', Write, ReadReply, static m => HeadBytes + m.Records.Length),
    ];

    private static void Write(ByteWriter to, ValuesRequest message)
    {
        to.Incarnation(message.Replica);
        to.Int64(message.Id);
        to.Int64(message.Number);
        to.Int32(message.Names.Count);
        foreach (var name in message.Names)
            to.Block(name.Span);
    }

    private static ValuesRequest ReadRequest(ref ByteReader from)
    {
        var (replica, id, number) = (from.Incarnation(), from.Number(), from.Number());
        var names = new ReadOnlyMemory<byte>[from.Count(sizeof(int))];
        for (var i = 0; i < names.Length; i++)
            names[i] = from.Block();
        return new(replica, id, number, names);
    }

    private static void Write(ByteWriter to, ValuesReply message)
    {
        to.Incarnation(message.Replica);
        to.Int64(message.Id);
        to.Int64(message.Answered);
        to.Int32(message.Count);
        to.Rest(message.Records.Span);
    }

    private static ValuesReply ReadReply(ref ByteReader from)
    {
        var reply = new ValuesReply(from.Incarnation(), from.Number(), from.Number(), from.Count(1), from.Rest());
        EntryRecord.Validate(reply.Records.Span, reply.Count, from.ClockLimit);
        return reply;
    }
}

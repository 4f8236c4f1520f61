using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;

namespace KvStore.Protocol.Peer;

/// <summary>
/// The messages of consensus. An entry ends its message.
/// <code>
/// head      replica 8, registry 8, term 16
/// Prepare   head                 Promise   head, position, has-tail 1, [term 16, mutations]
/// Accepted  head, round 8        Accept    head, round 8, position, has-entry 1, [mutations]
/// Outbid    head
/// </code>
/// </summary>
internal static class QuorumFormats
{
    private const int HeadBytes = 64;

    public static IReadOnlyList<ByteFormat<PeerMessage>> All { get; } =
    [
        new ByteFormat<PeerMessage, Prepare>(
            (byte)'Q', WriteHead, static (ref from) => new(from.Incarnation(), from.UInt64(), from.Stamp())),
        new ByteFormat<PeerMessage, Promise>(
            (byte)'P', Write, ReadPromise, static m => SizeOf(m.Position, m.Tail?.Entry)),
        new ByteFormat<PeerMessage, Accept>((byte)'H', Write, ReadAccept, static m => SizeOf(m.Position, m.Entry)),
        new ByteFormat<PeerMessage, Accepted>(
            (byte)'L', Write, static (ref from) => new(from.Incarnation(), from.UInt64(), from.Stamp(), from.Number())),
        new ByteFormat<PeerMessage, Outbid>(
            (byte)'#', WriteHead, static (ref from) => new(from.Incarnation(), from.UInt64(), from.Stamp())),
    ];

    private static int SizeOf(VersionVector position, Mutations? entry) =>
        HeadBytes
        + (position.Count * ReplicationFields.VectorEntryBytes)
        + (entry is null ? 0 : MutationFormats.SizeOf(entry));

    private static void WriteHead(ByteWriter to, QuorumMessage message)
    {
        to.Incarnation(message.Replica);
        to.UInt64(message.Registry);
        to.Version(message.Term);
    }

    private static void Write(ByteWriter to, Promise message)
    {
        WriteHead(to, message);
        to.Vector(message.Position);
        to.Flag(message.Tail is not null);
        if (message.Tail is not { } tail)
            return;
        to.Version(tail.Term);
        MutationFormats.Write(to, tail.Entry);
    }

    private static Promise ReadPromise(ref ByteReader from) => new(
        from.Incarnation(), from.UInt64(), from.Stamp(), from.Vector(),
        from.Flag() ? new Proposal(from.Stamp(), MutationFormats.ReadMutations(ref from)) : null);

    private static void Write(ByteWriter to, Accept message)
    {
        WriteHead(to, message);
        to.Int64(message.Round);
        to.Vector(message.Position);
        to.Flag(message.Entry is not null);
        if (message.Entry is { } entry)
            MutationFormats.Write(to, entry);
    }

    private static Accept ReadAccept(ref ByteReader from) => new(
        from.Incarnation(), from.UInt64(), from.Stamp(), from.Number(), from.Vector(),
        from.Flag() ? MutationFormats.ReadMutations(ref from) : null);

    private static void Write(ByteWriter to, Accepted message)
    {
        WriteHead(to, message);
        to.Int64(message.Round);
    }
}

using KvStore.Core;
using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.Protocol.Peer;

/// <summary>The numbered stream of an origin, and what closes its gaps.</summary>
internal static class MutationFormats
{
    private const int HeadBytes = 28;

    public static IReadOnlyList<ByteFormat<PeerMessage>> All { get; } =
    [
        new ByteFormat<PeerMessage, Mutations>((byte)'M', Write, ReadMutations, SizeOf),
        new ByteFormat<PeerMessage, Acknowledge>(
            (byte)'A',
            static (to, m) => WritePlace(to, m.Replica, m.Origin, m.Applied),
            static (ref from) => new(from.Incarnation(), from.Incarnation(), from.Number())),
        new ByteFormat<PeerMessage, AcknowledgeRequest>(
            (byte)'W',
            static (to, m) => WritePlace(to, m.Replica, m.Origin, m.Number),
            static (ref from) => new(from.Incarnation(), from.Incarnation(), from.Number())),
        new ByteFormat<PeerMessage, EarlyMutations>(
            (byte)'e',
            static (to, m) => Write(to, m.Mutations),
            static (ref from) => new(ReadMutations(ref from)),
            static m => SizeOf(m.Mutations)),
        new ByteFormat<PeerMessage, CopyRequest>(
            (byte)'w',
            static (to, m) =>
            {
                to.Incarnation(m.Replica);
                to.Int64(m.Number);
            },
            static (ref from) => new(from.Incarnation(), from.Number())),
        new ByteFormat<PeerMessage, CopyConfirmation>(
            (byte)'i',
            static (to, m) => WritePlace(to, m.Replica, m.Origin, m.Number),
            static (ref from) => new(from.Incarnation(), from.Incarnation(), from.Number())),
        new ByteFormat<PeerMessage, CommitQuestion>(
            (byte)'6',
            static (to, m) => WritePlace(to, m.Replica, m.Term, m.Number),
            static (ref from) => new(from.Incarnation(), from.Stamp(), from.Number())),
        new ByteFormat<PeerMessage, CommitAnswer>(
            (byte)'7',
            static (to, m) =>
            {
                WritePlace(to, m.Replica, m.Term, m.Number);
                to.UInt64(m.Registry);
            },
            static (ref from) => new(from.Incarnation(), from.Stamp(), from.Number(), from.UInt64())),
        new ByteFormat<PeerMessage, KeptRequest>(
            (byte)'8',
            static (to, m) =>
            {
                to.Incarnation(m.Replica);
                to.Int64(m.Number);
            },
            static (ref from) => new(from.Incarnation(), from.Number())),
        new ByteFormat<PeerMessage, KeptSessions>(
            (byte)'9',
            static (to, m) =>
            {
                to.Incarnation(m.Replica);
                to.Int64(m.Request);
                to.Vector(m.Position);
                to.Block(m.Receipts.Span);
            },
            static (ref from) => new(from.Incarnation(), from.Number(), from.Vector(), from.Block()),
            static m => SizeOf(m.Position) + m.Receipts.Length),
        new ByteFormat<PeerMessage, LogSyncRequest>(
            (byte)'4',
            static (to, m) => WritePosition(to, m.Replica, m.Position),
            static (ref from) => new(from.Incarnation(), from.Vector()),
            static m => SizeOf(m.Position)),
        new ByteFormat<PeerMessage, LogSynced>(
            (byte)'5',
            static (to, m) => WritePosition(to, m.Replica, m.Synced),
            static (ref from) => new(from.Incarnation(), from.Vector()),
            static m => SizeOf(m.Synced)),
        new ByteFormat<PeerMessage, BackfillRequest>(
            (byte)'R',
            static (to, m) => WritePlace(to, m.Replica, m.Origin, m.From),
            static (ref from) => new(from.Incarnation(), from.Incarnation(), from.Number())),
        new ByteFormat<PeerMessage, BackfillEnd>((byte)'E', Write, ReadEnd),
        new ByteFormat<PeerMessage, Marker>(
            (byte)'<',
            static (to, marker) =>
            {
                to.Incarnation(marker.Replica);
                to.Int64(marker.Number);
                to.Flag(marker.IsEcho);
            },
            static (ref from) => new(from.Incarnation(), from.Number(), from.Flag())),
    ];

    public static int SizeOf(Mutations message) =>
        HeadBytes + sizeof(int) + (message.Dependencies.Count * ReplicationFields.VectorEntryBytes)
        + message.Records.Length;

    public static void Write(ByteWriter to, Mutations message)
    {
        to.Incarnation(message.Origin);
        to.Incarnation(message.Sender);
        to.Int64(message.First);
        to.Vector(message.Dependencies);
        to.Records(message.Count, message.Records);
    }

    public static Mutations ReadMutations(ref ByteReader from)
    {
        var (origin, sender) = (from.Incarnation(), from.Incarnation());
        var (first, dependencies) = (from.Number(), from.Vector());
        var (count, records) = from.Records();
        return origin != IncarnationId.None && first > 0 && count > 0 && first <= long.MaxValue - count
            ? new Mutations(origin, first, count, records) { Dependencies = dependencies, Sender = sender }
            : throw from.Malformed("mutations without an origin, a number or a record");
    }

    private static void Write(ByteWriter to, BackfillEnd message)
    {
        WritePlace(to, message.Replica, message.Origin, message.From);
        to.Int64(message.Sent);
        to.Int64(message.Applied);
    }

    private static BackfillEnd ReadEnd(ref ByteReader from) =>
        new(from.Incarnation(), from.Incarnation(), from.Number(), from.Number(), from.Number());

    private static int SizeOf(VersionVector position) =>
        sizeof(ulong) + sizeof(int) + (position.Count * ReplicationFields.VectorEntryBytes);

    private static void WritePosition(ByteWriter to, IncarnationId replica, VersionVector position)
    {
        to.Incarnation(replica);
        to.Vector(position);
    }

    private static void WritePlace(ByteWriter to, IncarnationId replica, VersionStamp term, long number)
    {
        to.Incarnation(replica);
        to.Version(term);
        to.Int64(number);
    }

    private static void WritePlace(ByteWriter to, IncarnationId replica, IncarnationId origin, long number)
    {
        to.Incarnation(replica);
        to.Incarnation(origin);
        to.Int64(number);
    }
}

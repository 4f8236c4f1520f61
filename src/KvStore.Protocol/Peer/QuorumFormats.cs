using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.Protocol.Peer;

/// <summary>The messages to and from voters.</summary>
internal static class QuorumFormats
{
    private const int HeadBytes = 64;
    private const int PromiseBytes = 9;

    public static IReadOnlyList<ByteFormat<PeerMessage>> All { get; } =
    [
        new ByteFormat<PeerMessage, QuorumRead>((byte)'Q', Write, ReadRead, static m => HeadBytes + m.Records.Length),
        new ByteFormat<PeerMessage, QuorumReport>(
            (byte)'P',
            Write,
            ReadReport,
            static m => HeadBytes
                + m.Records.Length
                + (m.Versions.Count * ReplicationFields.VersionBytes)
                + (m.Promises.Count * PromiseBytes)),
        new ByteFormat<PeerMessage, QuorumHold>((byte)'H', Write, ReadHold, static m => HeadBytes + m.Records.Length),
        new ByteFormat<PeerMessage, QuorumHeld>(
            (byte)'L', Write, ReadHeld, static m => HeadBytes + (m.Refused.Count * sizeof(int))),
    ];

    private static void Write(ByteWriter to, QuorumRead message)
    {
        to.Incarnation(message.Replica);
        to.UInt64(message.Registry);
        to.Int64(message.Round);
        to.UInt64(message.Ballot.Clock);
        to.UInt64(message.Ballot.Limit);
        to.Records(message.Count, message.Records);
    }

    private static QuorumRead ReadRead(ref ByteReader from)
    {
        var (replica, registry, round) = (from.Incarnation(), from.UInt64(), from.Number());
        var ballot = new Ballot(from.Clock(), from.Clock());
        var (count, records) = from.Records();
        return new QuorumRead(replica, registry, round, count, records) { Ballot = ballot };
    }

    private static void Write(ByteWriter to, QuorumReport message)
    {
        to.Incarnation(message.Replica);
        to.Int64(message.Round);
        to.UInt64(message.Clock);
        to.Flag(message.HasMore);
        to.Int32(message.Versions.Count);
        foreach (var version in message.Versions)
            to.Version(version);
        to.Int32(message.Promises.Count);
        foreach (var (isGiven, limit) in message.Promises)
        {
            to.Flag(isGiven);
            to.UInt64(limit);
        }
        to.Records(message.Count, message.Records);
    }

    private static QuorumReport ReadReport(ref ByteReader from)
    {
        var (replica, round, clock, hasMore) = (from.Incarnation(), from.Number(), from.Clock(), from.Flag());
        var versions = new VersionStamp[from.Count(ReplicationFields.VersionBytes)];
        foreach (ref var version in versions.AsSpan())
            version = from.Stamp();
        var promises = new KeyPromise[from.Count(PromiseBytes)];
        foreach (ref var promise in promises.AsSpan())
            promise = new KeyPromise(from.Flag(), from.Clock());
        var (count, records) = from.Records();
        return new QuorumReport(replica, round, clock, versions, hasMore, count, records) { Promises = promises };
    }

    private static void Write(ByteWriter to, QuorumHold message)
    {
        to.Incarnation(message.Replica);
        to.UInt64(message.Registry);
        to.Int64(message.Round);
        to.Int64(message.Number);
        to.UInt64(message.Ballot);
        to.Records(message.Count, message.Records);
    }

    private static QuorumHold ReadHold(ref ByteReader from)
    {
        var (replica, registry, round, number) =
            (from.Incarnation(), from.UInt64(), from.Number(), from.Number());
        var ballot = from.Clock();
        var (count, records) = from.Records();
        return new QuorumHold(replica, registry, round, number, count, records) { Ballot = ballot };
    }

    private static void Write(ByteWriter to, QuorumHeld message)
    {
        to.Incarnation(message.Replica);
        to.Int64(message.Round);
        to.Int32(message.Refused.Count);
        foreach (var position in message.Refused)
            to.Int32(position);
    }

    private static QuorumHeld ReadHeld(ref ByteReader from)
    {
        var (replica, round) = (from.Incarnation(), from.Number());
        var refused = new int[from.Count(sizeof(int))];
        foreach (ref var position in refused.AsSpan())
            position = from.Int32();
        return new QuorumHeld(replica, round) { Refused = refused };
    }
}

using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;

namespace KvStore.Protocol.Peer;

/// <summary>
/// The messages of consensus. An entry ends its message.
/// <code>
/// head         replica 8, registry 8, term 16
/// Prepare      head
/// Promise      head, position, beyond, (0 | 1, term 16, mutations | 2, name)
/// Accept       head, round 8, position, beyond, (0 | 1, mutations | 2, name)
/// Accepted     head, round 8
/// Outbid       head
/// TailRequest  head, number 8
/// TailEntry    head, first 8, last 8, mutations
/// Decided      head, number 8, dependencies
/// ReadQuestion replica 8, registry 8, number 8
/// ReadAnswer   head, asker 8, number 8, votes 1, (0 | 1, applied, committed 16, durable, time 8, epoch 8, holds 1)
/// name         number 8, term 16
/// </code>
/// </summary>
internal static class QuorumFormats
{
    private const int HeadBytes = 96;

    public static IReadOnlyList<ByteFormat<PeerMessage>> All { get; } =
    [
        new ByteFormat<PeerMessage, Prepare>(
            (byte)'Q', WriteHead, static (ref from) => new(from.Incarnation(), from.UInt64(), from.Stamp())),
        new ByteFormat<PeerMessage, Promise>(
            (byte)'P', Write, ReadPromise, static m => SizeOf(m, m.Position, m.Tail?.Entry)),
        new ByteFormat<PeerMessage, Accept>((byte)'H', Write, ReadAccept, static m => SizeOf(m, m.Position, m.Entry)),
        new ByteFormat<PeerMessage, Accepted>(
            (byte)'L', Write, static (ref from) => new(from.Incarnation(), from.UInt64(), from.Stamp(), from.Number())),
        new ByteFormat<PeerMessage, Outbid>(
            (byte)'#', WriteHead, static (ref from) => new(from.Incarnation(), from.UInt64(), from.Stamp())),
        new ByteFormat<PeerMessage, TailRequest>(
            (byte)'?', Write, static (ref from) => new(from.Incarnation(), from.UInt64(), from.Stamp(), from.Number())),
        new ByteFormat<PeerMessage, TailEntry>(
            (byte)'!', Write, ReadTailEntry, static m => HeadBytes + MutationFormats.SizeOf(m.Entry)),
        new ByteFormat<PeerMessage, Decided>(
            (byte)'=',
            Write,
            static (ref from) => new(from.Incarnation(), from.UInt64(), from.Stamp(), from.Number(), from.Vector()),
            static m => SizeOf(m, m.Dependencies, entry: null)),
        new ByteFormat<PeerMessage, ReadQuestion>(
            (byte)'{', Write, static (ref from) => new(from.Incarnation(), from.UInt64(), from.Number())),
        new ByteFormat<PeerMessage, ReadAnswer>((byte)'}', Write, ReadAnswer),
    ];

    private enum EntryForm : byte
    {
        None,
        Included,
        Omitted,
    }

    private static int SizeOf(QuorumMessage message, VersionVector position, Mutations? entry) =>
        HeadBytes
        + ((position.Count + message.Beyond.Count) * ReplicationFields.VectorEntryBytes)
        + (entry is null ? 0 : MutationFormats.SizeOf(entry));

    private static void WriteHead(ByteWriter to, QuorumMessage message)
    {
        to.Incarnation(message.Replica);
        to.UInt64(message.Registry);
        to.Version(message.Term);
    }

    private static void Write(ByteWriter to, ReadQuestion message)
    {
        to.Incarnation(message.Replica);
        to.UInt64(message.Registry);
        to.Int64(message.Number);
    }

    private static void Write(ByteWriter to, ReadAnswer message)
    {
        WriteHead(to, message);
        to.Incarnation(message.Asker);
        to.Int64(message.Number);
        to.Flag(message.Votes);
        to.Flag(message.Position is not null);
        if (message.Position is not { } position)
            return;
        to.Vector(position.Applied);
        to.Int64(position.Committed.Number);
        to.UInt64(position.Committed.Clock);
        to.Vector(position.Durable);
        to.Int64(position.NowMs);
        to.Int64(position.MapEpoch);
        to.Flag(position.HoldsReads);
    }

    private static ReadAnswer ReadAnswer(ref ByteReader from) => new(
        from.Incarnation(), from.UInt64(), from.Stamp(), from.Incarnation(), from.Number(), from.Flag(),
        from.Flag() ? ReadPosition(ref from) : null);

    private static ReadPosition ReadPosition(ref ByteReader from) =>
        new(from.Vector(), new(from.Number(), from.UInt64()), from.Vector(), from.Int64(), from.Number(), from.Flag());

    private static void Write(ByteWriter to, Decided message)
    {
        WriteHead(to, message);
        to.Int64(message.Number);
        to.Vector(message.Dependencies);
    }

    private static void Write(ByteWriter to, Promise message)
    {
        WriteHead(to, message);
        to.Vector(message.Position);
        to.Vector(message.Beyond);
        WriteForm(to, message, hasEntry: message.Tail is not null);
        if (message.Tail is not { } tail)
            return;
        to.Version(tail.Term);
        MutationFormats.Write(to, tail.Entry);
    }

    private static Promise ReadPromise(ref ByteReader from)
    {
        var promise = new Promise(from.Incarnation(), from.UInt64(), from.Stamp(), from.Vector(), Tail: null)
        {
            Beyond = from.Vector(),
        };
        return ReadForm(ref from, out var omitted)
            ? promise with { Tail = new Proposal(from.Stamp(), MutationFormats.ReadMutations(ref from)) }
            : promise with { Omitted = omitted };
    }

    private static void Write(ByteWriter to, Accept message)
    {
        WriteHead(to, message);
        to.Int64(message.Round);
        to.Vector(message.Position);
        to.Vector(message.Beyond);
        WriteForm(to, message, hasEntry: message.Entry is not null);
        if (message.Entry is { } entry)
            MutationFormats.Write(to, entry);
    }

    private static Accept ReadAccept(ref ByteReader from)
    {
        var (replica, registry, term, round) = (from.Incarnation(), from.UInt64(), from.Stamp(), from.Number());
        var (position, beyond) = (from.Vector(), from.Vector());
        var entry = ReadForm(ref from, out var omitted) ? MutationFormats.ReadMutations(ref from) : null;
        return new Accept(replica, registry, term, round, position, entry) { Omitted = omitted, Beyond = beyond };
    }

    private static void WriteForm(ByteWriter to, QuorumMessage message, bool hasEntry)
    {
        to.Byte((byte)(hasEntry ? EntryForm.Included : message.Omitted is null ? EntryForm.None : EntryForm.Omitted));
        if (hasEntry || message.Omitted is not { } name)
            return;
        to.Int64(name.Number);
        to.Version(name.Term);
    }

    // True if the entry follows.
    private static bool ReadForm(ref ByteReader from, out EntryName? omitted)
    {
        var form = (EntryForm)from.Byte();
        omitted = form == EntryForm.Omitted ? new EntryName(from.Number(), from.Stamp()) : null;
        return form <= EntryForm.Omitted ? form == EntryForm.Included : throw from.Malformed("an unknown entry");
    }

    private static void Write(ByteWriter to, TailRequest message)
    {
        WriteHead(to, message);
        to.Int64(message.Number);
    }

    private static void Write(ByteWriter to, TailEntry message)
    {
        WriteHead(to, message);
        to.Int64(message.Entry.First);
        to.Int64(message.Entry.Last);
        MutationFormats.Write(to, message.Entry);
    }

    private static TailEntry ReadTailEntry(ref ByteReader from)
    {
        var (replica, registry, term) = (from.Incarnation(), from.UInt64(), from.Stamp());
        var (first, last, entry) = (from.Number(), from.Number(), MutationFormats.ReadMutations(ref from));
        return (first, last) == (entry.First, entry.Last)
            ? new(replica, registry, term, entry)
            : throw from.Malformed("a part of an entry");
    }

    private static void Write(ByteWriter to, Accepted message)
    {
        WriteHead(to, message);
        to.Int64(message.Round);
    }
}

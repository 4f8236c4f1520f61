using System.Buffers.Binary;
using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Protocol.Peer;

/// <summary>
/// The messages of anti-entropy. Three fields are their own:
/// <code>
///   slots      32: a bit for each slot of a partition
///   flushes    for each database with a flush version of its own: -1 in 4, database 2, version 16
///   suspects   count 4, then 2 each, rising
/// </code>
/// </summary>
internal static class SyncSessionFormats
{
    private const int FixedBytes = 160;
    private const int DigestBytes = 16;
    private const int FlushBytes = 22;

    /// <summary>Precedes the flush of a database. The count of the suspects, which follow, is never negative.</summary>
    private const int FlushMark = -1;

    public static IReadOnlyList<ByteFormat<PeerMessage>> All { get; } =
    [
        new ByteFormat<PeerMessage, DigestRequest>((byte)'D', Write, ReadQuestion),
        new ByteFormat<PeerMessage, DigestReply>(
            (byte)'G', Write, ReadDigests, static m => (m.Digests.Length * DigestBytes) + SizeOf(Donor.Of(m))),
        new ByteFormat<PeerMessage, TransferRequest>(
            (byte)'T',
            Write,
            ReadRequest,
            static m =>
                FixedBytes + (m.Held.Count * ReplicationFields.VectorEntryBytes) + (m.Wanted.Count * sizeof(ulong))),
        new ByteFormat<PeerMessage, TransferChunk>(
            (byte)'C', Write, ReadChunk, static m => m.Records.Length + SizeOf(Donor.Of(m))),
        new ByteFormat<PeerMessage, TransferRefused>(
            (byte)'N', Write, static (ref from) => new(from.Incarnation(), from.UInt64())),
        new ByteFormat<PeerMessage, RepairInvite>(
            (byte)'I', static (to, m) => to.Incarnation(m.Replica), static (ref from) => new(from.Incarnation())),
    ];

    private static void Write(ByteWriter to, DigestRequest message)
    {
        to.Incarnation(message.Replica);
        to.UInt64(message.Transfer);
        to.Byte((byte)message.Partition);
        Write(to, message.Slots);
    }

    private static DigestRequest ReadQuestion(ref ByteReader from) =>
        new(from.Incarnation(), from.UInt64(), ReadPartition(ref from, orRoot: true)) { Slots = ReadSlots(ref from) };

    private static void Write(ByteWriter to, DigestReply message)
    {
        to.Incarnation(message.Replica);
        to.UInt64(message.Transfer);
        to.Byte((byte)message.Partition);
        Write(to, Donor.Of(message));
        Write(to, message.Slots);
        foreach (var digest in message.Digests.Span)
            BinaryPrimitives.WriteUInt128LittleEndian(to.Append(DigestBytes), digest);
    }

    private static DigestReply ReadDigests(ref ByteReader from)
    {
        var (replica, transfer, partition) =
            (from.Incarnation(), from.UInt64(), ReadPartition(ref from, orRoot: true));
        var donor = ReadDonor(ref from);
        var slots = ReadSlots(ref from);
        var bytes = from.Take(DigestReply.CountOf(partition, slots) * DigestBytes);
        var digests = new UInt128[bytes.Length / DigestBytes];
        for (var i = 0; i < digests.Length; i++)
            digests[i] = BinaryPrimitives.ReadUInt128LittleEndian(bytes[(i * DigestBytes)..]);
        return new DigestReply(replica, transfer, partition, donor.Flushes, donor.Vector, digests)
        {
            Slots = slots,
            Collected = donor.Collected,
            CollectedClock = donor.CollectedClock,
            Registry = donor.Registry,
            Suspects = donor.Suspects,
        };
    }

    private static void Write(ByteWriter to, TransferRequest message)
    {
        to.Incarnation(message.Replica);
        to.UInt64(message.Transfer);
        to.UInt64(message.Cursor);
        to.Byte((byte)message.Last);
        Write(to, message.Slots);
        to.Byte((byte)message.Step);
        if (message.Step == TransferStep.News)
            to.Vector(message.Held);
        if (message.Step is TransferStep.List or TransferStep.Wanted)
            to.UInt64(message.Seed);
        if (message.Step != TransferStep.Wanted)
            return;
        to.UInt64(message.Until);
        to.Int32(message.Wanted.Count);
        foreach (var hash in message.Wanted)
            to.UInt64(hash);
    }

    private static TransferRequest ReadRequest(ref ByteReader from)
    {
        var request = new TransferRequest(
            from.Incarnation(),
            from.UInt64(),
            from.UInt64(),
            ReadPartition(ref from, orRoot: false),
            ReadSlots(ref from)) { Step = ReadStep(ref from) };
        return request.Step switch
        {
            TransferStep.News => request with { Held = from.Vector() },
            TransferStep.List => request with { Seed = from.UInt64() },
            TransferStep.Wanted => request with
            {
                Seed = from.UInt64(),
                Until = from.UInt64(),
                Wanted = ReadHashes(ref from),
            },
            _ => request,
        };
    }

    private static void Write(ByteWriter to, TransferChunk message)
    {
        to.Incarnation(message.Replica);
        to.UInt64(message.Transfer);
        to.UInt64(message.Cursor);
        to.Int64(message.Answer);
        to.Int32(message.Part);
        to.Flag(message.More);
        to.UInt64(message.Next);
        Write(to, Donor.Of(message));
        to.Byte((byte)message.Step);
        to.Records(message.Count, message.Records);
    }

    private static TransferChunk ReadChunk(ref ByteReader from)
    {
        var (replica, transfer, cursor) = (from.Incarnation(), from.UInt64(), from.UInt64());
        var (answer, part, more, next) = (from.Number(), from.Count(itemBytes: 0), from.Flag(), from.UInt64());
        var donor = ReadDonor(ref from);
        var step = ReadStep(ref from);
        var (count, records) = step == TransferStep.List ? ReadListed(ref from) : from.Records();
        return new TransferChunk(
            replica, transfer, cursor, answer, part, more, next, donor.Flushes, donor.Vector, count, records)
        {
            Step = step,
            Collected = donor.Collected,
            CollectedClock = donor.CollectedClock,
            Registry = donor.Registry,
            Suspects = donor.Suspects,
        };
    }

    private static void Write(ByteWriter to, TransferRefused message)
    {
        to.Incarnation(message.Replica);
        to.UInt64(message.Transfer);
    }

    private static int SizeOf(Donor donor) =>
        FixedBytes
            + ((donor.Vector.Count + donor.Collected.Count) * ReplicationFields.VectorEntryBytes)
            + (donor.Flushes.Bounds.Length * FlushBytes)
            + (donor.Suspects.Count * sizeof(ushort));

    private static void Write(ByteWriter to, Donor donor)
    {
        to.Version(donor.Flushes.OfAll);
        to.Vector(donor.Vector);
        to.Vector(donor.Collected);
        to.UInt64(donor.CollectedClock);
        to.UInt64(donor.Registry);
        foreach (var (version, database) in donor.Flushes.Bounds)
        {
            if (database is not { } only)
                continue;
            to.Int32(FlushMark);
            to.Database(only);
            to.Version(version);
        }
        to.Int32(donor.Suspects.Count);
        foreach (var slot in donor.Suspects)
            to.UInt16(slot);
    }

    private static Donor ReadDonor(ref ByteReader from)
    {
        List<FlushBound> flushes = [new(from.Stamp())];
        var (vector, collected, clock, registry) = (from.Vector(), from.Vector(), from.Clock(), from.UInt64());
        for (var ahead = from; ahead.Int32() == FlushMark; from = ahead)
            flushes.Add(new(Database: ahead.Database(), Version: ahead.Stamp()));
        return new(FlushVersions.From(flushes), vector, collected, clock, registry, ReadSuspects(ref from));
    }

    private static int[] ReadSuspects(ref ByteReader from)
    {
        var slots = new int[from.Count(sizeof(ushort))];
        for (var i = 0; i < slots.Length; i++)
        {
            slots[i] = from.UInt16();
            if (slots[i] >= Slot.Count || (i > 0 && slots[i] <= slots[i - 1]))
                throw from.Malformed("slots that are none or not in order");
        }
        return slots;
    }

    private static void Write(ByteWriter to, SlotSet slots) => slots.Write(to.Append(SlotSet.SizeBytes));

    private static SlotSet ReadSlots(ref ByteReader from) => SlotSet.Read(from.Take(SlotSet.SizeBytes));

    private static int ReadPartition(ref ByteReader from, bool orRoot)
    {
        int partition = from.Byte();
        return partition < Keyspace.Partitions || (orRoot && partition == DigestRequest.Root)
            ? partition
            : throw from.Malformed("a partition that is none");
    }

    private static TransferStep ReadStep(ref ByteReader from)
    {
        var step = (TransferStep)from.Byte();
        return step <= TransferStep.Wanted ? step : throw from.Malformed("a step that is none");
    }

    private static ulong[] ReadHashes(ref ByteReader from)
    {
        var hashes = new ulong[from.Count(sizeof(ulong))];
        foreach (ref var hash in hashes.AsSpan())
            hash = from.UInt64();
        return hashes;
    }

    private static (int Count, ReadOnlyMemory<byte> Entries) ReadListed(ref ByteReader from)
    {
        var (count, listed) = (from.Count(ListedEntry.MinBytes), from.Rest());
        var found = 0;
        var rest = listed.Span;
        while (ListedEntry.TryRead(ref rest, out _))
            found++;
        return found == count && rest.IsEmpty
            ? (count, listed)
            : throw from.Malformed($"a list of {count} entries in {listed.Length} bytes");
    }

    /// <summary>What a donor says of itself with each answer.</summary>
    private readonly record struct Donor(
        FlushVersions Flushes,
        VersionVector Vector,
        VersionVector Collected,
        ulong CollectedClock,
        ulong Registry,
        IReadOnlyList<int> Suspects)
    {
        public static Donor Of(DigestReply m) =>
            new(m.Flushes, m.Vector, m.Collected, m.CollectedClock, m.Registry, m.Suspects);

        public static Donor Of(TransferChunk m) =>
            new(m.Flushes, m.Vector, m.Collected, m.CollectedClock, m.Registry, m.Suspects);
    }
}

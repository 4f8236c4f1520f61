using KvStore.Core.Storage;
using KvStore.Core.Storage.Cold;

namespace KvStore.Core.Replication.AntiEntropy;

/// <summary>
/// The donor's side of sessions: it answers, and keeps nothing between two answers. Every answer carries the vector
/// that was held before the first digest or entry in it was read. What waits for the log goes there first, and the
/// answer leaves behind it: no peer shall hold, or be told of, what this replica's own next start does not know.
/// </summary>
internal sealed class SyncDonor(
    ReplicaContext context,
    Registrations registrations,
    Peers peers,
    Contents contents,
    Origins origins,
    MutationStream stream)
{
    private const int PartitionBits = 6;

    /// <summary>
    /// A chunk of few slots may find nothing for long: after this many steps of a bucket or ten it ends as it is, so
    /// that clients wait a few milliseconds at most.
    /// </summary>
    private const int MaxStepsPerChunk = 20_000;

    /// <summary>The same for the entries that it passes without sending them, since a step may show a page.</summary>
    private const int MaxSkippedPerChunk = 20_000;

    private long _answers;
    private byte[] _buffer = [];

    private ReplicaContext Context => context;

    private Registrations Registrations => registrations;

    private Peers Peers => peers;

    private Watermark Watermark => context.Watermark;

    private Contents Contents => contents;

    /// <summary>Shows the digests that a receiver asks for.</summary>
    public void OnDigestRequest(DigestRequest request)
    {
        if (!context.Stage.IsServing || !MayDonate(request.Replica))
        {
            Refuse(request.Replica, request.Transfer);
            return;
        }
        stream.Flush();
        var reply = new DigestReply(
            context.Identity.Incarnation,
            request.Transfer,
            request.Partition,
            contents.Keyspace.Flushes,
            origins.Vector(),
            Digests(request))
        {
            Slots = request.Slots,
            Collected = context.Watermark.Collected,
            CollectedClock = context.Watermark.Clock,
            Registry = context.WithTerm(registrations.Synced.Hash),
            Suspects = contents.Keyspace.SuspectSlots,
        };
        context.Outbox.SendAfterWrite(request.Replica, reply);
    }

    private UInt128[] Digests(DigestRequest request)
    {
        var digests = new UInt128[DigestReply.CountOf(request.Partition, request.Slots)];
        if (request.Partition == DigestRequest.Root)
        {
            for (var i = 0; i < digests.Length; i++)
                digests[i] = contents.Keyspace.PartitionDigest(i);
            return digests;
        }
        var at = 0;
        for (var i = 0; i < Keyspace.SlotsPerPartition; i++)
        {
            if (request.Slots.Contains(i))
                digests[at++] = contents.Keyspace.SlotDigest((request.Partition * Keyspace.SlotsPerPartition) + i);
        }
        return digests;
    }

    /// <summary>Sends the entries, or the list, that a receiver asks for.</summary>
    public void OnTransferRequest(TransferRequest request)
    {
        if (!context.Stage.IsServing || !MayDonate(request.Replica))
        {
            Refuse(request.Replica, request.Transfer);
            return;
        }
        stream.Flush();
        var writer = new TransferChunkWriter(this, request, ++_answers, origins.Vector());
        ulong cursor;
        try
        {
            cursor = Walk(request, request.Cursor, ref writer);
        }
        catch (UnreadableValueException)
        {
            // Without that value the receiver's vector would claim too much. It tries another donor.
            Refuse(request.Replica, request.Transfer);
            return;
        }
        if (request.Step != TransferStep.List && !IsComplete(request, cursor) && contents.Keyspace.ColdBytes > 0)
        {
            var ahead = new TransferChunkWriter(this, request, answer: 0, VersionVector.Empty) { OnlyFetches = true };
            Walk(request, cursor, ref ahead);
        }
        // The receiver goes on with the list where that ended, however far the last step went.
        writer.Close(more: false, IsBehind(request, cursor) ? request.Until : cursor);
        context.Counters.ChunksSent++;
    }

    // A buffer that has grown for a large value is given away, so that the value is copied only once.
    private ReadOnlyMemory<byte> TakeRecords(int length)
    {
        var records = _buffer.AsMemory(0, length);
        if (_buffer.Length <= 2 * context.Settings.MessageBytes)
            return records.ToArray();
        _buffer = [];
        return records;
    }

    private ulong Walk(TransferRequest request, ulong cursor, ref TransferChunkWriter writer)
    {
        var steps = 0;
        do
            cursor = contents.Keyspace.ScanSlots(cursor, request.Last, request.Slots, budget: 1, ref writer);
        while (!IsComplete(request, cursor)
            && writer.Bytes < context.Settings.MessageBytes
            && writer.Skipped < MaxSkippedPerChunk
            && ++steps < MaxStepsPerChunk);
        return cursor;
    }

    /// <summary>
    /// Whether the answer ends here. A list has no members and keys of one partition: a member may be gone, and the key
    /// that has covered it be there, before the receiver asks for what it wants of the list. So that key is in the next
    /// one.
    /// </summary>
    private static bool IsComplete(TransferRequest request, ulong cursor) =>
        cursor == 0 || IsBehind(request, cursor)
        || (request.Step == TransferStep.List && cursor >> PartitionBits == Keyspace.AfterMembers);

    /// <summary>
    /// Whether the walk has passed the chunk in which something is wanted. A member that has moved beyond it
    /// since the chunk was listed is in a later list.
    /// </summary>
    private static bool IsBehind(TransferRequest request, ulong cursor) =>
        request is { Step: TransferStep.Wanted, Until: not 0 }
        && (cursor == 0 || !Keyspace.IsBefore(cursor >> PartitionBits, request.Until >> PartitionBits));

    /// <summary>Writes the entries of one chunk into as many parts as the message size asks for.</summary>
    private struct TransferChunkWriter(
        SyncDonor donor, TransferRequest request, long answer, VersionVector vector) : IEntryVisitor
    {
        private readonly HashSet<ulong>? _wanted = request.Step == TransferStep.Wanted ? [.. request.Wanted] : null;
        private int _length;
        private int _count;
        private int _part;

        public int Bytes { get; private set; }

        public int Skipped { get; private set; }

        /// <summary>True to begin the reads of the chunk's cold values instead, before it is asked for.</summary>
        public bool OnlyFetches { get; init; }

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            if (donor.Contents.IsStray(key) || !IsAskedFor(key, entry))
            {
                Skipped++;
                return;
            }
            var isListed = request.Step == TransferStep.List;
            var size = EntryRecord.MaxSize(key.Length, isListed ? 0 : entry.Length);
            if (OnlyFetches)
            {
                entry.Stored.Reader?.Fetch(entry.Stored.Cold);
                Bytes += key.Length + entry.Length;
                return;
            }
            if (_length > 0 && _length + size > donor.Context.Settings.MessageBytes)
                Close(more: true, next: 0);
            if (donor._buffer.Length - _length < size)
                Array.Resize(ref donor._buffer, Math.Max(donor.Context.Settings.MessageBytes, _length + size));
            var written = isListed ? List(key, entry) : WriteEntry(key, entry);
            _length += written;
            Bytes += written;
            _count++;
        }

        private readonly bool IsAskedFor(ReadOnlySpan<byte> key, in EntryView entry) => request.Step switch
        {
            TransferStep.News => entry.WrittenClock > request.Held[entry.Version.Incarnation].Clock,
            TransferStep.Wanted => _wanted!.Contains(StorageKey.Hash(key, request.Seed)),
            _ => true,
        };

        private readonly int List(ReadOnlySpan<byte> key, in EntryView entry)
        {
            var member = StorageKey.NamesMember(key) ? key : [];
            // By its version, a backdated deletion would look collected.
            var version = entry.Version with { Clock = entry.WrittenClock };
            var listed = new ListedEntry(
                StorageKey.Hash(key, request.Seed), version, (uint)ContentHash.OfEntry(entry), member);
            listed.Write(donor._buffer.AsSpan(_length));
            return listed.Size;
        }

        private readonly int WriteEntry(ReadOnlySpan<byte> key, in EntryView entry)
        {
            var record = EntryRecord.Of(key, entry);
            return record.Write(donor._buffer.AsSpan(_length), IncarnationId.None);
        }

        public void Close(bool more, ulong next)
        {
            var chunk = new TransferChunk(
                donor.Context.Identity.Incarnation,
                request.Transfer,
                request.Cursor,
                answer,
                _part++,
                more,
                next,
                donor.Contents.Keyspace.Flushes,
                vector,
                _count,
                donor.TakeRecords(_length))
            {
                Step = request.Step,
                Collected = donor.Watermark.Collected,
                CollectedClock = donor.Watermark.Clock,
                Registry = donor.Context.WithTerm(donor.Registrations.Synced.Hash),
                Suspects = donor.Contents.Keyspace.SuspectSlots,
            };
            donor.Context.Outbox.SendAfterWrite(request.Replica, chunk);
            var entries = request.Step == TransferStep.List ? 0 : _count;
            donor.Context.Counters.EntriesSent += entries;
            if (donor.Peers.Find(request.Replica) is { } receiver)
                receiver.Sync.OnSent(entries);
            _length = 0;
            _count = 0;
        }
    }

    /// <summary>
    /// A keyspace is given to those only that are known to be registered, after a restart too: from then on nothing is
    /// collected without them. It answers with what it knows itself, so that the next request finds the two agreed.
    /// </summary>
    private void Refuse(IncarnationId replica, ulong transfer) =>
        context.Outbox.SendAtOnce(replica, new TransferRefused(context.Identity.Incarnation, transfer));

    private bool MayDonate(IncarnationId replica)
    {
        // A loading replica would take this keyspace for a whole one.
        var hasLostSlots = context.Stage.Salvage is not null && contents.Keyspace.SuspectSlots.Count > 0;
        if (hasLostSlots && peers.Find(replica) is not { Ready: true })
            return false;
        if (registrations.Synced.IsCurrent(replica))
            return true;
        context.Outbox.SendAtOnce(replica, new RegistryUpdate(context.Identity.Incarnation, registrations.Registry));
        return false;
    }
}

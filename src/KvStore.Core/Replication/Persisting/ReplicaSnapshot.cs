using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Cold;
using KvStore.Core.Storage.Documents;

namespace KvStore.Core.Replication.Persisting;

/// <summary>
/// Snapshots, taken chunk by chunk between batches. What changes meanwhile is in the log behind the snapshot's
/// beginning, and replaying it is harmless, so that the two together are exact.
/// </summary>
internal sealed class ReplicaSnapshot(
    ReplicaContext context,
    Registrations registrations,
    Definitions definitions,
    Contents contents,
    MutationStream stream,
    HeldReturns returns,
    MapStore maps,
    Quorum quorum)
{
    private const int LastPartition = Keyspace.Partitions - 1;

    private const int EntriesPerStep = 64;

    /// <summary>
    /// A chunk ends after as many, for instance where a walk over members meets few: about a millisecond.
    /// </summary>
    private const int MaxStepsPerChunk = 200;

    /// <summary>A step cannot end within a bucket, whose values together might exceed a record.</summary>
    private const int LargeChunkBytes = 4 << 20;

    /// <summary>A longer value goes from the keyspace to the file. A full node has no memory for its copies.</summary>
    private const int LongValueBytes = 1 << 20;

    private byte[] _chunk = [];
    private long _number;
    private IEnumerator<LogItem>? _coldReturns;

    /// <inheritdoc cref="Persistence.SnapshotFlushes"/>
    public IEnumerable<LogItem> Flushes =>
        contents.Keyspace.Flushes.Bounds.Where(static f => f.Database is not null).Select(FlushVersionItem.Of);

    private KeptValues Kept => contents.Keyspace.Kept;

    /// <inheritdoc cref="Persistence.BeginSnapshot"/>
    public IReadOnlyList<LogItem> Begin()
    {
        // Collect no further tombstones until the snapshot ends. Recovery replays the log from its start, and without
        // its tombstone a deleted value in that log would return.
        context.Watermark.SnapshotClock = context.Watermark.Clock;
        contents.IsSnapshotVoid = false;
        contents.Patches.TrackSnapshot(isRunning: true);
        contents.Patched.OnSnapshotBegun();
        _number++;
        var origins = stream.Origins;
        var claims = new List<LogItem>
        {
            new FlushVersionItem(contents.Keyspace.Flushes.OfAll),
            new CoveredItem(origins.Vector()),
            new ClockReservationItem(context.Reservation.Greatest),
            new CollectedItem(context.Watermark.Collected, context.Watermark.Clock),
        };
        // A closed mark has no clock, and without one all entries of its origin would seem to be beyond a gap.
        claims.InsertRange(1, origins.Others.Where(static o => o.Value is { IsClosedWithoutGap: true, Applied: > 0 })
            .Select(static o => new BeyondItem(o.Key, First: 1, o.Value.Applied, o.Value.Clock)));
        if (context.StoredProtocol.Item is { } protocol)
            claims.Insert(0, protocol);
        claims.AddRange(quorum.Electorate.UnfinishedChange);
        claims.Add(new RegistryItem(registrations.Registry.Bytes));
        claims.AddRange(definitions.Items);
        if (maps.Item is { } map)
            claims.Add(map);
        // A folder whose contents were never given up is the store that its identity says.
        if (context.Identity.ReplicaId != context.Identity.Folder)
            claims.Insert(0, new IdentityItem(context.Identity.ReplicaId, BeginsRebuild: false));
        claims.AddRange(contents.Expiry.Expired);
        claims.AddRange(quorum.Tail.Items);
        claims.AddRange(ClaimsOfLeaders());
        if (contents.Capacity.Rooms.Item is { } rooms)
            claims.Add(rooms);
        var held = returns.BeginSnapshot();
        _coldReturns = returns.IsCold ? held.GetEnumerator() : null;
        claims.AddRange(returns.IsCold ? [] : held);
        claims.AddRange(contents.RenewalHistory.BeginSnapshot());
        foreach (var (origin, progress) in origins.Others)
            claims.AddRange(progress.Beyond.Select(r => new BeyondItem(origin, r.First, r.Last, r.Clock)));
        // As ranges of one mutation, which earlier releases read and find covered.
        foreach (var (number, startClock) in origins.Find(registrations.CommitOrigin)?.Terms.All ?? [])
            claims.Add(new BeyondItem(registrations.CommitOrigin, number, number, startClock));
        if (context.Stage.IsComplete)
            claims.Add(new ReadyItem());
        else if (context.Stage.Source is { } source)
            claims.Add(new LoadingItem(source.Collected, source.Clock));
        if (context.Stage is { IsPartlyTruncated: true, Truncation: { } truncation })
            claims.Add(truncation);
        if (quorum.Electorate.VotesUnder != 0 || quorum.Electorate.IsDamaged)
            claims.Add(new VoterItem(quorum.Electorate.VotesUnder));
        return claims;
    }

    /// <inheritdoc cref="Persistence.SnapshotReturns"/>
    public bool NextReturns(int maxBytes, Action<LogItem> append)
    {
        var bytes = 0L;
        while (bytes < maxBytes && _coldReturns?.MoveNext() == true)
        {
            append(_coldReturns.Current);
            bytes += (_coldReturns.Current as HeldWritesItem)?.Writes.Length ?? 0;
        }
        return bytes >= maxBytes;
    }

    /// <inheritdoc cref="Persistence.FetchSnapshotChunk"/>
    public Wait? Fetch(ulong cursor, int maxBytes)
    {
        if (contents.Keyspace.ColdBytes == 0)
            return null;
        // A chunk ends with the step that fills it, and so may take more.
        var ahead = default(ReadAhead);
        cursor = ahead.Walk(contents.Keyspace, cursor, 2 * maxBytes);
        var wait = ahead.Wait;
        if (cursor != 0)
            ahead.Walk(contents.Keyspace, cursor, 2 * maxBytes);
        return wait;
    }

    /// <inheritdoc cref="Persistence.SnapshotChunk"/>
    public EntriesItem Next(ref ulong cursor, int maxBytes, ISnapshotSpill? spill)
    {
        var writer = new ChunkWriter(this, spill);
        // The log that has them may not be synced when the snapshot is.
        foreach (var copy in contents.Renewals.Bases.TakeUnsaved(_number))
            writer.Add(copy);
        var steps = 0;
        do
            cursor = contents.Keyspace.ScanSlots(cursor, LastPartition, SlotSet.All, EntriesPerStep, ref writer);
        while (cursor != 0 && writer.Length < maxBytes && !writer.HasSpilled && ++steps < MaxStepsPerChunk);
        if (cursor == 0)
        {
            contents.RenewalHistory.CompleteSnapshot();
            End();
        }
        var item = writer.Item;
        if (_chunk.Length > LargeChunkBytes)
            _chunk = [];
        return item;
    }

    /// <inheritdoc cref="Persistence.EndSnapshot"/>
    public void End()
    {
        context.Watermark.SnapshotClock = OriginMark.ClosedClock;
        contents.Patches.TrackSnapshot(isRunning: false);
        _coldReturns = null;
    }

    private IEnumerable<LogItem> ClaimsOfLeaders()
    {
        var boundaries = stream.Origins.Boundaries;
        if (context.CopyPromise is { } copyWait)
            yield return copyWait;
        if (boundaries.All.Count > 0)
            yield return new BoundariesItem([.. boundaries.All.Except(boundaries.Proposals)]);
        if (context.Term is { } record)
            yield return new TermItem(record);
        if (context.Unsynced.Item is { } boot)
            yield return boot;
    }

    // A key's own entry is read after its document. It may cover that version, but not a later patch of it.
    private void RepeatIfPatched(ReadOnlySpan<byte> key, ref ChunkWriter writer)
    {
        if (contents.Patches.SinceSnapshot is not { Count: > 0 } keys)
            return;
        var patched = keys.GetAlternateLookup<ReadOnlySpan<byte>>();
        // Its patches so far were just written. Repeating it for those could double the snapshot.
        if (StorageKey.Parse(key) is { Collection: KeyType.Json } parsed)
            patched.Remove(parsed.Owner.ToArray());
        else if (patched.Contains(key) && DocumentStore.NameOf(key) is var name
            && contents.Keyspace.TryGet(name, out var document))
            writer.Visit(name, document);
    }

    private struct ChunkWriter(ReplicaSnapshot snapshot, ISnapshotSpill? spill) : IEntryVisitor
    {
        public int Length { get; private set; }

        public int Count { get; private set; }

        public bool HasSpilled { get; private set; }

        public readonly EntriesItem Item => new(Count, snapshot._chunk.AsMemory(0, Length));

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            if (snapshot.IsStray(key))
                return;
            if (Length > LargeChunkBytes && spill is not null)
                Spill(spill);
            var record = EntryRecord.Of(key, snapshot.Kept.Unexpired(key, entry));
            if (record.Value.Length > LongValueBytes && spill is not null)
            {
                Spill(spill);
                spill.AppendLong(record);
            }
            else
            {
                Length += record.Write(
                    snapshot.Room(Length, EntryRecord.MaxSize(key.Length, record.Value.Length)), IncarnationId.None);
                Count++;
            }
            snapshot.RepeatIfPatched(key, ref this);
        }

        public void Add(EntriesItem item)
        {
            item.Records.Span.CopyTo(snapshot.Room(Length, item.Records.Length));
            (Length, Count) = (Length + item.Records.Length, Count + item.Count);
        }

        private void Spill(ISnapshotSpill to)
        {
            to.Append(Item);
            (Length, Count, HasSpilled) = (0, 0, true);
        }
    }

    private bool IsStray(ReadOnlySpan<byte> key) => contents.IsStray(key);

    private Span<byte> Room(int length, int size)
    {
        if (_chunk.Length - length < size)
            Array.Resize(ref _chunk, Math.Max(_chunk.Length * 2, length + size));
        return _chunk.AsSpan(length);
    }
}

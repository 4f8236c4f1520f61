using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Returning;

// A cutoff comes from the majority's version vector, from the registry entry of a forgotten replica, or from looking
// the majority's number up in the backlog. So a replica accepts the news that it was forgotten only after a status from
// the majority. A write that the majority received beyond a gap counts as unseen.
//
// The replica holds every value, deletion and expiry above a cutoff (UnreplicatedWrites). It also holds the rest of a
// key that it renewed, and of a chunked string that it changed. That rest is written only if the majority has lost the
// whole key. It never holds committed entries, or the tombstones of a slot move.
//
// An old copy of a folder may have collected tombstones that the majority never had. Its writes are then set aside,
// because a merge would lack those deletions.

/// <summary>
/// For each origin of which the majority lacks writes, the clock up to which it has received them all. A write at or
/// below it that the majority does not store was deleted there.
/// </summary>
internal sealed class Cutoffs
{
    /// <summary>In place of a number: the stream has a boundary, so only <see cref="LocalWrites"/> count.</summary>
    private const long EndedStream = long.MaxValue;

    private readonly Dictionary<IncarnationId, (OriginMark Seen, OriginMark Own, bool IsExact)> _origins = [];

    // The earlier merges of writes that this replica shares.
    private readonly List<MergeReceipt> _receipts = [];

    /// <summary>Compares a forgotten replica with the majority.</summary>
    /// <param name="own">The replica's progress for each origin, except those that the majority must have.</param>
    /// <param name="theirs">The majority's vector.</param>
    /// <param name="registry">The majority's registry.</param>
    /// <param name="stream">Has the boundaries, and the clock of a number, which a closed mark lacks.</param>
    /// <param name="watermark">Every replica that this one knew had all writes up to it.</param>
    public Cutoffs(
        IEnumerable<KeyValuePair<IncarnationId, OriginProgress>> own,
        VersionVector theirs,
        ReplicaRegistry registry,
        MutationStream stream,
        Watermark watermark)
    {
        foreach (var (origin, progress) in own)
        {
            var mark = theirs[origin];
            if (HasAllWrites(mark, progress))
                continue;
            if (stream.Origins.Boundaries.Decided.FirstOrDefault(one => one.Origin == origin) is { End: var end })
            {
                if (progress.HasLocalWriteAfter(end.Clock))
                    _origins[origin] = (new(EndedStream, end.Clock), new(progress.Applied, progress.Clock), true);
                continue;
            }
            var exactClock = ExactClock(origin, progress, mark, registry, stream.Backlog);
            var clock = Math.Max(LeastClock(progress, mark), exactClock ?? 0);
            // An old copy collects without the replicas that it never knew. Its deletions are gone, so it cannot merge.
            var isShared = watermark.Collected[origin].Number <= mark.Number;
            if (isShared)
                clock = Math.Max(clock, watermark.Clock);
            _origins[origin] = (
                Seen: new(mark.Number, clock),
                Own: new(progress.Applied, progress.Clock),
                IsExact: isShared && exactClock is not null);
        }
    }

    /// <summary>The cutoffs at the time when the writes were held.</summary>
    public Cutoffs(ReturnItem item)
    {
        foreach (var (origin, seen) in item.Seen)
            _origins[origin] = (seen, item.Own[origin], IsExact: true);
    }

    /// <summary>The cutoffs after the rebuild. Another replica may have delivered the same writes meanwhile.</summary>
    public Cutoffs(ReturnItem item, ReplicaRegistry registry, Origins loaded)
    {
        _receipts.AddRange(MergeReceipt.In(registry).Where(receipt =>
            item.Own[receipt.Cutoff.Incarnation] != default
            && loaded.AppliedOf(receipt.Last.Incarnation) >= receipt.Number));
        foreach (var (origin, seen) in item.Seen)
        {
            var own = item.Own[origin];
            ulong[] clocks =
            [
                seen.Clock,
                .. _receipts.Where(r => r.Cutoff.Incarnation == origin).Select(static r => r.Cutoff.Clock),
                loaded.Find(origin)?.Clock ?? 0,
                loaded.AppliedOf(origin) >= own.Number ? own.Clock : 0,
            ];
            _origins[origin] = (seen with { Clock = clocks.Max() }, own, IsExact: true);
        }
    }

    public bool IsEmpty => _origins.Count == 0;

    /// <inheritdoc cref="ReturnItem.Seen"/>
    public VersionVector Seen => new(_origins.Select(static o => KeyValuePair.Create(o.Key, o.Value.Seen)));

    /// <inheritdoc cref="ReturnItem.Own"/>
    public VersionVector Own => new(_origins.Select(static o => KeyValuePair.Create(o.Key, o.Value.Own)));

    /// <summary>An upper bound of the clocks for which <see cref="IsCopy"/> holds; 0 if it never does.</summary>
    public ulong LastCopyClock => _receipts.Select(static receipt => receipt.Last.Clock).DefaultIfEmpty().Max();

    /// <summary>
    /// Whether a replica from this one's side of the partition wrote a version in its merge. The writes that it lacked
    /// came after that value, although their versions may be lower.
    /// </summary>
    public bool IsCopy(VersionStamp version) =>
        _receipts.Exists(receipt => receipt.Last.Incarnation == version.Incarnation && version <= receipt.Last);

    public bool IsUnseen(VersionStamp version) =>
        _origins.TryGetValue(version.Incarnation, out var origin) && version.Clock > origin.Seen.Clock
        && (origin.Seen.Number != EndedStream || LocalWrites.Include(version.Clock));

    /// <summary>False if the cutoff of an unseen version is only a lower bound.</summary>
    public bool IsExact(VersionStamp version) => _origins[version.Incarnation].IsExact;

    private static bool HasAllWrites(OriginMark theirs, OriginProgress own) =>
        own.Applied <= theirs.Number && !own.HasOpenWritesBeyond;

    // The clock of the last write that the majority has received; null if none of the three sources knows it.
    private static ulong? ExactClock(
        IncarnationId origin, OriginProgress own, OriginMark theirs, ReplicaRegistry registry, Backlog backlog)
    {
        var forgotten = registry.Entries
            .FirstOrDefault(entry => entry.Cutoff.Incarnation == origin && MergeReceipt.Of(entry) is null);
        ulong?[] clocks =
        [
            forgotten?.Cutoff.Clock,
            ClockOf(theirs, origin, backlog),
            own.Applied == theirs.Number ? own.Clock : null,
        ];
        return clocks.Max();
    }

    // A lower bound of the cutoff: the highest clock that this replica knows for a number which the majority has.
    private static ulong LeastClock(OriginProgress own, OriginMark theirs) => own.Beyond
        .Where(range => range.Last <= theirs.Number)
        .Select(static range => range.Clock)
        .Append(own.Applied <= theirs.Number ? own.Clock : 0)
        .Max();

    // The mark of a closed origin has no real clock, so it is looked up in the backlog.
    private static ulong? ClockOf(OriginMark mark, IncarnationId origin, Backlog backlog)
    {
        if (!mark.IsClosed)
            return mark.Clock;
        if (mark.Number == 0)
            return 0;
        if (backlog.From(origin, mark.Number).FirstOrDefault() is not { } message)
            return null;
        var records = message.Records.Span;
        for (var skipped = message.First; skipped < mark.Number; skipped++)
            EntryRecord.Read(ref records, origin);
        return EntryRecord.Read(ref records, origin).WrittenClock;
    }
}

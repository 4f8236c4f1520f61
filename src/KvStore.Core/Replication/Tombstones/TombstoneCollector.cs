using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Tombstones;

// docs/internals/tombstones.md has the main rules, and defines the registry R, the watermark W and its vector G. These
// are the special cases:
// * The registry has at most 1,024 current entries, and the newest forgotten ones fill the remaining room. A replica
//   that sees a chain of donors leading to no replica that it knows has been away longer than the registry remembers,
//   and rebuilds. Leaving the cluster does not change the registry.
// * A replica logs at once that it has begun to rebuild. It serves its old contents, or a partly loaded keyspace, only
//   if no replica serves, and then founds a new generation. A forgotten replica need not wait for its peers to learn
//   that it is forgotten, because its successor can register only through a donor that they vouch for.
// * The origin filter also applies to mutations from live peers.
// * A session starts only if the last statuses of both sides carried the same R. An answer under another R is requested
//   again, and the session ends if the donor ceases to be current.
// * A replica that wants to close an origin requests the sessions that it lacks. It reports a closed mark as durable
//   only once the claim is on disk.
// * A loading replica that is ahead of its donor on a closed origin accepted those mutations before the donor knew that
//   it was registered, and starts over.
// * A session token names writes beyond a gap by their clock, which a closed mark lacks. A replica that has closed
//   their origin accepts the token while its issuer is current in R. Tokens omit such a clock once W has passed it, so
//   W is computed even if there are no tombstones.
// * Even under kv.log.fsync = never, a replica syncs every ten seconds while it or a peer has tombstones.
// * If one link is broken, a replica that hears both ends relays their statuses (StatusRelay). These count only for
//   closing and collection, which tolerate any delay.
// * A gap of an origin that is only unreachable stays open, since the origin may return. Sessions meanwhile spread the
//   entries beyond it.

/// <summary>
/// Tombstones go when every replica that may hold an older value has synced the deletion, and never by age. The
/// argument stands in docs/internals/tombstones.md; in short:
/// <para>
/// The claim is a <see cref="Watermark"/>. Its vector is the least of what all registered replicas report as synced,
/// its clock the least of that vector's marks. Synced vectors only grow, so two claims make one by taking the greater
/// of each, and a replica takes over the claim of another that knows the same registry, since both were asked.
/// </para>
/// <para>
/// A replica that registers later has not synced it. It begins with nothing and receives a keyspace that covers it, of
/// a donor that collects nothing meanwhile; and what it writes is above every watermark that was drawn without it,
/// since these are at or below what its donor's clock was before, and its own is above that from the first chunk.
/// </para>
/// </summary>
/// <remarks>
/// Invariants: only a serving replica collects, only what every registered replica has synced, and only after it has
/// logged the watermark.
/// </remarks>
internal sealed class TombstoneCollector(
    ReplicaContext context, Peers peers, Contents contents, Origins origins, Tail tail)
{
    /// <summary>
    /// As with expiry: ten ticks a second pass a million keys in ten seconds at under a percent of a core.
    /// </summary>
    private const int BucketsPerTick = 10_000;

    /// <summary>A full cache accepts writes only as fast as the tombstones of its evictions are collected.</summary>
    private const int PressingBucketsPerTick = 100_000;

    /// <summary>About 0.1 ms of work. Further slices follow between other turns while more are due.</summary>
    private const int MembersPerSlice = 1_000;

    /// <summary>The slice of a tick must also pass the pages without tombstones.</summary>
    private const int MembersPerTick = 10_000;

    /// <summary>A slice grows by the tombstones made since the last one, to keep up with deep pipelines.</summary>
    private const int MaxExtraMembers = 40_000;

    /// <summary>
    /// Each step writes a vector into the log; no client needs the memory of a deleted key within the second.
    /// </summary>
    private const long UsualIntervalMs = 1_000;

    /// <summary>A full cache does need it: a second of its evictions takes several megabytes.</summary>
    private const long PressingIntervalMs = 200;

    private ulong _walkClock;
    private ulong _walkCursor;
    private bool _isWalking;
    private long _nextWatermarkMs;
    private long _nextPassMs;
    private long _nextWalkMs;
    private long _tombstonesAfterSlice;

    public OriginCloser Closer { get; } = new(context, peers.Registrations, peers, origins);

    /// <summary>True if the last slice left members that are due.</summary>
    public bool IsBehind { get; private set; }

    /// <summary>The expiries that the last step of the walk could have collected without its limit.</summary>
    public ExpiryBound Collectable { get; private set; }

    private (long IntervalMs, int BucketsPerTick) Pace => contents.TombstoneBudget.IsPressing
        ? (PressingIntervalMs, PressingBucketsPerTick)
        : (UsualIntervalMs, BucketsPerTick);

    /// <summary>Computes the watermark again and begins a walk, if those are due.</summary>
    public void Tick()
    {
        contents.Keyspace.Collected.Tick(context.ElapsedMs);
        if (!context.Stage.IsServing)
            return;
        if (contents.Tombstones == 0)
        {
            PassClosedOrigins();
            return;
        }
        // A replica that was forgotten for these tombstones may register again within the interval.
        if (context.ElapsedMs >= _nextWatermarkMs || contents.TombstoneBudget.IsSpent)
        {
            _nextWatermarkMs = context.ElapsedMs + Pace.IntervalMs;
            ComputeWatermark();
        }
        _isWalking |= RaiseWalkClock();
        context.Counters.Collected += CollectMembers(MembersPerTick);
    }

    /// <summary>Continues the walk over the keyspace.</summary>
    public void Walk(TickShare share, ExpiryBound limit)
    {
        if (!_isWalking || share.Slices == 0 || !context.Stage.IsServing || contents.Tombstones == 0)
            return;
        Collectable = contents.Expiry.Final.Collectable;
        var (timeMs, clock) = Collectable.Within(limit);
        var collected = 0;
        _walkCursor = contents.Keyspace.Collect(
            _walkCursor, share.Of(Pace.BucketsPerTick), _walkClock, timeMs, ref collected, clock);
        _isWalking = _walkCursor != 0;
        context.Counters.Collected += collected;
    }

    /// <summary>Collects the next slice of members if <see cref="IsBehind"/>.</summary>
    public void CatchUp()
    {
        IsBehind &= context.Stage.IsServing;
        if (!IsBehind)
            return;
        var extra = (int)Math.Clamp(contents.Tombstones - _tombstonesAfterSlice, 0, MaxExtraMembers);
        context.Counters.Collected += CollectMembers(MembersPerSlice + extra);
    }

    /// <summary>
    /// Takes over a peer's watermark. Every registered replica was asked for it, so one that does not cover it has lost
    /// what it had said to be on disk, and with it deletions that no replica has any more.
    /// </summary>
    /// <returns>False if a serving peer shows such a loss.</returns>
    public bool TryAdopt(ReplicaStatus status)
    {
        // A keyspace that is still loading cannot be compared with a watermark yet.
        if (!context.Stage.IsComplete || context.Stage.IsRecovering)
            return true;
        // The watermark speaks for this replica only if the peer's registry is the same, and lists this replica.
        if (!peers.Registrations.IsRegistered || !peers.Registrations.IsAgreed(status.Replica))
            return true;
        if (!origins.Vector().CoversCollected(status.Collected))
            return !status.Ready;
        context.Watermark.Adopt(status.Collected, status.CollectedClock);
        contents.Expiry.Final.Adopt(status.FinalExpiry);
        return true;
    }

    /// <summary>The keyspace is empty: the walk begins anew.</summary>
    public void Clear() => (_walkCursor, _walkClock, _isWalking, Collectable) = (0, 0, false, default);

    // Session tokens name what a closed origin may have left beyond a gap, until the watermark covers it.
    private void PassClosedOrigins()
    {
        if (context.ElapsedMs < _nextPassMs)
            return;
        _nextPassMs = context.ElapsedMs + UsualIntervalMs;
        if (origins.Others.Any(o => o.Value.IsClosed && origins.ClockBeyond(o.Key, contents.Keyspace.Flushes) > 0))
            ComputeWatermark();
    }

    private int CollectMembers(int budget)
    {
        CorruptStateException.ThrowUnless(
            context.Stage.IsServing && _walkClock <= context.Watermark.PersistedClock,
            "Tombstones were collected while loading, or above the logged watermark.");
        var collected = contents.Keyspace.CollectOldestMembers(_walkClock, budget);
        // Each set that is visited also takes one of the budget, so a full slice collects less than that.
        (IsBehind, _tombstonesAfterSlice) = (collected >= budget / 2, contents.Tombstones);
        return collected;
    }

    private bool RaiseWalkClock()
    {
        if (context.Watermark.Clock == 0 || context.ElapsedMs < _nextWalkMs)
            return false;
        _nextWalkMs = context.ElapsedMs + Pace.IntervalMs;
        // What the snapshot under way names as collected may go: the log is replayed from before that, and an old value
        // in it that had lost to a tombstone would find nothing in its way.
        _walkClock = Math.Min(context.Watermark.Clock, context.Watermark.SnapshotClock);
        if (context.Watermark.PersistedClock < _walkClock)
        {
            // Before the first removal: a replica that had removed a tombstone and did not know up to where would let
            // the value in again.
            context.Watermark.PersistedClock = context.Watermark.Clock;
            context.Outbox.Persist(new CollectedItem(context.Watermark.Collected, context.Watermark.Clock));
        }
        return true;
    }

    private void ComputeWatermark()
    {
        if (peers.Registrations.AgreedReports(orRelayed: true) is not { } reports)
            return;
        var common = reports.Aggregate(
            origins.Synced, static (least, report) => VersionVector.Min(least, report.Status.Synced));
        var least = ClockOfCommits(common[peers.Registrations.CommitOrigin], reports);
        var hasOpenOrigin = false;
        foreach (var origin in Closer.KnownOrigins(reports))
        {
            if (origin == peers.Registrations.CommitOrigin)
                continue;
            var mark = common[origin];
            // An origin that went without a write would otherwise hold the watermark back for ever.
            if (!mark.IsClosed && Closer.IsUnwritten(origin, reports))
                continue;
            least = Math.Min(least, mark.Clock);
            hasOpenOrigin |= !mark.IsClosed && !peers.Registry.IsCurrent(origin);
        }
        if (least != OriginMark.ClosedClock && least > context.Watermark.Clock)
            context.Watermark.Adopt(common, least);
        // An origin that is gone but not closed may have left a renewal that this replica lacks.
        if (hasOpenOrigin)
            return;
        // A running snapshot may have copied a member while it was live, and must still find its expiry entry.
        if (context.Watermark.SnapshotClock != OriginMark.ClosedClock)
            return;
        contents.Expiry.Final.Advance(
            reports, tail.AwaitWrites().Of(reports), Math.Min(least, context.Watermark.Clock));
    }

    // An entry is stamped above its leader's own mark. So the marks of the replicas bound the future entries, and only
    // those that are undecided, or not yet on every disk, hold the watermark back.
    private ulong ClockOfCommits(OriginMark synced, List<ReplicaReport> reports)
    {
        var origin = peers.Registrations.CommitOrigin;
        var isEverywhere = synced.Number >= tail.Committed
            && reports.TrueForAll(r => synced.Number >= r.Status.Applied[origin].Number);
        return reports.Select(static r => r.Status.Vote.Undecided).Append(tail.Undecided)
            .Where(entry => entry.Number > synced.Number)
            .Select(static entry => entry.Clock - 1)
            .Append(isEverywhere ? OriginMark.ClosedClock : synced.Clock)
            .Min();
    }
}

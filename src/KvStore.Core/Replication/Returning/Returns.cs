using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Returning;

/// <summary>
/// Takes a replica that the voters forgot through its return. It holds the writes that the majority lacks, rebuilds,
/// and merges them before it serves: all of them, or none if versions cannot decide. Until it serves it reports nothing
/// as synced, so no tombstone is collected and a crash may repeat the merge. docs/internals/returning.md has the rules.
/// </summary>
internal sealed class Returns(
    ReplicaContext context,
    ReplicaStage lifecycle,
    Registrations registrations,
    Peers peers,
    Contents contents,
    Origins origins,
    MutationStream stream,
    ClientWrites writes,
    HeldReturns held)
{
    /// <summary>A few milliseconds of a tick on each replica, and well below what the transport queues.</summary>
    private const int BytesPerSlice = 1024 * 1024;

    /// <summary>Counted for each write, so that a slice has at most 16,384.</summary>
    private const int OverheadBytes = 64;

    /// <summary>Every status prompts a slice too, and a large group must not multiply the rate.</summary>
    private const long SliceIntervalMs = 50;

    private Run? _run;
    private long _nextSliceMs;
    private long? _waitsSinceMs;
    private ulong _stampedClock;

    public HeldReturns Held => held;

    /// <summary>The version of the last FLUSHALL that the majority may lack. It is never repeated.</summary>
    public VersionStamp Flush { get; private set; }

    /// <summary>True while the replica must not found a generation, because its majority may be out of reach.</summary>
    public bool AwaitsMajority =>
        lifecycle.HasUnmergedWrites
        && Majority(registrations.Registry) is { Count: > 0 } majority
        && !peers.All.Any(peer => peers.IsWitness(peer) && majority.Exists(entry => entry.Name == peer.Name));

    /// <summary>
    /// Holds the unreplicated writes if a registry says that the voters forgot this replica. False if that registry
    /// must wait, because no status has told yet what the majority has.
    /// </summary>
    public bool Prepare(ReplicaRegistry registry)
    {
        var id = context.Identity.ReplicaId;
        if (registry.Find(id) is not { IsForgottenByVote: true } || Majority(registry).Count == 0)
            return true;
        if (lifecycle.IsRecovering)
            return false;
        if (!lifecycle.IsComplete || held.Find(id) is not null)
            return true;
        // A silent peer may have been on this replica's side, and may never return.
        var holders = peers.All
            .Where(peer => peer.Complete && peers.IsHeard(peer) && registry.IsCurrent(peer.Replica)).ToList();
        if (holders.Count > 0)
            Hold(Compare(holders, registry));
        return holders.Count > 0 || Majority(registry).TrueForAll(HasLostData);
    }

    /// <summary>The keyspace is discarded, with whatever was merged into it.</summary>
    public void OnRebuild()
    {
        (_run, _waitsSinceMs) = (null, null);
        foreach (var each in held.All.ToList())
        {
            if (each.Item.Obstacle != MergeObstacle.None)
                held.Enter(each, ReturnPhase.Saving);
            else if (each.Item.Phase == ReturnPhase.Merging)
                held.Enter(each, ReturnPhase.Loading);
        }
    }

    /// <summary>Sets aside all writes that are not merged yet.</summary>
    public void Abandon(MergeObstacle obstacle)
    {
        _run = null;
        while (held.Unmerged is { } unmerged)
            held.SetAside(unmerged, obstacle);
    }

    /// <summary>Merges the next slice. The replica must have caught up, and have its group's slot map.</summary>
    /// <returns>After the last slice, a registry with the receipts, to be announced; otherwise null.</returns>
    public ReplicaRegistry? MergeSlice(SlotMap map)
    {
        if (held.Unmerged is not { } next)
            return null;
        if (next.Pages.Count == 0)
        {
            held.Enter(next, ReturnPhase.Done);
            return null;
        }
        if (context.ElapsedMs < _nextSliceMs || !registrations.IsRegistered || !writes.MayStampOrExtend()
            || (_run ??= Start(next, map)) is not { } run)
            return null;
        _nextSliceMs = context.ElapsedMs + SliceIntervalMs;
        stream.BeginTransaction(mayRollBack: false);
        var hasMore = true;
        for (var bytes = 0L; hasMore && (bytes < BytesPerSlice || !run.Merge.MayPauseBefore(run.Writes.Current));)
        {
            bytes += OverheadBytes + run.Writes.Current.Name.Length + run.Writes.Current.Value.Length;
            run.Merge.Apply(run.Writes.Current);
            hasMore = run.Writes.MoveNext();
        }
        stream.EndTransaction();
        stream.PublishPending();
        _stampedClock = run.Merge.Clock;
        if (hasMore)
            return null;
        _run = null;
        held.Enter(next, ReturnPhase.Saving);
        var last = new VersionStamp(_stampedClock, context.Identity.Incarnation);
        return next.Item.Own
            .Select(own => new MergeReceipt(new(own.Value.Clock, own.Key), last, origins.Pending.Last))
            .Aggregate(registrations.Registry, static (registry, receipt) => registry.With(receipt.Entry));
    }

    private List<RegisteredReplica> Majority(ReplicaRegistry registry) =>
        [.. registry.Current.Where(entry => entry.Complete && entry.ReplicaId != context.Identity.ReplicaId)];

    // A committed entry is on a majority, and a live origin has its own writes.
    private Cutoffs Compare(List<Peer> holders, ReplicaRegistry registry)
    {
        stream.PublishPending();
        var own = new OriginProgress();
        own.CoverUpTo(new(origins.Pending.Last, context.Clock.Last));
        return new(
            origins.Others.Append(new(context.Identity.Incarnation, own))
                .Where(o => o.Key != registrations.CommitOrigin && !holders.Exists(peer => peer.Replica == o.Key)),
            holders.Select(static peer => peer.Vector).Aggregate(VersionVector.Max),
            registry,
            stream.Backlog,
            contents.Watermark.Clock);
    }

    private void Hold(Cutoffs cutoffs)
    {
        var unreplicated = new UnreplicatedWrites(contents, cutoffs, context.NowMs);
        var pages = unreplicated.Find();
        var isFlushed = cutoffs.IsUnseen(contents.Keyspace.FlushVersion);
        if (isFlushed)
            Flush = contents.Keyspace.FlushVersion;
        var obstacle =
            context.StoredProtocol.Written.Required < ProtocolVersion.LastingFaults ? MergeObstacle.OldProtocol
            : isFlushed ? MergeObstacle.Flush
            : !unreplicated.AreExact ? MergeObstacle.UnknownCutoff
            : MergeObstacle.None;
        var id = context.Identity.ReplicaId;
        held.Add(new(new(id, pages.Count, cutoffs.Seen, cutoffs.Own, ReturnPhase.Loading, obstacle), pages));
    }

    private Run? Start(HeldReturn next, SlotMap map)
    {
        if (FindFloor() is not { } floor)
            return null;
        if (next.Item.Phase == ReturnPhase.Loading && next.Writes.Any(write => MayHaveMoved(write, map)))
        {
            held.SetAside(next, MergeObstacle.MovedSlots);
            return null;
        }
        held.Enter(next, ReturnPhase.Merging);
        contents.Expiry.ExpireRestored();
        var cutoffs = new Cutoffs(next.Item, registrations.Registry, origins);
        var run = new Run(new(context, contents, writes, cutoffs, floor), next.Writes.GetEnumerator());
        run.Writes.MoveNext();
        return run;
    }

    private bool MayHaveMoved(in HeldWrite write, SlotMap map) =>
        contents.Keyspace.Pins.PlaceOf(write.Name.Span) is var place
        && (write.Cause.Clock <= map.Clock || !contents.Owned.Contains(place) || map.Fenced.Contains(place));

    // No watermark is above this clock. Without a report from every replica, only the present clock is such a bound.
    private ulong? FindFloor()
    {
        var reports = registrations.AgreedReports() is { } all && all.TrueForAll(static r => r.Status.Complete)
            ? all
            : null;
        var patienceMs = peers.All.Any(peer => MayMergeFirst(peer) && !IsDeaf(peer)) ? context.Settings.SilenceMs
            : reports is null && Majority(registrations.Registry).TrueForAll(IsHeard)
                && !peers.All.Any(peer => IsDeaf(peer) || IsSlow(peer))
                ? context.Settings.RequestTimeoutMs
            : 0;
        if (context.ElapsedMs < (_waitsSinceMs ??= context.ElapsedMs) + patienceMs)
            return null;
        return reports?.Select(static r => r.Status.CollectedClock)
            .Append(contents.Watermark.Clock).Append(_stampedClock).Max() ?? context.Clock.Last;
    }

    // Its node is back as another replica, which may be waiting for this one to stop serving.
    private bool HasLostData(RegisteredReplica entry) =>
        peers.All.Any(other => other.Name == entry.Name && !other.Complete && peers.IsHeard(other));

    private bool IsHeard(RegisteredReplica entry) => peers.Find(entry.Incarnation) is { } one && peers.IsHeard(one);

    // It reports a registry only once that is synced, but sends its receipts at once.
    private static bool IsSlow(Peer peer) => peer.Disk is { Condition: not DiskCondition.Quick };

    // It hears none of those that have this registry, so it is as far from agreeing as a silent peer.
    private bool IsDeaf(Peer peer) =>
        registrations.ReportOf(peer.ReplicaId)?.Status.Unheard is { Count: > 0 } unheard
        && peers.Serving().Where(other => registrations.IsAgreed(other.Replica)).ToList() is { Count: > 0 } agreed
        && agreed.TrueForAll(other => unheard.Contains(other.Replica));

    // Replicas that return together merge in the order in which they have loaded.
    private bool MayMergeFirst(Peer peer)
    {
        var registry = registrations.Registry;
        if (!peers.IsHeard(peer) || registry.FindCurrent(peer.Replica) is not { } entry || !peers.Serving().Any())
            return false;
        return peer.Ready
            ? (!registrations.IsAgreed(peer.Replica) && !IsSlow(peer)) || MergeReceipt.In(registry).Any(
                receipt => receipt.Last.Incarnation == peer.Replica && origins.AppliedOf(peer.Replica) < receipt.Number)
            : !peer.IsStuck && (!entry.Complete
                || RegisteredReplica.ByAge.Compare(entry, registry.Find(context.Identity.ReplicaId)) < 0);
    }

    private sealed record Run(Merge Merge, IEnumerator<HeldWrite> Writes);
}

using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Returning;

/// <summary>
/// Takes a replica that the voters forgot through its return. It holds the writes that the majority lacks, rebuilds,
/// and merges them before it serves: all of them, or none if versions cannot decide. Until it serves it reports nothing
/// as synced, so no tombstone is collected and a crash may repeat the merge. docs/internals/returning.md has the rules.
/// </summary>
internal sealed class Returns(
    ReplicaContext context, Peers peers, Contents contents, MutationStream stream, ClientWrites writes, Rebuild rebuild)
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

    public HeldReturns Held { get; } = new(context);

    public Rebuild Rebuild => rebuild;

    /// <summary>The version of the last FLUSHALL that the majority may lack. It is never repeated.</summary>
    public VersionStamp Flush { get; private set; }

    /// <summary>True while the replica must not found a generation, because its majority may be out of reach.</summary>
    public bool AwaitsMajority =>
        context.Stage.HasUnmergedWrites
        && Majority(peers.Registry) is { Count: > 0 } majority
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
        if (context.Stage.IsRecovering)
            return false;
        if (!context.Stage.IsComplete || Held.Find(id) is not null)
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
        foreach (var each in Held.All.ToList())
        {
            if (each.Item.Obstacle != MergeObstacle.None)
                Held.Enter(each, ReturnPhase.Saving);
            else if (each.Item.Phase == ReturnPhase.Merging)
                Held.Enter(each, ReturnPhase.Loading);
        }
    }

    /// <summary>Sets aside all writes that are not merged yet.</summary>
    public void Abandon(MergeObstacle obstacle)
    {
        _run = null;
        while (Held.Unmerged is { } unmerged)
            Held.SetAside(unmerged, obstacle);
    }

    /// <summary>Merges the next slice. The replica must have caught up, and have its group's slot map.</summary>
    /// <returns>After the last slice, a registry with the receipts, to be announced; otherwise null.</returns>
    public ReplicaRegistry? MergeSlice(SlotMap map)
    {
        if (Held.Unmerged is not { } next)
            return null;
        if (next.Pages.Count == 0)
        {
            Held.Enter(next, ReturnPhase.Done);
            return null;
        }
        if (context.ElapsedMs < _nextSliceMs || !peers.Registrations.IsRegistered || !writes.MayStampOrExtend()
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
        Held.Enter(next, ReturnPhase.Saving);
        var last = new VersionStamp(_stampedClock, context.Identity.Incarnation);
        return next.Item.Own
            .Select(own => new MergeReceipt(new(own.Value.Clock, own.Key), last, stream.Origins.Pending.Last))
            .Aggregate(peers.Registry, static (registry, receipt) => registry.With(receipt.Entry));
    }

    private List<RegisteredReplica> Majority(ReplicaRegistry registry) =>
        [.. registry.Current.Where(entry => entry.Complete && entry.ReplicaId != context.Identity.ReplicaId)];

    // A committed entry is on a majority, and a live origin has its own writes.
    private Cutoffs Compare(List<Peer> holders, ReplicaRegistry registry)
    {
        stream.PublishPending();
        var own = new OriginProgress();
        own.CoverUpTo(new(stream.Origins.Pending.Last, context.Clock.Last));
        return new(
            stream.Origins.Others.Append(new(context.Identity.Incarnation, own))
                .Where(o => o.Key != peers.Registrations.CommitOrigin
                    && !holders.Exists(peer => peer.Replica == o.Key)),
            holders.Select(static peer => peer.Vector).Aggregate(VersionVector.Max),
            registry,
            stream.Backlog,
            context.Watermark.Clock);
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
        Held.Add(new(new(id, pages.Count, cutoffs.Seen, cutoffs.Own, ReturnPhase.Loading, obstacle), pages));
    }

    private Run? Start(HeldReturn next, SlotMap map)
    {
        if (FindFloor() is not { } floor)
            return null;
        if (next.Item.Phase == ReturnPhase.Loading && next.Writes.Any(write => MayHaveMoved(write, map)))
        {
            Held.SetAside(next, MergeObstacle.MovedSlots);
            return null;
        }
        Held.Enter(next, ReturnPhase.Merging);
        contents.Expiry.ExpireRestored();
        var cutoffs = new Cutoffs(next.Item, peers.Registry, stream.Origins);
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
        var reports = peers.Registrations.AgreedReports() is { } all && all.TrueForAll(static r => r.Status.Complete)
            ? all
            : null;
        var patienceMs = peers.All.Any(peer => MayMergeFirst(peer) && !IsDeaf(peer)) ? context.Settings.SilenceMs
            : reports is null && Majority(peers.Registry).TrueForAll(IsHeard)
                && !peers.All.Any(peer => IsDeaf(peer) || IsSlow(peer))
                ? context.Settings.RequestTimeoutMs
            : 0;
        if (context.ElapsedMs < (_waitsSinceMs ??= context.ElapsedMs) + patienceMs)
            return null;
        return reports?.Select(static r => r.Status.CollectedClock)
            .Append(context.Watermark.Clock).Append(_stampedClock).Max() ?? context.Clock.Last;
    }

    // Its node is back as another replica, which may be waiting for this one to stop serving.
    private bool HasLostData(RegisteredReplica entry) =>
        peers.All.Any(other => other.Name == entry.Name && !other.Complete && peers.IsHeard(other));

    private bool IsHeard(RegisteredReplica entry) => peers.Find(entry.Incarnation) is { } one && peers.IsHeard(one);

    // It reports a registry only once that is synced, but sends its receipts at once.
    private static bool IsSlow(Peer peer) => peer.Disk is { Condition: not DiskCondition.Quick };

    // It hears none of those that have this registry, so it is as far from agreeing as a silent peer.
    private bool IsDeaf(Peer peer) =>
        peers.Registrations.ReportOf(peer.ReplicaId)?.Status.Unheard is { Count: > 0 } unheard
        && peers.Serving().Where(other => peers.Registrations.IsAgreed(other.Replica)).ToList() is { Count: > 0 } agreed
        && agreed.TrueForAll(other => unheard.Contains(other.Replica));

    // Replicas that return together merge in the order in which they have loaded.
    private bool MayMergeFirst(Peer peer)
    {
        var registry = peers.Registry;
        if (!peers.IsHeard(peer) || registry.FindCurrent(peer.Replica) is not { } entry || !peers.Serving().Any())
            return false;
        return peer.Ready
            ? (!peers.Registrations.IsAgreed(peer.Replica) && !IsSlow(peer)) || MergeReceipt.In(registry).Any(
                receipt => receipt.Last.Incarnation == peer.Replica
                    && stream.Origins.AppliedOf(peer.Replica) < receipt.Number)
            : !peer.IsStuck && (!entry.Complete
                || RegisteredReplica.ByAge.Compare(entry, registry.Find(context.Identity.ReplicaId)) < 0);
    }

    private sealed record Run(Merge Merge, IEnumerator<HeldWrite> Writes);
}

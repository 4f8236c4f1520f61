namespace KvStore.Core.Replication.Tombstones;

/// <summary>
/// An origin that is gone says no more of its clock, and may have left something behind a gap that no replica can fill.
/// A replica closes it by its own claim: "I hold all there is of it". Every other registered replica has said, knowing
/// the same registry, that it holds nothing of it beyond a number that is held here too; or this replica has completed
/// a session with it that began when both knew that registry. A session hands the claim on, a status never does. The
/// least over the registry is the agreement.
/// </summary>
/// <remarks>
/// A closed origin stays in the vectors, 24 bytes for each process that ever wrote, since a vector without it could not
/// be told from one that is behind.
/// </remarks>
internal sealed class OriginCloser(ReplicaContext context, Registrations registrations, Peers peers, Origins origins)
{
    private const long IntervalMs = 1_000;

    private long _nextMs;

    // The commit that was announced at the last check, but that no replica had reported.
    private long _unreported;

    /// <summary>
    /// The origins that are gone, and of which this replica may still lack mutations. Collection waits for them.
    /// </summary>
    public IReadOnlyCollection<IncarnationId> Open =>
        [.. origins.Others.Where(o => AwaitsClosing(o.Key, o.Value)).Select(static o => o.Key)];

    /// <summary>
    /// The origins that cannot be asked, and of which this replica has mutations beyond a gap. Its numbers do not show
    /// those, so it reports each such origin until the watermark has closed it.
    /// </summary>
    public IncarnationId[] HeldBeyond =>
        [.. origins.Others
            .Where(o => o.Value.HoldsBeyond && MayBeOpen(o.Key))
            .Select(static o => o.Key)
            .Union(context.Stage.Salvage?.Origins.Where(registrations.IsGone) ?? [])];

    /// <summary>
    /// Closes every origin that is gone and of which this replica has all mutations. For the other origins that are
    /// gone, it asks the replicas that may have more.
    /// </summary>
    /// <param name="donor">The replica with which a session is running; 0 for none.</param>
    /// <param name="isUrgent">True to use even a brief agreement on the registry, because memory is short.</param>
    public void CloseGone(IncarnationId donor, bool isUrgent)
    {
        if (!context.Stage.IsServing)
            return;
        if (context.ElapsedMs < _nextMs && !isUrgent)
            return;
        _nextMs = context.ElapsedMs + IntervalMs;
        var mine = origins.Vector();
        if (registrations.AgreedReports(orRelayed: true) is not { } reports)
            return;
        // This replica lacks mutations that another has already collected, and can no longer ask for them.
        if (!reports.TrueForAll(r => mine.CoversCollected(r.Status.Collected)))
            return;
        DropUnreportedCommits(reports);
        var closed = new List<KeyValuePair<IncarnationId, OriginMark>>();
        foreach (var origin in KnownOrigins(reports))
        {
            if (mine[origin].IsClosed || !registrations.IsGone(origin))
                continue;
            if (IsUnwritten(origin, reports))
            {
                // Mutations of it may have been announced, but no replica has one.
                origins.Remove(origin);
                continue;
            }
            if (!HoldsAll(origin, reports, donor))
                continue;
            var progress = origins.Of(origin);
            progress.Close();
            closed.Add(new(origin, progress.Mark));
        }
        if (closed.Count > 0)
            context.Outbox.Persist(new CoveredItem(new VersionVector(closed)));
    }

    /// <summary>
    /// Schedules a session if a peer newly reports mutations beyond a gap of an origin that cannot be asked. No number
    /// names them, so only a session can fetch them.
    /// </summary>
    public void ScheduleSyncBeyondGaps(Peer peer, ReplicaStatus status, ReplicaStatus? before)
    {
        var unnumbered = status.Open.Where(origin => origin != registrations.CommitOrigin);
        if (unnumbered.Any(o => before?.Open.Contains(o) != true && origins.Find(o)?.IsClosed != true))
            peer.Sync.Schedule(SyncSessionReason.Returned);
    }

    public HashSet<IncarnationId> KnownOrigins(List<ReplicaReport> reports)
    {
        var known = new HashSet<IncarnationId>(registrations.Registry.Current.Select(static e => e.Incarnation));
        known.UnionWith(origins.Others.Keys);
        known.Add(context.Identity.Incarnation);
        foreach (var report in reports)
        {
            known.UnionWith(report.Status.Applied.Select(static e => e.Key));
            known.UnionWith(report.Status.Open);
        }
        return known;
    }

    /// <summary>
    /// Whether an origin is gone and no replica has a mutation of it. Many processes come and go without a write.
    /// </summary>
    public bool IsUnwritten(IncarnationId origin, List<ReplicaReport> reports)
    {
        // A current origin may still write.
        if (!registrations.IsGone(origin))
            return false;
        var isStoredHere = origins.AppliedOf(origin) != 0 || origins.HoldsBeyond(origin);
        if (isStoredHere)
            return false;
        return reports.TrueForAll(r => r.Status.Applied[origin].Number == 0 && !r.Status.Open.Contains(origin));
    }

    private bool AwaitsClosing(IncarnationId origin, OriginProgress progress)
    {
        if (progress.IsClosed)
            return false;
        var hasMutations = progress.Applied > 0 || progress.HoldsBeyond;
        return hasMutations && registrations.IsGone(origin);
    }

    // A position from across a fork names commits that this history lacks, and their origin is never closed.
    private void DropUnreportedCommits(List<ReplicaReport> reports)
    {
        var origin = registrations.CommitOrigin;
        var before = _unreported;
        _unreported = 0;
        if (origins.Find(origin) is not { HasGap: true } commits)
            return;
        // A replica that has more commits can still fill the gap.
        if (reports.Exists(r => r.Status.Applied[origin].Number > commits.Applied))
            return;
        _unreported = commits.Known;
        if (_unreported == before)
            commits.ForgetAnnounced();
    }

    private bool HoldsAll(IncarnationId origin, List<ReplicaReport> reports, IncarnationId donor)
    {
        var holdsAll = true;
        foreach (var (status, _) in reports)
        {
            var hasMore = status.Applied[origin].Number > origins.AppliedOf(origin);
            var hasBeyondGap = status.Open.Contains(origin);
            if (!hasMore && !hasBeyondGap)
                continue;
            // A whole session under this registry has fetched all that the peer has.
            var peer = peers.Find(status.Replica);
            if (peer?.Sync.GatheredUnder == registrations.Registry.Hash)
                continue;
            holdsAll = false;
            // Other mutations are requested by their numbers, so only those beyond a gap need a session.
            if (hasBeyondGap && donor != status.Replica)
                peer?.Sync.Schedule(SyncSessionReason.Returned);
        }
        return holdsAll;
    }

    /// <summary>Whether a gap of an origin may stay open, because the origin cannot be asked to fill it.</summary>
    private bool MayBeOpen(IncarnationId origin)
    {
        // All replicas have closed it, so none of them lacks anything.
        if (context.Watermark.Collected[origin].IsClosed)
            return false;
        if (registrations.IsGone(origin))
            return true;
        // Damaged voters must know of commits beyond a gap, which may be the last copies.
        if (origin == registrations.CommitOrigin)
            return true;
        if (origin == context.Identity.Incarnation)
            return false;
        return peers.Find(origin) is not { IsReachable: true };
    }
}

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
    /// Origins that are gone, and of which this replica has not found yet that all there is of them is here: collection
    /// waits for them.
    /// </summary>
    public IReadOnlyCollection<IncarnationId> Open =>
        [.. origins.Others
            .Where(
                o => !o.Value.IsClosed && registrations.IsGone(o.Key) && (o.Value.Applied > 0 || o.Value.HoldsBeyond))
            .Select(static o => o.Key)];

    /// <summary>
    /// Origins that are not there to be asked, and of which this replica holds what its number does not say, until all
    /// of them are known to.
    /// </summary>
    public IncarnationId[] HeldBeyond =>
        [.. origins.Others
            .Where(o => o.Value.HoldsBeyond && MayBeOpen(o.Key) && !context.Watermark.Collected[o.Key].IsClosed)
            .Select(static o => o.Key)
            .Union(context.Stage.Salvage?.Origins.Where(registrations.IsGone) ?? [])];

    /// <summary>
    /// Closes every origin that is gone where all there is of it is held here; else asks the replicas that may hold
    /// more.
    /// </summary>
    /// <param name="donor">The replica with which a session is under way; 0 for none.</param>
    /// <param name="isUrgent">True to use even a brief agreement on the registry, because memory is short.</param>
    public void CloseGone(IncarnationId donor, bool isUrgent)
    {
        if (!context.Stage.IsServing || (context.ElapsedMs < _nextMs && !isUrgent))
            return;
        _nextMs = context.ElapsedMs + IntervalMs;
        var mine = origins.Vector();
        // What another replica has collected is no longer there to be asked about.
        if (registrations.AgreedReports(orRelayed: true) is not { } reports
            || !reports.TrueForAll(r => mine.CoversCollected(r.Status.Collected)))
            return;
        DropUnreportedCommits(reports);
        var closed = new List<KeyValuePair<IncarnationId, OriginMark>>();
        foreach (var origin in KnownOrigins(reports))
        {
            if (mine[origin].IsClosed || !registrations.IsGone(origin))
                continue;
            if (IsUnwritten(origin, reports))
            {
                // What was said to exist of it is nowhere.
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
    /// A peer has begun to say that it holds something beyond a gap, of an origin that is not there to be asked: no
    /// number tells of it, and a session brings it.
    /// </summary>
    public void ScheduleSyncBeyondGaps(Peer peer, ReplicaStatus status, ReplicaStatus? before)
    {
        if (status.Open.Any(o => before?.Open.Contains(o) != true && origins.Find(o)?.IsClosed != true))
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
    /// Whether an origin is gone and no replica holds anything of it: many a process comes and goes without a write.
    /// </summary>
    public bool IsUnwritten(IncarnationId origin, List<ReplicaReport> reports) =>
        registrations.IsGone(origin)
        && origins.AppliedOf(origin) == 0
        && !origins.HoldsBeyond(origin)
        && reports.TrueForAll(r => r.Status.Applied[origin].Number == 0 && !r.Status.Open.Contains(origin));

    // A position from across a fork names commits that this history lacks, and their origin is never closed.
    private void DropUnreportedCommits(List<ReplicaReport> reports)
    {
        var origin = registrations.CommitOrigin;
        var before = _unreported;
        _unreported = 0;
        if (origins.Find(origin) is not { HasGap: true } commits
            || reports.Exists(r => r.Status.Applied[origin].Number > commits.Applied))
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
            if (status.Applied[origin].Number <= origins.AppliedOf(origin) && !status.Open.Contains(origin))
                continue;
            var peer = peers.Find(status.Replica);
            if (peer?.Sync.GatheredUnder == registrations.Registry.Hash)
                continue;
            holdsAll = false;
            // What has numbers is asked for by number.
            if (peer is not null && status.Open.Contains(origin) && donor != status.Replica)
                peer.Sync.Schedule(SyncSessionReason.Returned);
        }
        return holdsAll;
    }

    /// <summary>Whether an origin is not there to be asked for what is missing of it.</summary>
    private bool MayBeOpen(IncarnationId origin) =>
        registrations.IsGone(origin)
        || (origin != context.Identity.Incarnation && origin != registrations.CommitOrigin
            && !(peers.Find(origin) is { } peer && peer.IsReachable));
}

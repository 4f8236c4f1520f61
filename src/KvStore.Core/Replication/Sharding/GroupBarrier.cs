namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// Waits for every registered replica of this group, because each accepts writes on its own. The statuses must agree
/// on the registry. A replica that registers later loads from one that has answered, and adopts its map before it
/// serves. This replica has one role in a move at a time, and so one wait of each kind.
/// </summary>
internal sealed class GroupBarrier(
    ReplicaContext context, Registrations registrations, Peers peers, Origins origins, Tail tail, Causality causality)
{
    private (long Epoch, AwaitedWrites Writes, IncarnationId[] Open)? _target;
    private VersionVector? _asked;
    private long _askAgainMs;
    private long _requestedUntilMs;
    private long _isBehindUntilMs;

    /// <summary>The mutations that a peer wants synced here; null for none.</summary>
    public VersionVector? Requested { get; private set; }

    /// <summary>True while arriving mutations may end a wait.</summary>
    public bool AwaitsMutations => Requested is not null || context.ElapsedMs < _isBehindUntilMs;

    /// <summary>True if a sync would answer a peer's request.</summary>
    public bool AwaitsSync => Requested is { } requested && origins.Vector().Covers(requested);

    /// <summary>
    /// A registered replica that keeps the barriers from being passed; empty if there is none. One whose node has come
    /// back on a new disk is named last, because a spare takes the place of the one that is named.
    /// </summary>
    public string Missing => registrations.Registry.Current.Where(IsMissing)
        .MinBy(missing => registrations.Registry.Current.Any(e => e.Name == missing.Name && !IsMissing(e)))?.Name ?? "";

    /// <summary>
    /// Whether every replica has the map of an epoch on disk, and this one has all that they wrote under older maps.
    /// </summary>
    public bool HasPassed(long epoch)
    {
        if (context.MapEpoch < epoch
            || registrations.AgreedReports() is not { } reports
            || !reports.TrueForAll(r => r.Status.MapEpoch >= epoch))
            return false;
        // Writes to other ranges go on, so the first statuses that qualify set the target.
        if (_target is not { } target || target.Epoch != epoch || !target.Writes.IsCurrent)
        {
            AwaitedWrites writes = new(registrations, tail.Undecided.Number, causality.Lacks) { OfAllOrigins = true };
            _target = target = (epoch, writes.Of(reports), [.. reports.SelectMany(static r => r.Status.Open)]);
        }
        if (!target.Writes.HaveArrived())
        {
            _isBehindUntilMs = context.ElapsedMs + context.Settings.StatusIntervalMs;
            return false;
        }
        // A peer may have mutations of a dead origin beyond a gap, which no number shows.
        return Array.TrueForAll(
            target.Open, origin => !registrations.IsGone(origin) || origins.Find(origin) is { IsClosed: true });
    }

    /// <summary>Whether every replica has some mutations on disk. Asks them to sync if not.</summary>
    public bool IsOnEveryDisk(VersionVector position)
    {
        if (origins.Synced.Covers(position)
            && registrations.AgreedReports() is { } reports
            && reports.TrueForAll(r => r.Status.Synced.Covers(position)))
            return true;
        if (!ReferenceEquals(_asked, position) || context.ElapsedMs >= _askAgainMs)
        {
            (_asked, _askAgainMs) = (position, context.ElapsedMs + context.Settings.StatusIntervalMs);
            Request(position);
            context.Outbox.BroadcastAtOnce(new SyncRequest(position));
        }
        return false;
    }

    /// <summary>Syncs the log once it has these mutations. The request lapses unless it is repeated.</summary>
    public void Request(VersionVector position) =>
        (Requested, _requestedUntilMs) = (position, context.ElapsedMs + context.Times.TimeoutMs);

    /// <summary>True once after the requested mutations have been synced.</summary>
    public bool TakeSynced()
    {
        if (context.ElapsedMs > _requestedUntilMs)
            Requested = null;
        if (Requested is not { } requested || !origins.Synced.Covers(requested))
            return false;
        Requested = null;
        return true;
    }

    private bool IsMissing(RegisteredReplica entry)
    {
        if (entry.ReplicaId == context.Identity.ReplicaId)
            return false;
        if (registrations.ReportOf(entry.ReplicaId) is not { Status.Ready: true } report)
            return true;
        // The report of another process says nothing about the one that is registered.
        if (report.Status.Replica != entry.Incarnation)
            return true;
        return peers.Find(entry.Incarnation) is not { Health.IsStuck: false }
            || context.ElapsedMs - report.ReceivedMs >= context.Times.TimeoutMs;
    }
}

namespace KvStore.Core.Replication.Forgetting;

/// <summary>
/// Measures how long each registered replica has kept this one waiting: by silence, or by not syncing the mutations
/// or the registry that are synced here. While the tombstones press on memory, the reason does not matter.
/// </summary>
internal sealed class Absences(
    ReplicaContext context, Registrations registrations, Peers peers, Origins origins, TombstoneBudget tombstones)
{
    // Bounded by the registry.
    private readonly Dictionary<ReplicaId, Absence> _all = [];
    private long _agreedMs;

    /// <summary>Whether a replica is further behind than a sync every second and its next status explain.</summary>
    public bool IsAnyBehind =>
        _all.Values.Any(a => context.ElapsedMs - Math.Min(a.TargetMs, _agreedMs) > context.Times.PatienceMs);

    /// <summary>By its data, so a restarted node counts while it still reads its log.</summary>
    public bool IsHeard(ReplicaId replica) => replica == context.Identity.ReplicaId
        || peers.All.Any(p => p.ReplicaId == replica && p is { Health.IsHeard: true, Divergence: null });

    public long SilentMs(ReplicaId replica) => _all.GetValueOrDefault(replica)?.SilentMs ?? 0;

    public long StalledMs(ReplicaId replica) =>
        _all.TryGetValue(replica, out var absence) ? Math.Max(absence.StalledMs, absence.DisagreedMs) : 0;

    /// <summary>For how long it has reported that its log makes no progress.</summary>
    public long StuckMs(ReplicaId replica) => _all.GetValueOrDefault(replica)?.StuckMs ?? 0;

    /// <summary>Reads the last statuses.</summary>
    /// <param name="passedMs">The time to count against the replicas that are silent or behind.</param>
    public void Update(long passedMs)
    {
        var (registry, synced) = (registrations.Registry, origins.Synced);
        // Collection needs one registry on all replicas at once, and a crash loop keeps changing it.
        var awaitsRegistry = tombstones.HasAny && registrations.AgreedReports(orRelayed: true) is null;
        _agreedMs = awaitsRegistry ? _agreedMs : context.ElapsedMs;
        foreach (var id in _all.Keys.Where(id => registry.Find(id) is not { Forgotten: false }))
            _all.Remove(id);
        foreach (var entry in registry.Current.Where(e => e.ReplicaId != context.Identity.ReplicaId))
        {
            if (!_all.TryGetValue(entry.ReplicaId, out var absence))
                _all[entry.ReplicaId] = absence = new();
            var (isHeard, status) = (IsHeard(entry.ReplicaId), registrations.ReportOf(entry.ReplicaId)?.Status);
            absence.SilentMs = isHeard && !HasStoppedLoading(entry) ? 0 : absence.SilentMs + passedMs;
            var isStuck = peers.All.Any(peer => peer.ReplicaId == entry.ReplicaId && peer.Health.IsStuck);
            absence.StuckMs = isStuck ? absence.StuckMs + passedMs : 0;
            if (!tombstones.HasAny || Covers(status?.Synced ?? VersionVector.Empty, absence.Target))
                (absence.Target, absence.TargetMs, absence.StalledMs) = (synced, context.ElapsedMs, 0);
            else if (tombstones.IsSpent || (isHeard && !IsLoading(entry)))
                absence.StalledMs += passedMs;
            if (absence.Process.Id != entry.Incarnation)
                absence.Process = (entry.Incarnation, context.ElapsedMs);
            // A crash loop may let this replica agree for a moment, and another one never.
            if (tombstones.IsSpent
                && (!isHeard || context.ElapsedMs - absence.Process.SinceMs < context.Times.PatienceMs))
                absence.DisagreedMs += passedMs;
            else if (!awaitsRegistry || !tombstones.IsSpent)
                absence.DisagreedMs = tombstones.IsSpent ? Math.Max(0, absence.DisagreedMs - passedMs) : 0;
            else if (registrations.Synced.Hash == registry.Hash && !registrations.IsAgreed(entry.Incarnation))
                absence.DisagreedMs += passedMs;
        }
    }

    // It may never serve, so it is waited for no longer than a dead one.
    private bool HasStoppedLoading(RegisteredReplica entry) => peers.All.Any(peer => peer.ReplicaId == entry.ReplicaId
        && context.ElapsedMs - peer.StoppedLoadingMs < context.Times.TimeoutMs);

    // A load may take long, and reports nothing as synced. A replica that stores the registry has a working disk.
    private bool IsLoading(RegisteredReplica entry) => peers.All.Any(
        peer => peer.ReplicaId == entry.ReplicaId && !peer.Ready
            && (peer.Replica != entry.Incarnation || registrations.IsAgreed(peer.Replica)));

    // Nobody may be able to supply the last mutations of an origin that is gone.
    private bool Covers(VersionVector synced, VersionVector target) =>
        target.All(mark => synced[mark.Key].Number >= mark.Value.Number || registrations.IsGone(mark.Key));

    private sealed class Absence
    {
        public long SilentMs { get; set; }

        public long StalledMs { get; set; }

        public long StuckMs { get; set; }

        public (IncarnationId Id, long SinceMs) Process { get; set; }

        /// <summary>Its time silent or without the registry, less the time in which all had that.</summary>
        public long DisagreedMs { get; set; }

        /// <summary>The mutations that were synced here when the replica had last caught up.</summary>
        public VersionVector Target { get; set; } = VersionVector.Empty;

        public long TargetMs { get; set; }
    }
}

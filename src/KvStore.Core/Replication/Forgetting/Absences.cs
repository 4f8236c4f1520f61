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

    // It stands for a replica that is not measured, and stays at zero.
    private readonly Absence _none = new();
    private long _agreedMs;

    /// <summary>Whether a replica is further behind than a sync every second and its next status explain.</summary>
    public bool IsAnyBehind =>
        _all.Values.Any(a => context.ElapsedMs - Math.Min(a.TargetMs, _agreedMs) > context.Times.PatienceMs);

    /// <summary>Whether any process with a replica's data is heard, even one that still reads its log.</summary>
    public bool IsHeard(ReplicaId replica) => replica == context.Identity.ReplicaId
        || ProcessesOf(replica).Any(static peer => peer is { IsHeard: true, Divergence: null });

    public long SilentMs(ReplicaId replica) => Of(replica).SilentMs;

    /// <summary>For how long it has not synced the mutations or the registry for which tombstones wait.</summary>
    public long StalledMs(ReplicaId replica) => Math.Max(Of(replica).StalledMs, Of(replica).DisagreedMs);

    /// <summary>For how long it has reported that its log makes no progress.</summary>
    public long StuckMs(ReplicaId replica) => Of(replica).StuckMs;

    /// <summary>Reads the last statuses.</summary>
    /// <param name="passedMs">The time to count against the replicas that are silent or behind.</param>
    public void Update(long passedMs)
    {
        var (registry, synced) = (registrations.Registry, origins.Synced);
        // Collection needs one registry on all replicas at once, and a crash loop keeps changing it.
        var awaitsRegistry = tombstones.HasAny && registrations.AgreedReports(orRelayed: true) is null;
        if (!awaitsRegistry)
            _agreedMs = context.ElapsedMs;
        foreach (var id in _all.Keys.Where(id => registry.Find(id) is not { Forgotten: false }))
            _all.Remove(id);
        foreach (var entry in registry.Current.Where(e => e.ReplicaId != context.Identity.ReplicaId))
        {
            if (!_all.TryGetValue(entry.ReplicaId, out var absence))
                _all[entry.ReplicaId] = absence = new();
            CountSilence(absence, entry, passedMs);
            CountStall(absence, entry, passedMs, synced);
            CountDisagreement(absence, entry, passedMs, awaitsRegistry);
        }
    }

    private Absence Of(ReplicaId replica) => _all.GetValueOrDefault(replica, _none);

    private IEnumerable<Peer> ProcessesOf(ReplicaId replica) => peers.All.Where(peer => peer.ReplicaId == replica);

    private void CountSilence(Absence absence, RegisteredReplica entry, long passedMs)
    {
        var isThere = IsHeard(entry.ReplicaId) && !HasStoppedLoading(entry);
        absence.SilentMs = isThere ? 0 : absence.SilentMs + passedMs;
        var isStuck = ProcessesOf(entry.ReplicaId).Any(static peer => peer.Health.IsStuck);
        absence.StuckMs = isStuck ? absence.StuckMs + passedMs : 0;
    }

    private void CountStall(Absence absence, RegisteredReplica entry, long passedMs, VersionVector synced)
    {
        var theirs = registrations.ReportOf(entry.ReplicaId)?.Status.Synced ?? VersionVector.Empty;
        if (!tombstones.HasAny || Covers(theirs, absence.Target))
        {
            (absence.Target, absence.TargetMs, absence.StalledMs) = (synced, context.ElapsedMs, 0);
            return;
        }
        // Silence and a load excuse a replica only until the tombstones have spent their budget.
        var couldSync = IsHeard(entry.ReplicaId) && !IsLoading(entry);
        if (tombstones.IsSpent || couldSync)
            absence.StalledMs += passedMs;
    }

    private void CountDisagreement(Absence absence, RegisteredReplica entry, long passedMs, bool awaitsRegistry)
    {
        if (absence.Process.Id != entry.Incarnation)
            absence.Process = (entry.Incarnation, context.ElapsedMs);
        if (!tombstones.IsSpent)
        {
            absence.DisagreedMs = 0;
            return;
        }
        // A crash loop may let this replica agree for a moment, and another one never.
        var hasJustStarted = context.ElapsedMs - absence.Process.SinceMs < context.Times.PatienceMs;
        if (hasJustStarted || !IsHeard(entry.ReplicaId))
            absence.DisagreedMs += passedMs;
        else if (!awaitsRegistry)
            absence.DisagreedMs = Math.Max(0, absence.DisagreedMs - passedMs);
        else if (LacksSyncedRegistry(entry))
            absence.DisagreedMs += passedMs;
    }

    private bool LacksSyncedRegistry(RegisteredReplica entry) =>
        registrations.Synced.Hash == registrations.Registry.Hash && !registrations.IsAgreed(entry.Incarnation);

    // It may never serve, so it is waited for no longer than a dead one.
    private bool HasStoppedLoading(RegisteredReplica entry) =>
        ProcessesOf(entry.ReplicaId).Any(peer => context.ElapsedMs - peer.StoppedLoadingMs < context.Times.TimeoutMs);

    // A load may take long, and reports nothing as synced. A replica that stores the registry has a working disk.
    private bool IsLoading(RegisteredReplica entry) => ProcessesOf(entry.ReplicaId)
        .Where(static peer => !peer.Ready)
        .Any(peer => peer.Replica != entry.Incarnation || registrations.IsAgreed(peer.Replica));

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

namespace KvStore.Core.Replication.Membership;

/// <summary>What a registered replica said last.</summary>
/// <param name="Status">Its status.</param>
/// <param name="ReceivedMs">When, in milliseconds of this process.</param>
internal sealed record ReplicaReport(ReplicaStatus Status, long ReceivedMs);

/// <summary>
/// Who may hold data, as this replica knows it, and what each of them said last. Two rules stand on it. The origin
/// filter: an origin that is not the current process of a registered replica is gone, and a mutation of it is taken
/// only if a registered replica that has said so under the same registry holds it. And a session goes on only between
/// registered replicas that know the same registry. So whatever a registered replica holds is of origins that its
/// registry knows or knew, and what there is of an origin that is gone grows no more once every registered replica
/// knows it to be gone.
/// </summary>
internal sealed class Registrations(ReplicaContext context)
{
    /// <summary>More than the voters forget at once.</summary>
    private const int ForgottenKept = 16;

    // By store: of one that is away it stays as it was. Bounded by the registry.
    private readonly Dictionary<ReplicaId, ReplicaReport> _reports = [];
    private readonly Dictionary<ReplicaId, ReplicaReport> _relayed = [];

    // The last registry that recovery has read was empty, so the next one replaces all before it.
    private bool _wasDropped;

    public ReplicaRegistry Registry { get => context.Registry; private set => context.Registry = value; }

    public Vouching Vouching => field ??= new(context, this);

    /// <summary>The last replicas that the voters forgot while this process ran, oldest first.</summary>
    public IReadOnlyList<ForgottenReplica> Forgotten { get; private set; } = [];

    /// <summary>The registry that others are told to be known here.</summary>
    public ReplicaRegistry Synced => context.Durability.SyncedOf(Registry);

    /// <summary>The origin of the mutations that this database commits by consensus. It is never gone.</summary>
    public IncarnationId CommitOrigin => IncarnationId.OfCommits(Registry.Generation);

    /// <summary>Whether this process has registered under its present incarnation.</summary>
    public bool HasRegistered { get; set; }

    /// <summary>
    /// The store from which this replica has loaded, or is loading; 0 where that was before this process, or never.
    /// </summary>
    public ReplicaId Donor { get; set; }

    /// <summary>Where this replica stands as a voter. The electorate writes it, and every status carries it.</summary>
    public VoteState Vote { get; set; }

    /// <summary>When the registry was another last, in milliseconds of this process.</summary>
    public long ChangedMs { get; private set; }

    /// <summary>Whether this process is registered under its present identity.</summary>
    public bool IsRegistered =>
        Registry.FindCurrent(context.Identity.Incarnation)?.ReplicaId == context.Identity.ReplicaId;

    /// <summary>The other registered replicas that have loaded, and so can confirm a write.</summary>
    public IEnumerable<RegisteredReplica> OtherCopies =>
        Registry.Current.Where(entry => entry.Complete && entry.ReplicaId != context.Identity.ReplicaId);

    /// <summary>Whether an origin accepts nothing more, as the registry has it.</summary>
    public bool IsGone(IncarnationId origin) =>
        origin != context.Identity.Incarnation && origin != CommitOrigin && !Registry.IsCurrent(origin);

    /// <summary>
    /// Whether a replica is registered and has said that it knows the same registry: from then on it takes nothing of
    /// an origin that is gone by it but from the registered.
    /// </summary>
    public bool IsAgreed(IncarnationId replica)
    {
        if (Registry.FindCurrent(replica) is not { } entry)
            return false;
        if (ReportOf(entry.ReplicaId) is not { } report)
            return false;
        // The report may still be one of the store's previous process.
        return report.Status.Replica == replica && IsUnderSameRegistry(report);
    }

    /// <summary>
    /// What the other registered replicas said last, knowing the same registry as this one; null where one has not, or
    /// where this one is not registered itself.
    /// </summary>
    /// <param name="orRelayed">Whether a later status counts that has come through a third replica.</param>
    public List<ReplicaReport>? AgreedReports(bool orRelayed = false)
    {
        if (!IsRegistered)
            return null;
        var all = new List<ReplicaReport>();
        foreach (var entry in Registry.Current)
        {
            if (entry.ReplicaId == context.Identity.ReplicaId)
                continue;
            if (orRelayed && _relayed.TryGetValue(entry.ReplicaId, out var relayed) && IsUnderSameRegistry(relayed))
            {
                all.Add(relayed);
                continue;
            }
            if (!IsAgreed(entry.Incarnation))
                return null;
            // A damaged registry may name one process for two stores, and then the other store has agreed.
            if (Registry.FindCurrent(entry.Incarnation)?.ReplicaId != entry.ReplicaId)
                return null;
            all.Add(_reports[entry.ReplicaId]);
        }
        return all;
    }

    /// <summary>
    /// Whether a registered replica has said, under the same registry, that it holds an origin's mutations up to a
    /// number.
    /// </summary>
    public bool IsHeldByRegistered(IncarnationId origin, long number)
    {
        foreach (var (store, report) in _reports)
        {
            if (store == context.Identity.ReplicaId)
                continue;
            if (IsUnderSameRegistry(report) && report.Status.Applied[origin].Number >= number)
                return true;
        }
        return false;
    }

    /// <summary>Whether a registered replica had tombstones at its last status.</summary>
    public bool HasReportedTombstones()
    {
        foreach (var report in _reports.Values)
        {
            if (report.Status.HasTombstones)
                return true;
        }
        return false;
    }

    public ReplicaReport? ReportOf(ReplicaId replicaId) => _reports.GetValueOrDefault(replicaId);

    /// <summary>Keeps what a registered replica says; false where its sender is not one.</summary>
    /// <param name="status">What it says.</param>
    /// <param name="before">What it had said before; null where it had not.</param>
    public bool Note(ReplicaStatus status, out ReplicaReport? before)
    {
        before = null;
        if (Registry.Find(status.ReplicaId) is not { Forgotten: false } entry || entry.Incarnation != status.Replica)
            return false;
        before = ReportOf(status.ReplicaId);
        _relayed.Remove(status.ReplicaId);
        _reports[status.ReplicaId] = new ReplicaReport(status, context.ElapsedMs);
        return true;
    }

    /// <summary>Goes over to another registry; false where it is the same.</summary>
    public bool Set(ReplicaRegistry registry)
    {
        if (registry.Hash == Registry.Hash)
            return false;
        NoteForgottenByVote(registry);
        Registry = registry;
        ChangedMs = context.ElapsedMs;
        context.Outbox.Persist(new RegistryItem(registry.Bytes));
        foreach (var store in _reports.Keys.Where(s => Registry.Find(s) is null or { Forgotten: true }).ToList())
            _reports.Remove(store);
        _relayed.Clear();
        context.NextStatusMs = 0;
        return true;
    }

    /// <summary>Drops the registry for another. An empty one in the log keeps recovery from merging the two.</summary>
    public void Replace(ReplicaRegistry registry)
    {
        Set(ReplicaRegistry.Empty);
        Set(registry);
    }

    /// <summary>
    /// Takes back what an earlier process knew: of two generations the later is the one to which it went over.
    /// </summary>
    public void Restore(ReplicaRegistry registry)
    {
        Registry = Registry.FollowedBy(registry, _wasDropped);
        _wasDropped = registry.Generation == 0;
        ChangedMs = context.ElapsedMs;
    }

    /// <summary>What was said before the replica went over to another generation counts no more.</summary>
    public void ForgetReports()
    {
        _reports.Clear();
        _relayed.Clear();
    }

    /// <summary>Keeps a relayed status until a direct one arrives. To the collection it is just a late one.</summary>
    public void NoteRelayed(RelayedStatus relayed)
    {
        var status = relayed.Status;
        if (IsAgreed(relayed.Replica) && Registry.FindCurrent(status.Replica)?.ReplicaId == status.ReplicaId)
            _relayed[status.ReplicaId] = new ReplicaReport(status, context.ElapsedMs);
    }

    private bool IsUnderSameRegistry(ReplicaReport report) => report.Status.Registry == Registry.Hash;

    private void NoteForgottenByVote(ReplicaRegistry next)
    {
        foreach (var entry in Registry.Current.Where(e => next.Find(e.ReplicaId) is { IsForgottenByVote: true }))
        {
            context.Counters.ForgottenByVote++;
            var isReplaced = next.Current.Any(e => e.Name == entry.Name);
            Forgotten = [.. Forgotten.TakeLast(ForgottenKept - 1), new(entry.Name, isReplaced, context.ElapsedMs)];
        }
    }
}

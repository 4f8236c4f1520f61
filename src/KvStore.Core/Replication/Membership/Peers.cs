namespace KvStore.Core.Replication.Membership;

/// <summary>
/// The other replicas of the group: which are registered, which are reachable, and what each has last reported.
/// </summary>
/// <remarks>
/// Invariants: a forgotten registration stays forgotten, and the registries of two generations never merge.
/// </remarks>
internal sealed class Peers(ReplicaContext context)
{
    private readonly Dictionary<IncarnationId, Peer> _peers = [];
    private readonly Dictionary<string, OtherMember> _members = new(StringComparer.Ordinal);

    public HealthTracker Health { get; } = new(context);

    public Registrations Registrations { get; } = new(context);

    /// <inheritdoc cref="Registrations.Registry"/>
    public ReplicaRegistry Registry => Registrations.Registry;

    public WriteGuard Guard => field ??= new(context, Registrations, this);

    public IReadOnlyCollection<Peer> All => _peers.Values;

    /// <summary>Members of the cluster beside this process, with what the cluster knows of them.</summary>
    public IReadOnlyDictionary<string, OtherMember> Members => _members;

    /// <summary>All registered replicas, for rules that count those without a vote too.</summary>
    public Voters Replicas => new(Registry.Current.Count());

    public bool HasMembers => _members.Count > 0;

    /// <summary>Whether this process is a member of the cluster that is up.</summary>
    public bool IsSelfUp { get; private set; }

    /// <summary>Whether a live peer goes by this replica's name, or has its data, and came first.</summary>
    public Peer? Duplicate => _peers.Values.FirstOrDefault(p => p.Identity.IsDuplicate && p.IsHeard);

    public Peer? Find(IncarnationId replica) => _peers.GetValueOrDefault(replica);

    /// <summary>Whether a peer is present, and serves the same database.</summary>
    public bool IsLive(Peer? peer) => peer is { Ready: true, IsPresent: true } && !HasDivergentHistory(peer);

    /// <summary>Whether a peer is of another generation, or has diverged in this one: no data is exchanged.</summary>
    public bool HasDivergentHistory(Peer peer) =>
        peer.Divergence is not null || Registrations.Registry.DivergesFrom(peer.Generation);

    /// <summary>A forgotten peer may stay a member, for example if only its store hangs.</summary>
    public bool IsForgotten(Peer peer) => Registrations.Registry.Find(peer.ReplicaId) is { Forgotten: true };

    /// <summary>Peers that serve contents which may be compared with these.</summary>
    public IEnumerable<Peer> Serving() =>
        _peers.Values.Where(p => p.Ready && p.IsReachable && !HasDivergentHistory(p));

    /// <summary>For how long a registered replica has been away, in milliseconds; 0 for one that is live.</summary>
    public long AwayMs(RegisteredReplica entry)
    {
        if (StateOf(entry) == ReplicaState.Live || entry.ReplicaId == context.Identity.ReplicaId)
            return 0;
        var lastMs = Registrations.ReportOf(entry.ReplicaId)?.ReceivedMs ?? Math.Min(
            Registrations.ChangedMs, context.ElapsedMs);
        return context.ElapsedMs - lastMs;
    }

    /// <summary>Whether a registered replica's process is there.</summary>
    public ReplicaState StateOf(RegisteredReplica entry)
    {
        if (entry.Forgotten)
            return ReplicaState.Forgotten;
        if (entry.ReplicaId == context.Identity.ReplicaId && entry.Incarnation == context.Identity.Incarnation)
            return ReplicaState.Live;
        return Find(entry.Incarnation) is { IsReachable: true } ? ReplicaState.Live : ReplicaState.Away;
    }

    /// <summary>The cluster has a member, this process or another, that is up and reachable.</summary>
    public void MemberUp(string member)
    {
        if (member == context.Identity.Member)
        {
            IsSelfUp = true;
            return;
        }
        var isBack = _members.TryGetValue(member, out var known) && !known.Reachable;
        _members[member] = new OtherMember(Reachable: true, context.ElapsedMs);
        if (!isBack)
            return;
        foreach (var peer in _peers.Values.Where(p => p.Member == member))
            peer.Sync.Schedule(SyncSessionReason.Returned);
    }

    /// <summary>This process is known under another name from now on.</summary>
    public void Rename(string member)
    {
        _members.Remove(member);
        context.Identity.Member = member;
    }

    /// <summary>The cluster cannot reach a member; it may come back.</summary>
    public void MemberUnreachable(string member)
    {
        if (_members.ContainsKey(member))
            _members[member] = new OtherMember(Reachable: false, context.ElapsedMs);
    }

    /// <summary>
    /// A member is gone from the cluster and does not come back as the same; returns the replicas that went with it.
    /// </summary>
    public List<IncarnationId> MemberRemoved(string member)
    {
        // Out of the cluster it serves on if it did, but one that was still loading must not take the silence for an
        // empty cluster.
        if (member == context.Identity.Member)
            IsSelfUp = false;
        _members.Remove(member);
        Health.OnStopped(member, isRemoved: true, hasSelfLeft: !IsSelfUp);
        return RemoveThoseOf(member);
    }

    /// <summary>
    /// The peer that a status is of; null for this replica's own, and for one whose member is not up: a status may come
    /// before that, or be late and outlive it, and a peer made of it would never be removed.
    /// </summary>
    /// <param name="status">The status.</param>
    /// <param name="replaced">The replicas that this one took the place of: a process that was started again on their
    /// member address.</param>
    public Peer? Learn(ReplicaStatus status, out List<IncarnationId> replaced)
    {
        replaced = [];
        if (status.Replica == context.Identity.Incarnation || !_members.ContainsKey(status.Member))
            return null;
        if (_peers.TryGetValue(status.Replica, out var peer))
            return peer;
        replaced = RemoveThoseOf(status.Member);
        _peers.Add(status.Replica, peer = new Peer(status.Replica, status.Member, this));
        return peer;
    }

    private List<IncarnationId> RemoveThoseOf(string member)
    {
        var removed = _peers.Values.Where(p => p.Member == member).Select(static p => p.Replica).ToList();
        foreach (var replica in removed)
            _peers.Remove(replica);
        return removed;
    }
}

/// <summary>A member of the cluster beside this process.</summary>
/// <param name="Reachable">Whether the cluster can reach it.</param>
/// <param name="SinceMs">Since when, in milliseconds of this process.</param>
internal readonly record struct OtherMember(bool Reachable, long SinceMs);

using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Engine.Seam;
using KvStore.Node.Healing;
using KvStore.Node.Replication;
using KvStore.Node.Shards;

namespace KvStore.Node.Forming;

// Founding and merging clusters. Akka's first seed founds a cluster when its process starts. FounderElection decides
// every other case, in both runtimes. A node in no cluster probes its seeds or DNS answer, and its former members,
// twice a second on the authenticated peer port. It asks each member that answers to admit it, for 2 s or until that
// member misses a probe. It may found a cluster if it has data and hears most voters of its group. The first seed may
// also found one if all other seeds answer that they are in none.
//
// The election's waits only make a second cluster rare; commits need a majority of the voters in any cluster.
// SplitHealing merges clusters with the same probes. A node that hears no majority of its group moves at the first
// answer of a greater cluster (Sides). If both sides have a group's majority, the smaller moves as a whole after they
// have agreed for 5 s. A node with a quorum follows that move only if the other cluster has just answered it too.
//
// OutsideCopies keeps an empty founder from creating a database while a seed that has reported data is outside its
// cluster. Once another group serves, it waits only for nodes that it has seen in its own group. A founder that has
// already created a database alone joins seeds that probed it and then formed a majority. A node with a damaged folder
// moves to any cluster that answers, if either knows the other.
//
// With kv.cluster.wait-for-seeds, every seed is assumed to have data until it is heard as a member that is empty or in
// another group. This delays the database instead of the membership, because Akka's first seed forms a cluster without
// an election.

/// <summary>
/// Finds or founds the cluster. A node in no cluster sends a <see cref="Sighting"/> to all its contacts, asks those in
/// a cluster to admit it, and follows <see cref="FounderElection"/> until one does. Used on the store's turn.
/// </summary>
/// <remarks>
/// A <see cref="Candidate"/> travels as a picture without members: <see cref="ClusterPicture.Replicas"/> has its
/// replica if it has data or a reserved vote, <see cref="ClusterPicture.Sees"/> its consent, and
/// <see cref="ClusterPicture.HasMajority"/> is set if it may found.
/// </remarks>
internal sealed class ClusterFinder(
    ContactList contacts, Func<Cluster> current, IOutsideLine line, Replica replica, ILoggingAdapter log)
    : IClusterFinder
{
    /// <summary>Often enough for an operator who looks at the log later.</summary>
    private const long WarningIntervalMs = 60_000;

    private readonly Address _self = current().SelfAddress;
    private readonly FounderElection _election = new(Place(current().SelfAddress), contacts.Discovery?.Founders);
    private readonly OutsideCopies _copies = new();
    private readonly string? _allSeedsAwaited = ObstacleOf(contacts.Founders);
    private JoinTargets _targets = new();
    private Address? _target;
    private UniqueAddress? _searcher;
    private Candidate _announced;
    private bool _isMoving;
    private long _roundAtMs;
    private long _joinAtMs;
    private long? _warningAtMs;

    public IReadOnlyList<Address> Contacts => contacts.All;

    public bool UsesDiscovery => contacts.Discovery is not null;

    public string? Obstacle { get; private set; }

    // A folder of an earlier release stays closed until its node is in a cluster.
    private bool IsReplaying => replica.Persistence.IsRecovering && !replica.Upgrades.AwaitsMembers;

    // A first start takes less, including FounderElection.NewDatabaseMs.
    private long PatienceMs => UsesDiscovery ? 20_000 : 10_000;

    // The only node of a database that is given other seeds is meant to join them.
    private int Voters => Math.Max(
        Majorities.VotersOf(replica),
        UsesDiscovery || contacts.WasMember || replica.Groups.IsActive || replica.Status.Replicas.Count > 1 ? 1 : 2);

    /// <summary>Call it before the replica hears of any member.</summary>
    public void Start() => replica.Persistence.SeedObstacle = _allSeedsAwaited;

    /// <summary>Time has passed since the start.</summary>
    public void Tick(long nowMs)
    {
        if (current() is not { IsTerminated: false } cluster)
            return;
        contacts.Tick(cluster, nowMs);
        if (!_copies.IsEmpty)
            DropJoinedCopies(cluster);
        if (!replica.Status.IsComplete)
            NoteDonors(cluster);
        if (UsesDiscovery)
            _copies.KeepOnly(contacts.Listed);
        replica.Persistence.ReportOutsideCopy(_copies.Awaited is { } copy ? Place(copy) : null);
        // A complete replica may begin a rebuild before the next tick.
        replica.Persistence.SeedObstacle = _allSeedsAwaited is null || replica.Status.IsComplete
            ? _allSeedsAwaited
            : ObstacleOf([.. contacts.Founders.Except(MembersWithoutCopy(cluster))]);
        if (!cluster.State.Members.IsEmpty)
        {
            _election.OnJoined();
            Obstacle = null;
            if (UsesDiscovery && LacksFirstGroup(cluster))
                Warn($"no node is in group {SlotMap.DefaultGroup}, which a new cluster with discovery needs", nowMs);
            else
                _warningAtMs = null;
        }
        else if (line.IsOpen)
        {
            Search(cluster, nowMs);
        }
        else if (!contacts.WasMember)
        {
            WarnOfSearch("only the first seed founds a cluster", nowMs);
        }
    }

    public void OnMove() => _isMoving = true;

    public bool HasApplied(Address node) => _copies.HasApplied(node);

    public void NoteCopy(Address from, ClusterPicture picture)
    {
        // With discovery, the election itself keeps empty nodes from founding.
        if (!UsesDiscovery && contacts.Listed.Contains(from))
            _copies.OnSighting(from, picture);
    }

    public void OnSighting(Sighting sighting, Address from, bool isOwn, long nowMs)
    {
        var theirs = sighting.Picture;
        var hasData = theirs.Replicas.Count > 0;
        if (theirs.Members.Count > 0)
        {
            _election.OnCluster(Place(from), hasData);
            // An unrelated cluster may call too, if this address once belonged to one of its members.
            if (sighting.IsAnswer && (isOwn || contacts.Listed.Contains(from)))
                _targets.OnCluster(from, theirs, nowMs, isStranger: hasData && !isOwn);
        }
        else
        {
            _targets.Remove(from);
            var candidate = new Candidate(hasData, theirs.Sees is [var consent] ? consent : null)
            {
                Votes = theirs.Replicas.Any(Votes),
                MayFound = theirs.HasMajority == true,
            };
            _election.OnCandidate(Place(from), candidate, nowMs);
        }
        // A member that calls is asked back, since only its answer shows that it hears this node.
        if (!sighting.IsAnswer)
            line.Tell(from, Encode(Describe(), isAnswer: theirs.Members.Count == 0));
    }

    private static string Place(Address address) => $"{address.Host}:{address.Port}";

    private static string? ObstacleOf(IReadOnlyList<Address> awaited) => awaited.Count == 0
        ? null
        : $"it is waiting for {string.Join(", ", awaited.Select(Place))}, which may have the data";

    // Silence proves nothing, so only a member that is heard now counts.
    private IEnumerable<Address> MembersWithoutCopy(Cluster cluster)
    {
        var empty = replica.Status.Peers.Where(static p => p.IsEmpty).Select(static p => p.Member).ToList();
        var members = Majorities.LiveNodes(replica)
            .Where(n => n.Group != replica.Groups.Name || empty.Contains(n.Member))
            .Select(static n => n.Member).ToList();
        return cluster.State.Members.Where(m => members.Contains(PeerDirectory.Key(m.UniqueAddress)))
            .Select(static m => m.Address);
    }

    private void DropJoinedCopies(Cluster cluster)
    {
        var nodes = Majorities.LiveNodes(replica).ToList();
        var serving = nodes.FindAll(static n => n.Is(NodeTraits.Serving));
        NotePeers(cluster);
        if (replica.Ready || serving.Exists(n => n.Group == replica.Groups.Name))
            _copies.OnDatabase();
        else if (serving.Count > 0)
            _copies.OnOtherGroup();
        var heard = nodes.Select(static n => n.Member).Concat(replica.Status.Peers.Select(static p => p.Member))
            .ToHashSet(StringComparer.Ordinal);
        foreach (var member in cluster.State.Members.Where(m => heard.Contains(PeerDirectory.Key(m.UniqueAddress))))
            _copies.Remove(member.Address);
    }

    // A split can take them away before this node has loaded.
    private void NoteDonors(Cluster cluster)
    {
        var serving = replica.Status.Peers.Where(static p => p.Ready).Select(static p => p.Member).ToList();
        foreach (var member in cluster.State.Members.Where(m => serving.Contains(PeerDirectory.Key(m.UniqueAddress))))
            _copies.OnDonor(member.Address);
        NotePeers(cluster);
    }

    private void NotePeers(Cluster cluster) => _copies.OnPeers(
        cluster.State.Members.Where(m => GroupRoles.GroupOf(m.Roles) == replica.Groups.Name)
            .Select(static m => m.Address));

    private void Search(Cluster cluster, long nowMs)
    {
        if (_searcher != cluster.SelfUniqueAddress)
        {
            // After a move, the runtime is already asking the other cluster.
            _joinAtMs = _isMoving ? nowMs + JoinTargets.TryMs : 0;
            (_searcher, _targets, _target, _isMoving, _roundAtMs) = (cluster.SelfUniqueAddress, new(), null, false, 0);
        }
        var target = _targets.Choose(nowMs);
        var own = Describe();
        var view = new FoundingView([.. contacts.Listed.Select(Place)], Voters)
        {
            IsFirstSeed = contacts.IsFirstSeed && !IsReplaying,
            Cluster = _targets.Best,
        };
        var isElected = !contacts.AwaitsJoin && _election.Step(own, view, nowMs);
        Probe(Describe(), nowMs);
        if (nowMs < _joinAtMs)
            return;
        if (isElected)
        {
            _joinAtMs = nowMs + JoinTargets.TryMs;
            log.Info("founding a cluster for {0} database", own.HasData ? "the stored" : "a new");
            cluster.Join(_self);
            return;
        }
        if (target != _target)
            Ask(cluster, target);
        if (target is not null)
            WarnOfSearch($"{Place(target)} is in one, but has not admitted this node yet", nowMs);
        else
            WarnOfSearch(_election.Obstacle ?? "it is about to found one", nowMs);
    }

    private void Ask(Cluster cluster, Address? target)
    {
        _target = target;
        if (target is not null)
            cluster.JoinSeedNodes([target]);
        // The cluster is gone, so a starting first seed may found one after its timeout again.
        else if (contacts is { IsFirstSeed: true, WasMember: false })
            cluster.JoinSeedNodes(contacts.Listed);
    }

    private void Probe(Candidate own, long nowMs)
    {
        if (nowMs < _roundAtMs && own == _announced)
            return;
        (_roundAtMs, _announced) = (nowMs + SplitWatch.UrgentProbeIntervalMs, own);
        var question = Encode(own, isAnswer: false);
        foreach (var contact in Contacts.Union(_targets.All).Where(c => c != _self).Take(DiscoverySettings.MaxNodes))
            line.Tell(contact, question);
    }

    private bool Votes(ulong id) => replica.Status.Registry.ReservedVotes.Any(e => e.ReplicaId.Value == id)
        || (replica.Status.Registry.Find(new(id)) is { } entry && Majorities.Votes(replica.Status.Registry, entry));

    // A forgotten voter that is loading again needs a cluster to take its reserved vote back.
    private ulong[] OwnIds(bool hasData) => IsReplaying ? [] :
    [
        .. replica.Status.Registry.ReservedVotes.Where(e => e.Name == replica.Administration.Settings.Name)
            .Select(static e => e.ReplicaId.Value).Concat(hasData ? [replica.Status.ReplicaId.Value] : []),
    ];

    private Candidate Describe()
    {
        if (IsReplaying)
            return default;
        var hasData = replica.Status.IsComplete;
        if (hasData || replica.Status.Registry.Generation != 0 || replica.Groups.Map.Epoch > 0)
            _election.OnDatabase();
        return new Candidate(hasData, _election.ConsentTo(contacts.Listed.Select(Place)))
        {
            Votes = OwnIds(hasData).Any(Votes),
            MayFound = _election.MayFound,
        };
    }

    private byte[] Encode(Candidate own, bool isAnswer)
    {
        ulong[] sees = own.Consent is { } consent ? [consent] : [];
        var picture = new ClusterPicture([], IsSettled: false, OwnIds(own.HasData), SinceMs: 0, sees)
        {
            // Never beside a consent, which is alone in its list.
            HasMajority = own is { MayFound: true, Consent: null } ? true : null,
        };
        return HealingCodec.TryEncode(new Sighting(picture, isAnswer))!;
    }

    private bool LacksFirstGroup(Cluster cluster) => replica.Groups.Map.Epoch == 0 && !cluster.State.Members.Any(
        static m => GroupRoles.GroupOf(m.Roles) is SlotMap.DefaultGroup or SlotMap.SpareGroup);

    private void WarnOfSearch(string obstacle, long nowMs)
    {
        Obstacle = contacts.AwaitsJoin
            ? $"this node has no seed nodes, and serves once it is told to join a node, or itself ({_self}), "
                + "with Cluster.Join or kv cluster join"
            : $"{contacts.Describe()}; {obstacle} (docs/operations/cluster.md)";
        Warn($"not in a cluster: {Obstacle}", nowMs);
    }

    private void Warn(string text, long nowMs)
    {
        _warningAtMs ??= nowMs + PatienceMs;
        if (nowMs < _warningAtMs)
            return;
        _warningAtMs = nowMs + WarningIntervalMs;
        log.Warning("{0}", text);
    }
}

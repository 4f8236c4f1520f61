namespace KvStore.Core.Replication.Upgrading;

// A message carries the protocol version that added it, so its bytes are the same for every receiver. Statuses and
// heartbeats report each node's versions. A new cluster starts at the newest, and a running one rises in two phases:
//
// 1. Once all nodes offer a version, each logs that its folder requires it. An older build stops at that item, which
//    also precedes each chunk of a snapshot.
// 2. Once all have that on disk, a node logs the version as active, and uses it after the sync. The others follow it.
//
// Both phases need a recent report from every member, every registered replica and every group with slots. So a
// registered replica that the old build can still open never finds the cluster ahead of it.
//
// The active version belongs to a cluster, which is identified by the lineage of its slot map, or without one by its
// generation. So a node that started alone drops its version when it joins another cluster, although its folder still
// requires the new build.
//
// OldClusterCheck keeps this build out of a cluster whose version is below the oldest that it speaks.

/// <summary>
/// Raises the active protocol in two phases. Once all nodes offer a version, each closes its data folder to older
/// builds. Once all have done that, the version is active. So a node that could go back to its old build never finds
/// the cluster ahead of it.
/// </summary>
/// <remarks>
/// Invariants: a version is active only if this replica has stored it.
/// </remarks>
public sealed class Upgrades
{
    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly NodeDirectory _directory;
    private readonly MapStore _maps;
    private readonly StoredProtocol _stored;
    private readonly OldClusterCheck _oldCluster;

    internal Upgrades(ReplicaContext context, Peers peers, Groups groups)
    {
        (_context, _peers, _directory, _maps) = (context, peers, groups.Directory, groups.Store);
        (_stored, _oldCluster) = (context.StoredProtocol, new(context, peers, groups.Directory));
    }

    /// <inheritdoc cref="ReplicaSettings.ProtocolLimit"/>
    public int Limit { get => _stored.Limit; set => _stored.Limit = value; }

    /// <inheritdoc cref="ReplicaContext.ActiveProtocol"/>
    public byte Active => _stored.Active;

    /// <summary>This node's versions.</summary>
    public ProtocolReport Own => _stored.Report with { Active = Active };

    /// <summary>Goes before each chunk of a snapshot, so that an older build stops there; null if none must.</summary>
    public ProtocolItem? Item => _stored.Item;

    /// <inheritdoc cref="OldClusterCheck.IsWaiting"/>
    public bool AwaitsMembers => _oldCluster.IsWaiting;

    /// <summary>The last message that was too new. Only a simulated old build gets one past its codec.</summary>
    internal PeerMessage? Unreadable { get; private set; }

    private byte Newest => _context.Settings.NewestProtocol;

    private ulong Cluster => _stored.Cluster;

    private byte Offered => _stored.Offered;

    // It will take the data or the slot map of whichever cluster it meets.
    private bool IsJoining => Cluster == 0
        || (_maps.Map.Lineage == 0 && !_context.Stage.IsServing
            && _context.Settings.Group.Name != SlotMap.DefaultGroup);

    /// <summary>Whether the replayed folder may be written to. Ask again with each tick until it may.</summary>
    /// <exception cref="OutdatedBuildException">The cluster uses a protocol that this build lacks.</exception>
    public bool MayOpenLog() => _oldCluster.MayOpenLog();

    /// <summary>The versions that a node has reported last; null if it has not been heard.</summary>
    public ProtocolReport? Of(string name) => name == _context.Identity.Name
        ? Own
        : _peers.All.Where(peer => peer.Name == name).MinBy(static peer => peer.Health.StatusAgeMs)?.Protocol
            ?? _directory.Others.Where(node => node.Name == name).MaxBy(static node => node.NowMs)?.Protocol;

    /// <summary>Sees a message before the rest of the replica does. False if this build cannot read it.</summary>
    internal bool Admit(PeerMessage message)
    {
        var version = message.SinceProtocol;
        if (version > Newest)
        {
            Unreadable = message;
            return false;
        }
        if (_context.Stage.IsRecovering)
            return true;
        // A node that joins may store it before it has heard which version is active.
        _stored.Require(version);
        if (message is ReplicaStatus status && _peers.Members.ContainsKey(status.Member))
        {
            _oldCluster.Check(status.Name, status.Protocol, status.Ready);
            Follow(status.Protocol, status.Generation);
        }
        else if (message is NodeHeartbeat heartbeat && _directory.IsOfMember(heartbeat))
        {
            _oldCluster.Check(heartbeat.Name, heartbeat.Protocol, heartbeat.Is(NodeTraits.Serving));
            Follow(heartbeat.Protocol, heartbeat.Generation);
        }
        else if (message is RegistryUpdate)
        {
            FollowPeers();
        }
        return true;
    }

    /// <summary>Heeds the statuses that came during recovery, or before this node was in their cluster.</summary>
    internal void FollowPeers()
    {
        if (_context.Stage.IsRecovering || _context.Stage.IsServing)
            return;
        foreach (var peer in _peers.All)
            Follow(peer.Protocol, peer.Generation);
        _oldCluster.CheckAll();
    }

    /// <summary>Takes the next step towards a newer version, if all nodes are ready for it.</summary>
    internal void Raise()
    {
        if (_oldCluster.MayConfirm())
            _stored.Activate(Cluster, ProtocolVersion.Oldest);
        if (_stored.Written.ActiveIn(Cluster) >= Offered || Common() is not var (offered, required))
            return;
        _stored.Activate(Cluster, required);
        _stored.Require(offered);
    }

    // The lowest versions among the nodes; null unless all are heard.
    private (byte Offered, byte Required)? Common()
    {
        if (!_context.Stage.IsServing || !HearsAllNodes())
            return null;
        var (offered, required) = (Offered, Offered);
        var outsiders = _directory.Others.Where(node => node.Group != _context.Settings.Group.Name)
            .Select(static node => node.Protocol);
        foreach (var other in _peers.All.Select(static peer => peer.Protocol).Concat(outsiders))
        {
            if (other.Cluster != Cluster && other.Cluster != 0)
                return null;
            (offered, required) = (Math.Min(offered, other.Offered), Math.Min(required, other.Required));
        }
        return (offered, required);
    }

    // The version of another cluster, such as a new node that started alone, does not count here.
    private void Follow(ProtocolReport theirs, ulong generation)
    {
        var isOfCluster = theirs.Cluster == Cluster;
        if (theirs.Active > Newest)
        {
            if (isOfCluster || IsJoining)
                throw _stored.Outdated("The cluster uses", theirs.Active);
        }
        else if (isOfCluster)
        {
            _stored.Activate(Cluster, theirs.Active);
        }
        else if (generation != 0 && generation == _peers.Registry.Generation)
        {
            // This node loads its group's data, and has no slot map yet.
            _stored.Require(theirs.Active);
        }
    }

    private bool HearsAllNodes() =>
        _peers.Registrations.IsRegistered
        && _peers.Registry.Current.All(entry => _peers.StateOf(entry) == ReplicaState.Live)
        && _peers.All.Count(static peer => peer.IsHeard) == _peers.Members.Count
        && HearsOtherGroups();

    private bool HearsOtherGroups()
    {
        var own = _context.Settings.Group.Name;
        var live = _directory.Heard.Where(node => node.Group != own).ToList();
        var groups = live.CountBy(static node => node.Group, StringComparer.Ordinal)
            .ToDictionary(StringComparer.Ordinal);
        return live.Count == _directory.ForeignMembers.Count()
            && live.TrueForAll(node => node.Missing.Length == 0 && groups[node.Group] >= node.Registered)
            && _maps.Map.Groups.All(
                group => group.Name == own || groups.ContainsKey(group.Name) || group.Owned.With(group.Target).IsEmpty);
    }
}

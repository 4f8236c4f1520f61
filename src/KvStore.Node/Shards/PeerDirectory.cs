using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Engine;
using KvStore.Node.Replication;
using KvStore.Protocol.Peer;
using KvStore.Serving.Views;

namespace KvStore.Node.Shards;

/// <summary>
/// The members of the cluster and the store of each. Those of this node's group are the replica's peers. Used on the
/// store's turn.
/// </summary>
internal sealed class PeerDirectory(UniqueAddress self, ClusterLink link, Replica replica)
{
    /// <summary>Above this size, the copies that Akka.Remote makes for each peer are its main cost.</summary>
    private const int MaxMediatedBytes = 32 * 1024;

    private readonly Dictionary<UniqueAddress, Entry> _members = [];
    private readonly Dictionary<IncarnationId, IActorRef> _stores = [];

    // Members that the replica was told are unreachable.
    private readonly HashSet<UniqueAddress> _lost = [];
    private readonly Publications _publications = new();
    private UniqueAddress _self = self;

    // Replaced on the store's turn, and read by any thread.
    private volatile (Address, ICanTell)[] _others = [];
    private volatile (Address, ICanTell)[] _inGroup = [];

    /// <summary>The addresses of <c>akka.cluster.seed-nodes</c>.</summary>
    public IReadOnlyList<Address> Seeds { get; set; } = [];

    /// <summary>Carries the messages that are sent from here.</summary>
    public LargeMessages Large { get; } = new(link, replica);

    /// <summary>The topic of this node's group. The default group has that of a cluster without groups.</summary>
    public string GroupTopic { get; } =
        replica.Groups.Name == SlotMap.DefaultGroup ? Shard.Topic : $"{Shard.Topic}.{replica.Groups.Name}";

    /// <inheritdoc cref="Publications.DueAtMs"/>
    public long? PublicationDueAtMs => _publications.DueAtMs;

    /// <summary>Every member that is known, this node included, ordered by address.</summary>
    public IReadOnlyCollection<Member> Members =>
        [
            .. _members.Values.Select(static e => e.Member)
                .OrderBy(static m => m.Address.ToString(), StringComparer.Ordinal),
        ];

    /// <summary>Whether there is any member but this node.</summary>
    public bool HasOthers => _members.Count > (_members.ContainsKey(_self) ? 1 : 0);

    /// <summary>True once this node has begun to leave the cluster.</summary>
    public bool IsLeaving =>
        _members.TryGetValue(_self, out var own) && own.Member.Status is MemberStatus.Leaving or MemberStatus.Exiting;

    /// <summary>A member as the replica names it.</summary>
    public static string Key(UniqueAddress member) => $"{member.Address}#{member.Uid}";

    /// <summary>
    /// True if the member is this node with a new uid: a node that was downed joins again while its store goes on.
    /// Another member at its address is its predecessor process, which has not been removed yet.
    /// </summary>
    public bool IsRejoinedSelf(Member member, UniqueAddress current) =>
        member.UniqueAddress == current && current != _self;

    /// <summary>Forgets all members, because the references of a membership that has ended lead nowhere.</summary>
    public void Clear()
    {
        // A membership that ends in order has already reported all members as removed.
        foreach (var member in Members)
        {
            replica.MemberRemoved(Key(member.UniqueAddress));
            Large.Forget(member.Address);
        }
        _members.Clear();
        _stores.Clear();
        _lost.Clear();
        ListOthers();
    }

    /// <summary>Applies a membership event here and to the replica.</summary>
    public void Apply(ClusterEvent.IClusterDomainEvent change)
    {
        switch (change)
        {
            // A replica that is up before it knows the others would found a second database. Their events may come
            // after this one, but before the reply.
            case ClusterEvent.MemberUp up when up.Member.UniqueAddress == link.Cluster.SelfUniqueAddress:
                link.RequestClusterState();
                break;
            case ClusterEvent.MemberUp up:
                Add(up.Member);
                break;
            case ClusterEvent.MemberRemoved removed:
                Remove(removed.Member);
                break;
            case ClusterEvent.IMemberEvent other:
                if (_members.TryGetValue(other.Member.UniqueAddress, out var entry))
                    _members[other.Member.UniqueAddress] = entry with { Member = other.Member };
                break;
            case ClusterEvent.UnreachableMember unreachable:
                SetReachable(unreachable.Member, isReachable: false);
                CheckSuspects();
                break;
            case ClusterEvent.ReachableMember reachable:
                SetReachable(reachable.Member, isReachable: true);
                Report(reachable.Member);
                break;
            default:
                break;
        }
    }

    /// <summary>Adds this node itself, now that the events of all earlier members have arrived.</summary>
    public void OnClusterState(ClusterEvent.CurrentClusterState state)
    {
        if (state.Members.FirstOrDefault(m => m.UniqueAddress == link.Cluster.SelfUniqueAddress) is { } own)
            Add(own);
    }

    /// <summary>
    /// Tells the replica which peers this node cannot reach. Akka flags a member that any other suspects, and the flag
    /// of a faulty observer stays until that is removed.
    /// </summary>
    public void CheckSuspects()
    {
        foreach (var (address, entry) in _members)
        {
            if (entry.IsReachable || !IsInGroup(entry.Member))
                continue;
            var isLost = ActorEngine.Suspects(link.Cluster, address) || !replica.Health.OfMember(Key(address)).IsHeard;
            if (isLost && _lost.Add(address))
                replica.MemberUnreachable(Key(address));
            else if (!isLost && _lost.Contains(address))
                Report(entry.Member);
        }
    }

    /// <summary>Adds a member that is up.</summary>
    public void Add(Member member)
    {
        var address = member.UniqueAddress;
        if (IsRejoinedSelf(member, link.Cluster.SelfUniqueAddress))
        {
            _self = address;
            replica.Rename(Key(address));
        }
        var isReachable = !_members.TryGetValue(address, out var entry) || entry.IsReachable;
        _members[address] = new Entry(member, link.StoreAt(member.Address), isReachable);
        ListOthers();
        Report(member);
    }

    /// <summary>Tells the replica that the port at an address refuses connections.</summary>
    public void OnStopped(Address address)
    {
        Large.Forget(address);
        foreach (var member in _members.Keys.Where(member => member.Address.Equals(address)))
            replica.MemberStopped(Key(member));
    }

    private IncarnationId Quickest =>
        replica.Leadership.UsesTerms ? replica.Quorum.Commits.Quickest : replica.CopyWait.Quickest;

    /// <summary>A status or a heartbeat says which store its sender is.</summary>
    public void Learn(PeerMessage message, IActorRef sender)
    {
        if (message is ReplicaStatus status)
            _stores[status.Replica] = sender;
        else if (message is NodeHeartbeat heartbeat)
            _stores[heartbeat.Replica] = sender;
    }

    /// <summary>Sends to one store. One that is not known yet is not sent to: the replica asks again.</summary>
    public void Send(IncarnationId peer, PeerMessage message)
    {
        // Only the peer that has the waiting mutations gets messages of copies alone.
        if (message is not CopyMessage || peer != Quickest)
            PublishWaiting();
        if (_stores.TryGetValue(peer, out var store))
            Large.Send(message, (store.Path.Address, store));
    }

    /// <summary>Publishes to this group.</summary>
    public void Publish(PeerMessage message)
    {
        PublishWaiting();
        PublishNow(message);
    }

    /// <summary>The same for mutations whose replies wait for a copy. The peer that confirms gets them first.</summary>
    public void PublishForCopy(Mutations message)
    {
        var quickest = Quickest;
        if (quickest == IncarnationId.None || !_publications.MayHold(message, replica.ElapsedMs))
        {
            Publish(message);
            return;
        }
        Send(quickest, new EarlyMutations(message));
        if (_publications.Hold(message, replica.ElapsedMs))
            PublishWaiting();
    }

    /// <summary>Publishes the mutations that wait. No other message may overtake them, except a sign of life.</summary>
    public void PublishWaiting()
    {
        if (_publications.Take() is { } waiting)
            PublishNow(waiting);
    }

    /// <summary>
    /// Sends to the store at the address of every other member of this group, known or not: once, even if a killed
    /// process is still a member beside the one that listens there now. Any thread may send a sign of life.
    /// </summary>
    public void Broadcast(PeerMessage message) => SendToAll(message, _inGroup);

    /// <summary>As <see cref="Broadcast"/>, to the members of all groups.</summary>
    public void Announce(PeerMessage message) => SendToAll(message, _others);

    /// <summary>The name of a member's node; empty until its store has reported it.</summary>
    public string NameOf(Member member) =>
        member.UniqueAddress == _self
            ? replica.Administration.Settings.Name
            : replica.Status.Peers.FirstOrDefault(p => p.Member == Key(member.UniqueAddress))?.Name
                ?? replica.Groups.Nodes.FirstOrDefault(n => n.Member == Key(member.UniqueAddress))?.Name
                ?? "";

    /// <summary>The members as CLUSTER INFO lists them.</summary>
    public IReadOnlyCollection<ClusterMemberInfo> DescribeMembers() =>
        [.. Members.Select(member => new ClusterMemberInfo(
            NameOf(member),
            $"{member.Address.Host}:{member.Address.Port}",
            member.Status.ToString().ToLowerInvariant(),
            _members[member.UniqueAddress].IsReachable))];

    // The mediator would copy a large message often, and cannot pace it.
    private void PublishNow(PeerMessage message)
    {
        _publications.OnPublished(replica.ElapsedMs);
        var sizeBytes = PeerCodec.SizeOf(message);
        if (Large.MustQueue(message, sizeBytes))
        {
            Broadcast(message);
            link.PublishLocally(GroupTopic, message);
            return;
        }
        replica.Health.SentBytes += sizeBytes;
        if (sizeBytes <= MaxMediatedBytes || !MayPublishInFrames(message))
        {
            link.Publish(GroupTopic, message, sizeBytes);
            return;
        }
        link.SendInFrames(message, _inGroup);
        link.PublishLocally(GroupTopic, message);
    }

    private void SendToAll(PeerMessage message, (Address, ICanTell)[] receivers)
    {
        if (!LargeMessages.IsSignOfLife(message))
            PublishWaiting();
        Large.Send(message, receivers);
    }

    private bool MayPublishInFrames(PeerMessage message) =>
        link.HasDirectFrames && _inGroup.Length > 0 && PeerCodec.IsDirectPublication(message);

    private void Remove(Member member)
    {
        _members.Remove(member.UniqueAddress);
        Large.Forget(member.Address);
        _lost.Remove(member.UniqueAddress);
        ListOthers();
        replica.MemberRemoved(Key(member.UniqueAddress));
        var known = replica.Status.Peers.Select(static p => p.Replica)
            .Concat(replica.Groups.Nodes.Select(static n => n.Replica)).ToHashSet();
        foreach (var gone in _stores.Keys.Where(id => !known.Contains(id)).ToList())
            _stores.Remove(gone);
    }

    private bool IsInGroup(Member member) => GroupRoles.GroupOf(member.Roles) == replica.Groups.Name;

    private void Report(Member member)
    {
        _lost.Remove(member.UniqueAddress);
        if (Seeds.Contains(member.Address))
            replica.Groups.SeedUp(member.Address.ToString(), GroupRoles.GroupOf(member.Roles));
        if (IsInGroup(member))
            replica.MemberUp(Key(member.UniqueAddress));
        else
            replica.Groups.MemberUp(Key(member.UniqueAddress), GroupRoles.GroupOf(member.Roles));
    }

    private void ListOthers()
    {
        _others = StoresOf(_members.Values);
        _inGroup = StoresOf(_members.Values.Where(e => IsInGroup(e.Member)));
    }

    private (Address, ICanTell)[] StoresOf(IEnumerable<Entry> members) =>
    [
        .. members.DistinctBy(static e => e.Member.Address)
            .Where(e => !e.Member.Address.Equals(_self.Address))
            .Select(static e => (e.Member.Address, e.Store)),
    ];

    private void SetReachable(Member member, bool isReachable)
    {
        if (_members.TryGetValue(member.UniqueAddress, out var entry))
            _members[member.UniqueAddress] = entry with { IsReachable = isReachable };
    }

    private sealed record Entry(Member Member, ICanTell Store, bool IsReachable);
}

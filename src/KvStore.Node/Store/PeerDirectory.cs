using KvStore.Commands.Views;
using KvStore.Core;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Replication;
using KvStore.Protocol.Peer;

namespace KvStore.Node.Store;

/// <summary>
/// Who is who: cluster members by address, and the store of each by the incarnation id that the replica knows it by.
/// Used on the store's turn only.
/// </summary>
internal sealed class PeerDirectory(UniqueAddress self, ClusterLink link)
{
    private readonly Dictionary<UniqueAddress, Entry> _members = [];
    private UniqueAddress _self = self;
    private readonly Dictionary<IncarnationId, IActorRef> _stores = [];

    /// <summary>Every member that is known, this node included, ordered by address.</summary>
    public IReadOnlyCollection<Member> Members =>
        [
            .. _members.Values.Select(static e => e.Member)
                .OrderBy(static m => m.Address.ToString(), StringComparer.Ordinal),
        ];

    /// <summary>Whether there is any member but this node.</summary>
    public bool HasOthers => _members.Count > (_members.ContainsKey(_self) ? 1 : 0);

    /// <summary>A member as the replica names it.</summary>
    public static string Key(UniqueAddress member) => $"{member.Address}#{member.Uid}";

    /// <summary>
    /// True when the member is this node under another uid than it had: a node that was downed joins again as a new
    /// member, while its store goes on. Not every member at its address is: the process before it on this machine may
    /// not have been removed yet.
    /// </summary>
    public bool IsSelfAnew(Member member, UniqueAddress current) => member.UniqueAddress == current && current != _self;

    /// <summary>This node has joined again.</summary>
    public void BecomeAnew(Member member) => _self = member.UniqueAddress;

    /// <summary>Forgets everyone: the references of a membership that has ended lead nowhere.</summary>
    public void Clear()
    {
        _members.Clear();
        _stores.Clear();
    }

    public bool IsReachable(Member member) =>
        _members.TryGetValue(member.UniqueAddress, out var entry) && entry.IsReachable;

    public void Add(Member member)
    {
        var isReachable = !_members.TryGetValue(member.UniqueAddress, out var entry) || entry.IsReachable;
        _members[member.UniqueAddress] =
            new Entry(member, link.StoreAt(member.Address), isReachable);
    }

    public void Update(Member member)
    {
        if (_members.TryGetValue(member.UniqueAddress, out var entry))
            _members[member.UniqueAddress] = entry with { Member = member };
    }

    public void SetReachable(Member member, bool isReachable)
    {
        if (_members.TryGetValue(member.UniqueAddress, out var entry))
            _members[member.UniqueAddress] = entry with { IsReachable = isReachable };
    }

    public void Remove(Member member) => _members.Remove(member.UniqueAddress);

    /// <summary>A status says which store its sender is.</summary>
    public void Learn(PeerMessage message, IActorRef sender)
    {
        if (message is ReplicaStatus status)
            _stores[status.Replica] = sender;
    }

    /// <summary>Sends to one store. One that is not known yet is not sent to: the replica asks again.</summary>
    public void Send(IncarnationId replica, PeerMessage message)
    {
        if (_stores.TryGetValue(replica, out var store))
            link.Send(store, message, PeerCodec.SizeOf(message));
    }

    /// <summary>
    /// Sends to the store at every other member's address, known or not: once, where a killed process is still a member
    /// beside the one that listens there now.
    /// </summary>
    public void Broadcast(PeerMessage message)
    {
        foreach (var entry in _members.Values.DistinctBy(static e => e.Member.Address))
        {
            if (!entry.Member.Address.Equals(_self.Address))
                link.Send(entry.Store, message, PeerCodec.SizeOf(message));
        }
    }

    /// <summary>Forgets the stores that the replica has forgotten.</summary>
    public void Keep(IReadOnlyList<PeerView> peers)
    {
        var known = peers.Select(static p => p.Replica).ToHashSet();
        foreach (var gone in _stores.Keys.Where(id => !known.Contains(id)).ToList())
            _stores.Remove(gone);
    }

    /// <summary>The name of a member's node; empty until its store has said it.</summary>
    public string NameOf(Member member, IReadOnlyList<PeerView> peers, string selfName) =>
        member.UniqueAddress == _self
            ? selfName
            : peers.FirstOrDefault(p => p.Member == Key(member.UniqueAddress))?.Name ?? "";

    /// <summary>The members as CLUSTER INFO lists them.</summary>
    public IReadOnlyCollection<ClusterMemberInfo> DescribeMembers(IReadOnlyList<PeerView> peers, string selfName) =>
        [.. Members.Select(member => new ClusterMemberInfo(
            NameOf(member, peers, selfName),
            $"{member.Address.Host}:{member.Address.Port}",
            member.Status.ToString().ToLowerInvariant(),
            IsReachable(member)))];

    private sealed record Entry(Member Member, ActorSelection Store, bool IsReachable);
}

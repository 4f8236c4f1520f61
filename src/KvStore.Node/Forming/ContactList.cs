using KvStore.Core.Replication;
using KvStore.Engine.Seam;
using KvStore.Node.Healing;

namespace KvStore.Node.Forming;

/// <summary>Where the other nodes may be: the seeds or a DNS answer, and former members. Used on the store's turn.
/// </summary>
internal sealed class ContactList(Address self, IReadOnlyList<Address> seeds, Replica replica, MembersFile? file)
{
    /// <summary>Between the lookups of a node in no cluster. A member looks up as seldom as it probes.</summary>
    private const long LookupIntervalMs = 1000;

    private IReadOnlyList<Address> _known = file?.Read() ?? [];
    private IReadOnlyList<Address> _lastMembers = [];
    private object? _seenMembers;
    private long? _refreshedMs;

    public DiscoverySettings? Discovery { get; init; }

    /// <summary>Resolves the name of <see cref="Discovery"/>.</summary>
    public IServiceLookup? Lookup { get; init; }

    /// <summary>The other seeds under <c>kv.cluster.wait-for-seeds</c>; otherwise empty.</summary>
    public IReadOnlyList<Address> Founders { get; init; } = [];

    /// <summary>Whether this process has been in a cluster.</summary>
    public bool WasMember => _lastMembers.Count > 0;

    /// <summary>True for a node without seeds or discovery, until its owner makes it join.</summary>
    public bool AwaitsJoin => Discovery is null && seeds.Count == 0 && !WasMember;

    /// <summary>Without seeds or discovery, every former member stands in for the first seed.</summary>
    public bool IsFirstSeed => seeds.Count > 0 ? seeds[0] == self : Discovery is null && WasMember;

    /// <summary>The DNS answer, or else the seeds and the last members. Any cluster there is this node's.</summary>
    public IReadOnlyList<Address> Listed => Lookup?.Addresses ?? [.. seeds.Union(_lastMembers)];

    /// <summary>Also earlier members, whose addresses may belong to another database by now.</summary>
    public IReadOnlyList<Address> All => [.. Listed.Union(_known)];

    public void Tick(Cluster cluster, long nowMs)
    {
        var members = cluster.State.Members;
        var intervalMs = members.IsEmpty ? LookupIntervalMs : SplitWatch.ProbeIntervalMs;
        if (_refreshedMs is null || nowMs - _refreshedMs >= intervalMs)
        {
            (_refreshedMs, _seenMembers) = (nowMs, null);
            Lookup?.Refresh();
        }
        // A membership that ends reports all members as removed.
        if (!ReferenceEquals(members, _seenMembers)
            && members.Any(m => m.Address == self && m.Status is MemberStatus.Joining or MemberStatus.Up))
            Remember([.. members.Select(static m => m.Address)]);
        _seenMembers = members;
    }

    /// <summary>The listed addresses, for the log.</summary>
    public string Describe()
    {
        var places = string.Join(", ", Listed.Select(static a => $"{a.Host}:{a.Port}"));
        return Discovery is null ? $"its seeds and last members are [{places}]"
            : Lookup?.Failure is { } failure ? $"'{Discovery.Name}' can't be resolved: {failure}"
            : $"'{Discovery.Name}' resolves to [{places}]";
    }

    private void Remember(Address[] members)
    {
        _lastMembers = members;
        var others = members.Union(IsEveryoneAmong(members) ? [] : _known).Except([self, .. file?.Seeds ?? seeds]);
        Address[] known = [.. others.Take(KnownMembers.MaxAddresses)];
        if (!known.ToHashSet().SetEquals(_known))
            file?.Write(known);
        _known = known;
    }

    // Counted, because the store hears of a removal later than the cluster's view shows it.
    private bool IsEveryoneAmong(Address[] members)
    {
        var groups = replica.Groups.Nodes.ToLookup(static n => n.Group, StringComparer.Ordinal);
        return replica.Ready
            && groups.Sum(static g => g.Count()) == members.Length
            && replica.Status.Replicas.Count <= groups[replica.Groups.Name].Count()
            && groups.All(static g => g.All(static n => n.Missing.Length == 0))
            && replica.Groups.Map.Groups.All(g => g.Owned.IsEmpty || groups.Contains(g.Name));
    }
}

using KvStore.Node.Healing;

namespace KvStore.Node.Forming;

/// <summary>
/// Chooses the member that a node in no cluster asks to admit it. Members take turns, since one may answer probes and
/// admit nobody. Pure.
/// </summary>
internal sealed class JoinTargets
{
    /// <summary>A request to another member cancels the one in flight, so each gets this long.</summary>
    public const long TryMs = 2000;

    /// <summary>How long an answer counts: three rounds of probes, so that one may be lost.</summary>
    public const long FreshMs = 3 * SplitWatch.UrgentProbeIntervalMs;

    private readonly Dictionary<Address, Target> _members = [];
    private Address? _chosen;

    /// <summary>The members that have answered lately.</summary>
    public IEnumerable<Address> All => _members.Keys;

    /// <summary>The best of their clusters.</summary>
    public NearbyCluster Best => _members.Count == 0 ? NearbyCluster.None : _members.Values.Max(static m => m.Kind);

    public void OnCluster(Address member, ClusterPicture picture, long nowMs, bool isStranger = false)
    {
        var hasMajority = picture.HasMajority == true;
        var kind = isStranger ? NearbyCluster.Stranger : hasMajority ? NearbyCluster.Majority : NearbyCluster.Minority;
        if (_members.TryGetValue(member, out var known) || _members.Count < DiscoverySettings.MaxNodes)
            _members[member] = new(picture, kind, nowMs, known.AskedMs);
    }

    public void Remove(Address member) => _members.Remove(member);

    /// <summary>The member to ask now; null if none answers.</summary>
    public Address? Choose(long nowMs)
    {
        foreach (var (address, member) in _members)
        {
            if (nowMs - member.HeardMs > FreshMs)
                _members.Remove(address);
        }
        if (_chosen is not null && _members.TryGetValue(_chosen, out var asked) && asked.AskedMs is { } askedMs
            && ((nowMs - askedMs < TryMs && !Lags(asked)) || _members.Count == 1))
            return _chosen;
        _chosen = _members.OrderBy(static m => m.Value.AskedMs)
            .ThenBy(static m => m.Value.Picture.HasMajority == false)
            .ThenByDescending(static m => m.Value.Picture.Replicas.Count)
            .Select(static m => m.Key).FirstOrDefault();
        if (_chosen is not null)
            _members[_chosen] = _members[_chosen] with { AskedMs = nowMs };
        return _chosen;
    }

    // It has missed a round of probes that another member has answered.
    private bool Lags(Target member) =>
        _members.Values.Any(other => other.HeardMs - member.HeardMs > SplitWatch.UrgentProbeIntervalMs / 2);

    private readonly record struct Target(ClusterPicture Picture, NearbyCluster Kind, long HeardMs, long? AskedMs);
}

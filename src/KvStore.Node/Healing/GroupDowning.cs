using KvStore.Core.Replication.Messages;
using KvStore.Node.Replication;

namespace KvStore.Node.Healing;

/// <summary>
/// Keeps a group working through a network split where the user has chosen a strategy of Akka's resolver over the
/// engine's downing rule. The resolver counts nodes, so a side with the majority of a group that owns slots downs the
/// unreachable members first. Both sides may do so: <see cref="SplitHealing"/> merges them. Used on the store's turn.
/// </summary>
/// <param name="stableAfterMs">The resolver's <c>stable-after</c>.</param>
/// <param name="longestUnstableMs">See <see cref="LongestUnstableMs"/>.</param>
/// <param name="log">The node's.</param>
internal sealed class GroupDowning(long stableAfterMs, long longestUnstableMs, ILoggingAdapter log)
{
    private const string Resolver = "akka.cluster.split-brain-resolver";

    private HashSet<UniqueAddress> _unreachable = [];
    private long _beganMs;
    private long _changedMs;

    /// <summary>Returns null unless the split brain resolver is the downing provider.</summary>
    public static GroupDowning? Create(Config config, ILoggingAdapter log) =>
        config.GetString("akka.cluster.downing-provider-class", "")!
            .Contains("SplitBrainResolverProvider", StringComparison.Ordinal)
            ? new(Milliseconds(config, "stable-after"), LongestUnstableMs(config), log)
            : null;

    /// <summary>
    /// How long reachability may keep changing before this side acts. It is at least a seventh below the time after
    /// which the resolver downs all nodes: <c>stable-after</c> plus <c>down-all-when-unstable</c>.
    /// </summary>
    public static long LongestUnstableMs(Config config)
    {
        var stableMs = Milliseconds(config, "stable-after");
        var usualMs = stableMs * 3 / 2;
        // With "on", the resolver adds at least three quarters of stable-after.
        var isSwitch = char.IsAsciiLetter(config.GetString($"{Resolver}.down-all-when-unstable", "on")![0]);
        return !isSwitch && Milliseconds(config, "down-all-when-unstable") is > 0 and var unstableMs
            ? Math.Min(usualMs, (stableMs + unstableMs) * 6 / 7)
            : usualMs;
    }

    /// <summary>A group that this side must keep running; null if the resolver may decide.</summary>
    public static string? GroupToKeep(SlotMap map, IEnumerable<(string Group, bool IsReachable)> members)
    {
        var groups = members.ToLookup(static m => m.Group, static m => m.IsReachable, StringComparer.Ordinal);
        return groups.Count < 2
            ? null
            : groups.FirstOrDefault(g =>
                !map[g.Key].Owned.IsEmpty && new Voters(g.Count()).IsMajority(g.Count(static r => r)))?.Key;
    }

    public void Tick(Cluster cluster, SlotMap map, long nowMs)
    {
        var state = cluster.State;
        if (!IsDue(state, nowMs) || cluster.IsTerminated || cluster.SelfMember.Status != MemberStatus.Up)
            return;
        var members = state.Members.Where(static m => m.Status is MemberStatus.Up or MemberStatus.Leaving)
            .Select(m => (GroupRoles.GroupOf(m.Roles), !_unreachable.Contains(m.UniqueAddress)));
        if (GroupToKeep(map, members) is not { } group)
            return;
        log.Warning(
            "downing {0} unreachable members, because most nodes of group {1} are on this side",
            _unreachable.Count,
            group);
        foreach (var member in _unreachable)
            cluster.Down(member.Address);
        _unreachable = [];
    }

    private static long Milliseconds(Config config, string key) =>
        (long)config.GetTimeSpan($"{Resolver}.{key}").TotalMilliseconds;

    // The resolver acts when nothing has changed for stable-after, and downs all nodes if changes go on.
    private bool IsDue(ClusterEvent.CurrentClusterState state, long nowMs)
    {
        HashSet<UniqueAddress> unreachable =
        [
            .. state.Members.Where(state.Unreachable.Contains)
                .Where(static m => m.Status is not (MemberStatus.Down or MemberStatus.Exiting))
                .Select(static m => m.UniqueAddress),
        ];
        if (_unreachable.Count == 0)
            _beganMs = nowMs;
        if (!unreachable.SetEquals(_unreachable))
            (_unreachable, _changedMs) = (unreachable, nowMs);
        return unreachable.Count > 0
            && (nowMs - _changedMs >= stableAfterMs * 3 / 4 || nowMs - _beganMs >= longestUnstableMs);
    }
}

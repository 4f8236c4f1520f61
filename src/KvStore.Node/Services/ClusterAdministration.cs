using KvStore.Node.Healing;
using KvStore.Serving.Views;

namespace KvStore.Node.Services;

/// <summary>
/// Answers KVCLUSTER from the engine's view of the cluster, and hands its requests to the engine, which carries them
/// out in its own time. It knows every member, also one that is still joining, of which the store knows nothing yet.
/// Used on the store's turn.
/// </summary>
/// <param name="current">Returns the cluster of the current membership.</param>
/// <param name="events">What has happened to members.</param>
/// <param name="healing">Knows of other clusters.</param>
/// <param name="report">Knows which members vote and answer.</param>
/// <param name="nameOf">The name of a member's node; empty where it is not known.</param>
internal sealed class ClusterAdministration(
    Func<Cluster> current, ClusterEventLog events, SplitHealing healing, MemberReport report,
    Func<Member, string> nameOf)
    : IClusterAdministration
{
    public ClusterMember Self => View(current().SelfMember, current().State);

    public string Leader => current().State.Leader?.ToString() ?? "";

    public IReadOnlyList<ClusterMember> Members
    {
        get
        {
            var state = current().State;
            return [
                .. state.Members.Select(member => View(member, state))
                    .OrderBy(static m => m.Address, StringComparer.Ordinal),
            ];
        }
    }

    public bool AwaitsJoin { get; init; }

    public long LastEvent => events.Last;

    /// <summary>A status as people write it.</summary>
    public static string Name(MemberStatus status) => status.ToString().ToLowerInvariant();

    /// <summary>The addresses of <c>akka.cluster.seed-nodes</c>.</summary>
    public static IReadOnlyList<Address> Seeds(ActorSystem system)
    {
        var seeds = new List<Address>();
        foreach (var text in system.Settings.Config.GetStringList("akka.cluster.seed-nodes"))
        {
            if (Address.TryParse(text, out Address? address))
                seeds.Add(address);
        }
        return seeds;
    }

    public IReadOnlyList<ClusterChange> EventsSince(long since) => events.Since(since);

    public string? Leave(string node) => With(node, current().Leave);

    public string? Down(string node) => With(node, current().Down);

    public AdministrationAnswer DownUnreachable(bool isForced) =>
        current().IsTerminated || current().SelfMember.Status is MemberStatus.Removed or MemberStatus.Down
            ? AdministrationAnswer.Refused("this node is not a member of a cluster; ask another node")
            : ManualDowning.Run(report.Contacts(current(), nameOf), isForced, current().Down);

    public string? Join(string address)
    {
        if (current().IsTerminated)
            return "this node's membership has just ended; unless it was told to leave, try again in a moment";
        if (current().SelfMember.Status != MemberStatus.Removed)
            return $"this node is already a member ({Name(current().SelfMember.Status)}); to make a node wait for JOIN, start it without seeds and with kv.cluster.start-alone = false";
        var self = current().SelfAddress;
        var whole = address.Contains("://", StringComparison.Ordinal)
            ? address
            : $"{self.Protocol}://{self.System}@{address}";
        if (!Address.TryParse(whole, out Address? target)
            || target.Port is not (> 0 and <= 65535)
            || target.Host is null
            || Uri.CheckHostName(target.Host.Trim('[', ']')) == UriHostNameType.Unknown)
            return $"'{address}' is not a valid address; expected a form such as 127.0.0.1:4053 or {self.Protocol}://{self.System}@127.0.0.1:4053";
        if (target.Protocol != self.Protocol || target.System != self.System)
            return $"'{address}' belongs to a different actor system; this node is {self}";
        current().Join(target);
        return null;
    }

    public AdministrationAnswer Heal() => healing.Heal();

    /// <summary>What INFO says of other clusters.</summary>
    public void AppendInfo(InfoText info) => healing.AppendInfo(info);

    private ClusterMember View(Member member, ClusterEvent.CurrentClusterState state) => new(
        nameOf(member),
        member.Address.ToString(),
        [.. member.Roles.Order(StringComparer.Ordinal)],
        Name(member.Status),
        !state.Unreachable.Contains(member),
        member.AppVersion.Version);

    private string? With(string node, Action<Address> request)
    {
        var members = current().State.Members;
        var found = members.Where(member => HasAddress(member, node)).ToList();
        if (found.Count == 0)
            found = [.. members.Where(member => node.Length > 0 && nameOf(member) == node)];
        switch (found.Count)
        {
            case 0:
                return $"'{node}' is not a member of the cluster; KVCLUSTER SHOW lists them";
            case 1:
                request(found[0].Address);
                return null;
            default:
                return $"{found.Count} members are called '{node}': give an address, as KVCLUSTER SHOW lists it";
        }
    }

    // As a member is listed, or the part of it that people know: host:port. Host names have no case.
    private static bool HasAddress(Member member, string address) =>
        string.Equals(member.Address.ToString(), address, StringComparison.OrdinalIgnoreCase)
        || string.Equals($"{member.Address.Host}:{member.Address.Port}", address, StringComparison.OrdinalIgnoreCase);
}

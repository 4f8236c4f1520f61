using System.Globalization;
using KvStore.Core.Replication.Messages;
using KvStore.Crossing.Tests.Plans;

namespace KvStore.Crossing.Tests.Sites;

/// <summary>The cluster of a plan as its operator sees it. Nodes are dealt to the groups in turn.</summary>
internal sealed class Deployment(Plan plan, ISite site)
{
    private readonly SortedSet<int> _running = [];

    public ISite Site => site;

    /// <summary>Those with which nodes start.</summary>
    public SettingMix Settings { get; set; } = plan.Settings;

    /// <summary>Makes the voters forget a silent node soon, from each node's next start on.</summary>
    public bool ForgetsSoon { get; init; }

    public IReadOnlyCollection<int> Running => _running;

    /// <summary>A running node without room for the data. Clients avoid it, and nobody waits for it.</summary>
    public int? Aside { get; set; }

    public int Starts { get; private set; }

    public void StartAll()
    {
        for (var node = 0; node < plan.Nodes; node++)
            Start(node);
        Settle();
    }

    /// <summary>Starts a node, perhaps with settings that the plan does not have.</summary>
    public void Start(int node, params KeyValuePair<string, string>[] more)
    {
        var settings = new Dictionary<string, string>(Settings.Of(node).Concat(more), StringComparer.Ordinal)
        {
            ["kv.node.name"] = $"n{node + 1}",
            ["kv.group"] = $"g{(node % plan.Groups) + 1}",
            ["kv.consistency.voters"] = $"{plan.GroupSize}",
            ["kv.consistency.timeout"] = "120s",
            ["kv.scripts.time-limit"] = "120s",
            [SettingTable.ForgetAfter] = ForgetsSoon ? "30s" : "auto",
        };
        site.Start(node, settings);
        _running.Add(node);
        Starts++;
    }

    public void Kill(int node)
    {
        site.Kill(node);
        _running.Remove(node);
    }

    /// <summary>Cuts a node off from its peers and its clients. It does not count as running meanwhile.</summary>
    public void CutOff(int node)
    {
        site.SetCutOff(node, isCutOff: true);
        _running.Remove(node);
    }

    public void Reconnect(int node)
    {
        site.SetCutOff(node, isCutOff: false);
        _running.Add(node);
        Starts++;
    }

    /// <summary>That node if it runs and is not aside, and otherwise another.</summary>
    public int RunningOr(int node) =>
        _running.Contains(node) && node != Aside ? node : _running.First(other => other != Aside);

    public long ForgottenByPeerOf(int node) => Figure(PeerOf(node), "replicas_forgotten_by_vote");

    /// <summary>Another node of the same group.</summary>
    public int PeerOf(int node) => (node + plan.Groups) % plan.Nodes;

    public RespValue Call(int node, params string[] command)
    {
        using var client = site.Connect(node);
        return client.Call(command);
    }

    public Dictionary<string, string> Info(int node)
    {
        using var client = site.Connect(node);
        return client.Info();
    }

    public long Figure(int node, string field) => long.Parse(Info(node)[field], CultureInfo.InvariantCulture);

    /// <summary>Waits until the running nodes serve, and each group has one leader and the same data.</summary>
    public void Settle() => site.Await(() => _running
        .GroupBy(node => node % plan.Groups)
        .Select(group => Unsettled([.. group]))
        .FirstOrDefault(static missing => missing is not null));

    private static bool IsLiveVoter(RespValue replica)
    {
        var fields = replica.Items!.Chunk(2).Select(static pair => (pair[0].Text, pair[1].Text)).ToList();
        return fields.Contains(("state", "live")) && fields.Contains(("votes", "1"));
    }

    // A node that has lost its data serves before it has taken over its vote.
    private bool KnowsAllVoters(int node) =>
        Call(node, "KVDATA", "REPLICAS").Items?.Count(IsLiveVoter) == plan.GroupSize
        && Call(node, "KVDATA", "VOTERS", "PENDING").Text is null;

    private string? Unsettled(int[] group)
    {
        var infos = Array.ConvertAll(group, Info);
        var leader = Array.Find(infos, static info => info["is_leader"] == "1")?["node_name"];
        // A node whose disk has shrunk may still have room, and lead.
        infos = [.. infos.Where((_, at) => group[at] != Aside)];
        group = [.. group.Where(node => node != Aside)];
        (string Field, string Value)[] expected =
        [
            ("loading", "0"), ("kvstore_members_reachable", $"{_running.Count}"), ("leader", leader ?? "any node"),
            ("protocol_active", $"{ProtocolVersion.Newest}"), ("writes_refused_because", ""),
        ];
        foreach (var info in infos)
        {
            foreach (var (field, value) in expected.Where(pair => info[pair.Field] != pair.Value))
                return $"{info["node_name"]} has {field}:{info[field]}, and not {value}";
        }
        var isWhole = _running.Count == plan.Nodes && Aside is null;
        if (isWhole && !Array.TrueForAll(group, KnowsAllVoters))
            return "not all nodes vote";
        var digests = Array.ConvertAll(group, node => Call(node, "DEBUG", "DIGEST"));
        return digests.Distinct().Count() > 1 ? "the replicas differ" : null;
    }
}

using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Sharding;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Commands.Tests.Routing;

/// <summary>
/// Stores in several groups, in virtual time. The nodes are named <c>g1-1</c>, <c>g1-2</c>, <c>g2-1</c> and so on, and
/// the first of each group leads it. Messages move only while the test waits for something.
/// </summary>
internal sealed class TestGroups : IDisposable
{
    private readonly Dictionary<Replica, TestHost> _hosts = [];

    /// <summary>Starts the groups, and waits until they serve.</summary>
    /// <param name="groups">The number of groups.</param>
    /// <param name="replicas">The number of nodes in each.</param>
    /// <param name="isBalanced">False to leave all slots with the first group.</param>
    /// <param name="scripts">Creates the scripts of a node.</param>
    /// <param name="settings">The settings of the replicas.</param>
    /// <param name="databases">The setting kv.databases of each node, by its name.</param>
    public TestGroups(
        int groups = 2,
        int replicas = 2,
        bool isBalanced = true,
        Func<IScripts>? scripts = null,
        ReplicaSettings? settings = null,
        Func<string, int>? databases = null)
    {
        Cluster = new(groups, replicas, settings);
        if (isBalanced)
            Cluster.Rebalance();
        foreach (var replica in Net.Replicas)
        {
            var count = databases?.Invoke(replica.Groups.Self.Name) ?? 16;
            var store = new TestStore(scripts: scripts?.Invoke(), replica: replica, databases: count);
            _hosts.Add(replica, new(store, Net));
        }
    }

    public GroupCluster Cluster { get; }

    public ReplicaCluster Net => Cluster.Net;

    /// <summary>The messages that stay in flight while this returns true.</summary>
    public Func<Replica, PeerMessage, bool> Delays { get; set; } = static (_, _) => false;

    /// <summary>A node whose links get no ticks.</summary>
    public TestHost? Paused { get; set; }

    public IEnumerable<TestHost> Hosts => Net.Replicas.Select(replica => _hosts[replica]);

    public TestHost this[string name] => _hosts[Cluster[name]];

    /// <summary>Starts a cluster that has only the default group, and so sends no heartbeats.</summary>
    public static TestGroups OfDefaultGroup(params string[] names) => OfDefaultGroup(settings: null, names);

    public static TestGroups OfDefaultGroup(ReplicaSettings? settings, params string[] names) =>
        OfDefaultGroup(names, settings, scripts: null);

    public static TestGroups OfDefaultGroup(
        string[] names, ReplicaSettings? settings, Func<IScripts>? scripts, MemoryBudget? memory = null)
    {
        var groups = new TestGroups(groups: 0, isBalanced: false, settings: settings);
        foreach (var name in names)
        {
            var replica = groups.Cluster.Start(name, SlotMap.DefaultGroup);
            groups.Net.Run(1_500);
            var store = new TestStore(scripts: scripts?.Invoke(), replica: replica, memory: memory);
            groups._hosts.Add(replica, new(store, groups.Net));
        }
        return groups;
    }

    /// <summary>Starts another node, without waiting for it.</summary>
    public Replica Start(string name, string group) => Add(Cluster.Start(name, group));

    /// <summary>Gives a replica that has just started its store.</summary>
    public Replica Add(Replica replica)
    {
        _hosts.Add(replica, new(new TestStore(replica: replica), Net));
        return replica;
    }

    /// <summary>Lets the values of some nodes leave memory, as far as their settings say.</summary>
    public void OpenColdFolders(params string[] nodes)
    {
        foreach (var host in nodes.Select(name => this[name]))
            host.Folder = new(host.Replica);
        Net.Logged = (replica, item) => _hosts.GetValueOrDefault(replica)?.Folder?.Log(item);
    }

    /// <summary>Opens a connection at the default levels.</summary>
    public TestClient Connect(string node) => new(this, this[node]);

    /// <summary>Keys in distinct slots that a group owns now.</summary>
    public string[] KeysOf(string group, int count) =>
    [
        .. Enumerable.Range(0, 10_000).Select(static n => $"k{n}")
            .Where(key => Cluster.Map.OwnerOf(SlotOf(key)).Name == group).DistinctBy(SlotOf).Take(count),
    ];

    public string KeyOf(string group) => KeysOf(group, 1)[0];

    /// <summary>Moves slots until the groups that are not drained have equal shares.</summary>
    public void Rebalance(params string[] drained)
    {
        var number = Cluster.Map.Plan.Number;
        Cluster.Plan(0, drained);
        RunUntil(() => Cluster.Map.Plan.Number > number && Cluster.IsAtRest);
    }

    public void Run(long ms)
    {
        var endMs = Net.NowMs + ms;
        RunUntil(() => Net.NowMs >= endMs);
    }

    /// <summary>Delivers one message at a time, and ticks when there is none, until a condition holds.</summary>
    public void RunUntil(Func<bool> condition)
    {
        var endMs = Net.NowMs + 120_000;
        for (var steps = 0; !condition(); steps++)
        {
            (Net.NowMs < endMs && steps < 2_000_000).ShouldBeTrue("the condition never holds");
            if (!TryDeliver())
                Tick();
        }
    }

    public void Tick()
    {
        Net.Tick();
        foreach (var host in Hosts.Where(host => host != Paused))
            host.Turn(host.Tick);
    }

    public void Dispose() => Cluster.Dispose();

    private static int SlotOf(string key) => Slot.OfKey(Encoding.ASCII.GetBytes(key));

    private bool TryDeliver()
    {
        for (var at = 0; at < Net.UnderWay.Count; at++)
        {
            var (_, to, message) = Net.UnderWay[at];
            var host = Hosts.FirstOrDefault(h => h.Replica.Incarnation == to);
            if (host is not null && Delays(host.Replica, message))
                continue;
            Net.UnderWay.RemoveAt(at);
            host?.Turn(() => host.Receive(message));
            return true;
        }
        return false;
    }
}

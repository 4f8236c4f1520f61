using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;

namespace KvStore.Commands.Tests.Shards;

/// <summary>Stores in groups, for the operator's commands. A node's name begins with its group: <c>g2-1</c>.</summary>
internal sealed class ShardCluster : IDisposable
{
    private readonly Dictionary<string, TestStore> _stores = [];

    public ShardCluster(params string[] names)
    {
        Net = new(0, new ReplicaSettings { Durable = true })
        {
            NowMs = TestStore.StartMs,
            Told = told => Settings(told with { Group = told.Group with { Name = told.Name.Split('-')[0] } }),
        };
        Start(names);
    }

    public ReplicaCluster Net { get; }

    /// <summary>Changes the settings of the nodes that start from now on.</summary>
    public Func<ReplicaSettings, ReplicaSettings> Settings { get; set; } = static settings => settings;

    public TestStore this[string name] => _stores[name];

    public void Start(params string[] names)
    {
        foreach (var name in names)
        {
            _stores[name] = new TestStore(replica: Net.Start(name));
            Net.Run(2_000);
        }
    }

    /// <summary>Writes the keys k0, k1, … into the groups that serve them.</summary>
    public void Fill(int keys, long expiresAtMs = 0)
    {
        foreach (var key in Enumerable.Range(0, keys).Select(static n => $"k{n}"))
            Net.Turn(Serving(key), replica => ReplicaCluster.Set(replica, key, "value", expiresAtMs));
        Net.Run(600);
    }

    /// <summary>Sends a line of text, and lets the cluster run until it is answered.</summary>
    public string Ask(string node, string line) => Send(node, line + "\n").TrimEnd('\n');

    public string Send(string node, string input)
    {
        var (store, output) = (this[node], new StringBuilder());
        Net.Turn(store.Replica, _ => output.Append(store.Send(input)));
        while (store.IsSuspended)
        {
            RunUntil(() => store.Session.Continuation!.IsOver);
            Net.Turn(store.Replica, _ => output.Append(store.Resume()));
        }
        return output.ToString();
    }

    /// <summary>Starts a rebalance, and waits until all nodes have seen its end and each other's heartbeats.</summary>
    public void Rebalance(string node, string options = "")
    {
        Ask(node, $"KVSHARDS START {options}").ShouldBe("OK");
        RunUntil(() => Net.Replicas.All(static r => !r.Groups.Map.IsRebalancing));
        Net.Run(1_000);
    }

    public void RunUntil(Func<bool> condition)
    {
        for (var end = Net.NowMs + 60_000; !condition(); Net.NowMs.ShouldBeLessThan(end))
        {
            if (Net.UnderWay.Count > 0)
                Net.Deliver(0);
            else
                Net.Tick();
        }
    }

    public void Dispose() => Net.Dispose();

    private Replica Serving(string key) =>
        Net.Replicas.First(r => r.Groups.Served.Unpinned.ContainsSlot(Slot.Of(Encoding.UTF8.GetBytes(key))));
}

using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Cli.Tests;

/// <summary>
/// <see cref="FakeNode"/>s whose replicas form groups. A node's name begins with its group: <c>g2-1</c>. Time passes
/// only while a command waits, or when the test says so.
/// </summary>
internal sealed class FakeCluster : IDisposable
{
    private readonly Dictionary<string, FakeNode> _nodes = [];

    public FakeCluster(params string[] names)
        : this(new GroupSettings(), names)
    {
    }

    public FakeCluster(GroupSettings group, params string[] names)
    {
        Net = new(0, new ReplicaSettings { Durable = true, Group = group }) { NowMs = FakeNode.StartMs };
        foreach (var name in names)
            Start(name);
    }

    public ReplicaCluster Net { get; }

    public Lock Turn { get; } = new();

    public FakeNode this[string name] => _nodes[name];

    public void Start(string name, long memoryLimitBytes = 0, RequestLimits? limits = null)
    {
        Net.Told = told => told with
        {
            Group = told.Group with { Name = name.Split('-')[0] },
            MemoryLimitBytes = memoryLimitBytes,
        };
        var node = _nodes[name] = new FakeNode(name, Net.Start(name), this, limits);
        node.Replica.Administration.Gateway = node.Gateway;
        Pass(2_000);
    }

    public void Kill(string name)
    {
        this[name].Dispose();
        Net.Kill(this[name].Replica);
        Pass(3_000);
    }

    /// <summary>Writes the keys k0, k1, … into the groups that serve them.</summary>
    public void Fill(int keys, string value = "value")
    {
        foreach (var key in Enumerable.Range(0, keys).Select(static n => $"k{n}"))
            Set(key, value);
        Pass(600);
    }

    public void Set(string key, string value) => Net.Turn(
        Net.Replicas.First(r => r.Groups.Served.Unpinned.ContainsSlot(Slot.Of(Encoding.UTF8.GetBytes(key)))),
        replica => ReplicaCluster.Set(replica, key, value));

    /// <summary>The reply to <c>KVDATA MARK</c>.</summary>
    public byte[] Marks() => Encoding.ASCII.GetBytes($"*{Net.Replicas.Count}\r\n" + string.Concat(Net.Replicas.Select(
        static r => $"*3\r\n+{r.Groups.Name}={r.Data.MarkClock}\r\n:1000000\r\n:1000\r\n")));

    public void Pass(long ms)
    {
        lock (Turn)
            Net.Run(ms);
        Net.NowMs.ShouldBeLessThan(FakeNode.StartMs + 120_000, "kv waits for something that does not happen");
    }

    /// <summary>Runs a batch as a turn of its replica, again and again while it is suspended.</summary>
    public BatchStatus Run(Replica replica, ClientSession session, Func<BatchStatus> batch)
    {
        var status = BatchStatus.Suspended;
        for (Net.Turn(replica, _ => status = batch()); status == BatchStatus.Suspended;)
        {
            Pass(100);
            if (session.Continuation!.IsOver)
                Net.Turn(replica, _ => status = batch());
        }
        return status;
    }

    public void Dispose()
    {
        foreach (var node in _nodes.Values)
            node.Dispose();
        Net.Dispose();
    }
}

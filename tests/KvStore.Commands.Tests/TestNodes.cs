using System.Text;
using KvStore.Core.Replication.Context;
using KvStore.Core.TestKit;
using KvStore.Protocol.Resp;
using KvStore.Serving.Views;

namespace KvStore.Commands.Tests;

/// <summary>
/// Three stores with one connection each, at the default levels. Messages move only while a command waits, so a
/// command that does not wait for the leader sees stale data.
/// </summary>
internal sealed class TestNodes : IDisposable
{
    private readonly List<TestHost> _nodes = [];
    private long _tickedMs;

    public TestNodes(ReplicaSettings? settings = null, Func<IScripts>? scripts = null, RequestLimits? limits = null)
    {
        Cluster = new ReplicaCluster(0, settings) { NowMs = TestStore.StartMs };
        for (var i = 0; i < 3; i++)
        {
            var store = new TestStore(limits, scripts: scripts?.Invoke(), replica: Cluster.Start());
            Cluster.Run(2_000);
            store.Resp("CONSISTENCY", "CONDITIONAL", "leader");
            _nodes.Add(new TestHost(store, Cluster) { Removes = false });
        }

        Cluster.Receives = (replica, message) => _nodes.Find(node => node.Replica == replica)!.Receive(message);
    }

    public ReplicaCluster Cluster { get; }

    public TestStore Leader => _nodes[0].Store;

    public TestStore Follower => _nodes[1].Store;

    public TestStore Other => _nodes[2].Store;

    public TestHost HostOf(TestStore store) => _nodes.Find(node => node.Store == store)!;

    /// <summary>Sends lines of text as one pipeline, and returns the replies with blanks between the lines.</summary>
    public string Lines(TestStore node, params string[] commands) =>
        Send(node, string.Join('\n', commands) + "\n").TrimEnd('\n').Replace('\n', ' ');

    /// <summary>Sends bytes, and lets the cluster run until they are answered.</summary>
    public string Send(TestStore node, string input)
    {
        var output = new StringBuilder();
        HostOf(node).Turn(() => output.Append(node.Send(input)));
        for (var ticks = 0; node.IsSuspended; ticks++)
        {
            ticks.ShouldBeLessThan(1_000, "the command is never answered");
            Exchange();
            if (node.Session.Continuation is { IsOver: false })
                Cluster.Tick();
            else
                HostOf(node).Turn(() => output.Append(node.Resume()));
        }
        return output.ToString();
    }

    public void Dispose() => Cluster.Dispose();

    /// <summary>Delivers messages and runs forwarded and blocked commands until nothing moves.</summary>
    public void Exchange()
    {
        do
        {
            var hasTicked = _tickedMs != Cluster.NowMs;
            _tickedMs = Cluster.NowMs;
            Cluster.DeliverAll();
            foreach (var node in _nodes.Where(node => Cluster.Replicas.Contains(node.Replica)))
                node.Turn(hasTicked ? node.Tick : node.Store.Parts.Blocked.Tick);
        }
        while (Cluster.UnderWay.Count > 0);
    }
}

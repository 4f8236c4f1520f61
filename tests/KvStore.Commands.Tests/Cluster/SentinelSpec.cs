using KvStore.Commands.Tests.Consensus;
using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Context;
using KvStore.Serving.Messaging;

namespace KvStore.Commands.Tests.Cluster;

/// <summary>Three voters that are also sentinels.</summary>
public abstract class SentinelSpec : RoundSpec
{
    protected const string Address = "SENTINEL get-master-addr-by-name shop";

    private readonly Dictionary<TestHost, SentinelEvents> _events = [];

    protected SentinelSpec(ReplicaSettings? settings = null)
        : base(settings)
    {
        foreach (var (i, host) in Nodes.Hosts.Index())
        {
            var view = host.Store.Parts.Sentinel;
            (view.IsEnabled, view.MasterName) = (true, "shop");
            host.Replica.Administration.Gateway = $"n{i + 1}:6100";
            _events[host] = new(view, host.Store.Channels.Subscriptions);
        }
        Pass(1_000);
    }

    private protected TestClient Sentinel(string node)
    {
        var client = Nodes.Connect(node);
        client.Session.SentinelOffset = 20_000;
        return client;
    }

    private protected TestClient Listen(string node, string subscription)
    {
        var client = Sentinel(node);
        client.Resp(subscription).ShouldEndWith(":1");
        return client;
    }

    // Looks for events after every message, so that a passing state would be announced.
    private protected void Pass(long ms)
    {
        var endMs = Nodes.Net.NowMs + ms;
        Nodes.RunUntil(() =>
        {
            foreach (var host in Nodes.Hosts)
                _events[host].Tick();
            return Nodes.Net.NowMs >= endMs;
        });
    }
}

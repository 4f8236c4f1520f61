using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Messages;

namespace KvStore.Search.Tests.Queries;

/// <summary>Nodes with search, in virtual time. Their jobs run in a seeded order.</summary>
internal sealed class SearchCluster(TestGroups groups, int seed = 1) : IDisposable
{
    /// <summary>A command that exceeds a limit, and so undoes its transaction.</summary>
    public static string Excess(string key) => $"HSCAN {key} 0 MATCH {new string('x', 2_000)}";

    private readonly Dictionary<TestHost, ManualHost> _hosts = [];
    private readonly Random _random = new(seed);
    private long _tickedMs = groups.Net.NowMs;

    public TestGroups Groups => groups;

    /// <summary>The chance that search rests while a message is delivered or time passes.</summary>
    public double Laziness { get; set; }

    public IEnumerable<ManualHost> Hosts => groups.Hosts.Select(Of);

    public ManualHost this[string node] => Of(groups[node]);

    public TestClient Connect(string node, string? level = null)
    {
        Step();
        var client = groups.Connect(node);
        if (level is not null)
            client.Lines($"CONSISTENCY {level}").ShouldBe("OK");
        return client;
    }

    public string Ask(TestClient client, params string[] lines) => Await(client.Begin(lines));

    public string Await(TestClient client)
    {
        RunUntil(() => !client.IsWaiting);
        return string.Join(' ', client.AwaitLines().Split(' ', StringSplitOptions.RemoveEmptyEntries));
    }

    /// <summary>Lowers a node's memory limit to some bytes below its size, for one slice of evictions.</summary>
    public void Evict(string node, int bytes)
    {
        Run(200);
        var replica = groups[node].Replica;
        var limit = replica.Data.MemoryBytes + this[node].Service.Figures.Bytes - bytes;
        groups[node].Turn(() =>
        {
            replica.Administration.ChangeMemoryLimit(limit, EvictionPolicy.AllKeysLru);
            replica.Data.Writes.MakeRoom();
            replica.Administration.ChangeMemoryLimit(0, EvictionPolicy.NoEviction);
        });
        Run(100);
    }

    public void Run(long ms)
    {
        var endMs = groups.Net.NowMs + ms;
        RunUntil(() => groups.Net.NowMs >= endMs);
    }

    public void RunUntil(Func<bool> condition) => groups.RunUntil(() =>
    {
        if (!condition())
            Step();
        return condition();
    });

    /// <summary>Runs the jobs and turns that are due, without delivering a message.</summary>
    public void Step()
    {
        (var passedMs, _tickedMs) = (groups.Net.NowMs - _tickedMs, groups.Net.NowMs);
        foreach (var host in Hosts)
        {
            if (passedMs > 0)
                host.Tick(passedMs);
            for (var steps = 0; _random.NextDouble() >= Laziness && host.TryStep(_random); steps++)
                steps.ShouldBeLessThan(100_000, "search asks for turns without end");
        }
    }

    public void Dispose()
    {
        foreach (var host in _hosts.Values)
            host.Service.Dispose();
        groups.Dispose();
        _hosts.Keys.SelectMany(static host => host.Store.ServerInfo.Failures).ShouldBeEmpty();
    }

    private static string NameOf(TestHost node) => node.Replica.Administration.Settings.Name;

    // A restarted node keeps its saved graphs.
    private ManualHost Of(TestHost node) => _hosts.TryGetValue(node, out var host)
        ? host
        : _hosts[node] = new(node, _hosts.FirstOrDefault(old => NameOf(old.Key) == NameOf(node)).Value?.Saved);
}

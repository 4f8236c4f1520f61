using System.Diagnostics;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Loads;

/// <summary>A load whose clients are spread over all nodes of a cluster. The latencies are the worst node's.</summary>
internal sealed record SpreadLoad(RedisLoad Load) : ILoad
{
    public string Name => $"{Load.Name}, all nodes";

    public int Requests => Load.Requests;

    public ILoad WithRequests(int requests) => this with { Load = Load with { Requests = requests } };

    public async Task<LoadResult> RunAsync(Server server)
    {
        var nodes = server.Replicas.Prepend(server).ToList();
        var clock = Stopwatch.StartNew();
        var parts = await Task.WhenAll(nodes.Select((node, i) =>
            (Load with { Requests = Requests / nodes.Count, Clients = (Load.Clients + i) / nodes.Count })
                .RunAsync(node)));
        var requests = parts.Sum(static part => part.Requests);
        return new LoadResult(
            requests,
            requests / clock.Elapsed.TotalSeconds,
            parts.Max(static part => part.P50),
            parts.Max(static part => part.P99),
            parts.Max(static part => part.P999));
    }
}

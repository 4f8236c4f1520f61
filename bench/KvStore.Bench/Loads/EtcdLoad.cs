using System.Diagnostics;
using dotnet_etcd;
using Etcdserverpb;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Loads;

/// <summary>
/// Puts, or linearizable ranges of one key, over gRPC. Each connection has one request at a time.
/// </summary>
internal sealed record EtcdLoad(string Command) : ILoad
{
    private const int Keys = 100_000;

    public int Requests { get; init; } = 20_000;

    public int Clients { get; init; } = 50;

    public string Name => $"{Command.ToUpperInvariant()} P=1";

    /// <summary>The node that leads; null while there is none.</summary>
    public static async Task<Server?> FindLeaderAsync(IEnumerable<Server> nodes)
    {
        foreach (var node in nodes)
        {
            using var client = Connect(node.Port);
            try
            {
                var status = await client.StatusAsync(new StatusRequest(), deadline: DateTime.UtcNow.AddSeconds(1));
                if (status.Leader != 0 && status.Leader == status.Header.MemberId)
                    return node;
            }
            catch (Exception error) when (error is Grpc.Core.RpcException or OperationCanceledException)
            {
                // It does not serve yet. Its client reports a deadline that has passed as a cancellation.
            }
        }
        return null;
    }

    public ILoad WithRequests(int requests) => this with { Requests = requests };

    public async Task<LoadResult> RunAsync(Server server)
    {
        var clock = Stopwatch.StartNew();
        var latencies = await Task.WhenAll(Enumerable.Range(0, Clients).Select(i => CallAsync(server.Port, i, clock)));
        return LoadResult.Of([.. latencies.SelectMany(static l => l)], clock.Elapsed);
    }

    private async Task<List<double>> CallAsync(int port, int number, Stopwatch clock)
    {
        using var client = Connect(port);
        var random = new Random(number);
        var value = new string('0', 64);
        var latencies = new List<double>();
        for (var i = 0; i < Requests / Clients; i++)
        {
            var key = $"key:{random.Next(Keys):D12}";
            var began = clock.Elapsed;
            if (Command == "put")
                await client.PutAsync(key, value);
            else
                await client.GetAsync(key);
            latencies.Add((clock.Elapsed - began).TotalMilliseconds);
        }
        return latencies;
    }

    private static EtcdClient Connect(int port) =>
        new(
            $"http://127.0.0.1:{port}",
            configureChannelOptions: static o => o.Credentials = Grpc.Core.ChannelCredentials.Insecure);
}

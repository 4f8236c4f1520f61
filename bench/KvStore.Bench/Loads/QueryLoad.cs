using System.Diagnostics;
using System.Text;
using KvStore.Bench.Scaling;
using KvStore.Bench.Servers;
using KvStore.Client;

namespace KvStore.Bench.Loads;

/// <summary>Cycles through commands, which may be binary. Each client waits for its reply.</summary>
internal sealed record QueryLoad(string Name, KvValue[][] Commands, int Requests, int Clients = 1) : ILoad
{
    public static byte[] Encode(KvValue[] command)
    {
        using var request = new MemoryStream();
        request.Write(Encoding.ASCII.GetBytes($"*{command.Length}\r\n"));
        foreach (var word in command)
            request.Write([.. Encoding.ASCII.GetBytes($"${word.Length}\r\n"), .. word.ToArray(), .. "\r\n"u8]);
        return request.ToArray();
    }

    /// <summary>Runs a blocking client on a thread of its own, and returns the milliseconds of each request.</summary>
    public static Task<List<double>> SendAsync(Server server, IEnumerable<byte[]> requests) => Task.Factory.StartNew(
        () =>
        {
            using var connection = new Connection(server.Port);
            var latencies = new List<double>();
            foreach (var request in requests)
            {
                var sent = Stopwatch.GetTimestamp();
                if (connection.Call((request, 1)) is { } error)
                    throw new InvalidOperationException($"{server.Name} refused a request: {error}");
                latencies.Add(Stopwatch.GetElapsedTime(sent).TotalMilliseconds);
            }
            return latencies;
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default);

    public ILoad WithRequests(int requests) => this with { Requests = requests };

    public async Task<LoadResult> RunAsync(Server server)
    {
        var (requests, each) = (Array.ConvertAll(Commands, Encode), Requests / Clients);
        var clock = Stopwatch.StartNew();
        var latencies = await Task.WhenAll(Enumerable.Range(0, Clients).Select(client => SendAsync(
            server,
            Enumerable.Range(0, each).Select(i => requests[((i * Clients) + client) % requests.Length]))));
        return LoadResult.Of([.. latencies.SelectMany(static own => own)], clock.Elapsed);
    }
}

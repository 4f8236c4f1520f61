using System.Diagnostics;
using KvStore.Bench.Scaling;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Loads;

/// <summary>
/// Sends a <see cref="Recording"/> to an empty server, on one connection and in pipelines. A request is one of the
/// recording's jobs, and the latencies are those of the pipelines.
/// </summary>
internal sealed class ReplayLoad(string name, int jobs, IEnumerable<byte[]> requests) : ILoad
{
    private const int Pipeline = 16;

    private readonly List<(ReadOnlyMemory<byte> Bytes, int Count)> _pipelines =
    [
        .. requests.Chunk(Pipeline).Select(
            static some => ((ReadOnlyMemory<byte>)some.SelectMany(static bytes => bytes).ToArray(), some.Length)),
    ];

    public string Name => name;

    public int Requests => jobs;

    public static async Task<ReplayLoad> RecordAsync(Launcher launcher, JobLoad library, int jobs) =>
        new(library.Name, jobs, await Recording.MakeAsync(launcher, library with { Requests = jobs }));

    /// <summary>A recording has its own length.</summary>
    public ILoad WithRequests(int requests) => this;

    /// <summary>The recording names jobs by the ids that an empty server gives them.</summary>
    public Task PrepareAsync(Server server) => Resp.CallAsync(server.Port, "FLUSHALL");

    public Task<LoadResult> RunAsync(Server server)
    {
        using var connection = new Connection(server.Port);
        var (latencies, clock) = (new List<double>(_pipelines.Count), Stopwatch.StartNew());
        foreach (var pipeline in _pipelines)
        {
            var sent = clock.Elapsed;
            if (connection.Call(pipeline) is { } error)
                throw new InvalidOperationException($"{server.Name} refused a request of {name}: {error}");
            latencies.Add((clock.Elapsed - sent).TotalMilliseconds);
        }
        var seconds = clock.Elapsed.TotalSeconds;
        return Task.FromResult(
            LoadResult.Of(latencies, clock.Elapsed) with { Requests = jobs, PerSecond = jobs / seconds });
    }
}

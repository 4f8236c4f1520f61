using System.Diagnostics;
using System.Text;
using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>
/// Measures the waits of light clients beside one that overwrites a million keys at a steady rate. The nodes' periodic
/// work sets those.
/// </summary>
internal static class TailLatency
{
    private const int WritesPerMs = 20;

    private static readonly TimeSpan SampleTime = TimeSpan.FromSeconds(10);

    public static Part Part { get; } =
        new("tail", "The p99 of a light client's SET at the leader, beside 20,000 writes a second", RunAsync);

    private static async Task<List<Figure>> RunAsync(Bench bench)
    {
        var keys = bench.Scaled(1_000_000);
        // With the short time, a part of the keys expires all the time, as in a cache.
        (string Row, int Seconds)[] rows = [("keys expire in an hour", 3600), ("keys expire in 30 s", 30)];
        List<Figure> figures = [];
        foreach (var (row, seconds) in rows.Where(row => bench.Wants(row.Row)))
        {
            await using var running = new RunningServers();
            var servers = await running.StartAsync(bench.Launcher, bench.Admit(
            [
                Contender.Redis(Peer.Redis, Workload.LoggingRedis, 2, Throughput.EverySecond),
                Contender.KvStore(Workload.ThreeLogs, 3),
            ]));
            var random = new Random(1);
            using var pipe = new Pipe(bench.Launcher, Filler.Keys(keys)
                .Select(key => $"SET {key} {Filler.Value} EX {random.Next(seconds / 3, seconds) + 1}"));
            var samples = await bench.InTurnsAsync(servers, async server =>
            {
                var nodes = await Stalls.LeaderFirstAsync(server);
                await pipe.SendAsync(nodes[0]);
                await server.AwaitIdleAsync();
                var waits = await MeasureAsync(nodes, keys, seconds, SampleTime * Math.Min(1, bench.Scale));
                // Its walks must not slow the next server down.
                await Resp.CallAsync(nodes[0].Port, "FLUSHALL");
                return waits;
            });
            figures.AddRange(servers.Zip(samples, (server, own) => FigureOf(row, server.Name, own)));
        }
        return figures;
    }

    private static async Task<List<double>[]> MeasureAsync(List<Server> nodes, int keys, int seconds, TimeSpan time)
    {
        var (random, milliseconds) = (new Random(1), (int)time.TotalMilliseconds);
        // Encoded beforehand, or this process's collector would pause the light clients.
        var pipelines = Enumerable.Range(0, milliseconds).Select(_ => Pipeline(random, keys, seconds)).ToList();
        using var end = new CancellationTokenSource(time);
        var light = Task.WhenAll(
            LightClient.Start(nodes[0].Port, ["SET", "probe", "1"], end.Token),
            LightClient.Start(nodes[1].Port, ["GET", "absent"], end.Token));
        await Task.Factory.StartNew(
            () => Write(nodes[0].Port, pipelines, end.Token),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        return await light;
    }

    private static byte[] Pipeline(Random random, int keys, int seconds) => Encoding.ASCII.GetBytes(string.Concat(
        Enumerable.Range(0, WritesPerMs)
            .Select(_ => LineLoad.Resp("SET", Filler.Key(random.Next(keys)), Filler.Value, "EX", $"{seconds}"))));

    private static void Write(int port, List<byte[]> pipelines, CancellationToken end)
    {
        using var socket = LineLoad.Connect(port);
        var (clock, replies) = (Stopwatch.StartNew(), new byte[WritesPerMs * "+OK\r\n".Length]);
        for (var ms = 0; ms < pipelines.Count && !end.IsCancellationRequested; ms++)
        {
            socket.Send(pipelines[ms]);
            for (var length = 0; length < replies.Length;)
            {
                var read = socket.Receive(replies.AsSpan(length));
                length += read > 0 && !replies.Contains((byte)'-') ? read : throw new IOException("A write failed.");
            }
            if (clock.ElapsedMilliseconds <= ms)
                Thread.Sleep(1);
        }
    }

    private static Figure FigureOf(string row, string server, List<List<double>[]> samples)
    {
        List<double> Quantile(int client, double part) =>
            samples.ConvertAll(waits => waits[client].Order().ElementAt((int)(part * (waits[client].Count - 1))));
        return new(
            Part.Name,
            row,
            server,
            Figure.P99,
            Quantile(client: 0, 0.99),
            new Dictionary<string, IReadOnlyList<double>>(StringComparer.Ordinal)
            {
                ["p50 ms"] = Quantile(client: 0, 0.5),
                ["p99.9 ms"] = Quantile(client: 0, 0.999),
                ["p99 of GET at a follower"] = Quantile(client: 1, 0.99),
            });
    }
}

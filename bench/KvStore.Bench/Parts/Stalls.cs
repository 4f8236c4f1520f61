using System.Diagnostics;
using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;
using KvStore.Client;

namespace KvStore.Bench.Parts;

/// <summary>
/// Measures how long commands on a million members or keys keep other clients waiting. The command goes to the leader
/// of three nodes, and a light client at each node reads another key.
/// </summary>
internal static class Stalls
{
    // Expiry and freeing go on after the reply, so the other clients keep asking for this long.
    private const int AftermathMs = 1500;

    private const string Script = "EVAL return(redis.call('FLUSHDB')) 0";

    public static Part Part { get; } =
        new("stalls", "The longest wait of other clients at the leader, during commands on much data", RunAsync);

    /// <summary>The leader or primary, and then the other nodes.</summary>
    public static async Task<List<Server>> LeaderFirstAsync(Server server)
    {
        var nodes = server.Replicas.Prepend(server).ToList();
        var leader = server.IsRedisOrValkey ? server : await RoleLoad.AwaitLeaderAsync(nodes);
        return [leader, .. nodes.Where(node => node != leader)];
    }

    private static async Task<List<Figure>> RunAsync(Bench bench)
    {
        await using var running = new RunningServers();
        var servers = await running.StartAsync(bench.Launcher, bench.Admit(
            [.. Contender.RedisAndValkey(" and 2 replicas", 2), Contender.KvStore(Workload.ThreeLogs, 3)]));
        var aftermath = TimeSpan.FromMilliseconds(AftermathMs * bench.Scale);
        List<Figure> figures = [];
        foreach (var (row, data, commands) in Rows(bench.Scaled(1_000_000)).Where(row => bench.Wants(row.Name)))
        {
            using var pipe = new Pipe(bench.Launcher, data.Prepend("FLUSHALL"));
            var samples = await bench.InTurnsAsync(servers, async server =>
            {
                var nodes = await LeaderFirstAsync(server);
                await pipe.SendAsync(nodes[0]);
                await server.AwaitIdleAsync();
                return await MeasureAsync(nodes, commands, aftermath);
            });
            figures.AddRange(servers.Zip(samples, (server, own) => FigureOf(row, server.Name, own)));
        }
        return figures;
    }

    private static IEnumerable<Row> Rows(int size)
    {
        const string key = Collection.Key;
        foreach (var type in Collection.All)
        {
            var members = Enumerable.Range(0, size).Select(type.Add);
            yield return new($"{type.Name}: small commands", members, type.SmallCommands(size));
            if (type.Trim is { } trim)
                yield return new($"{type.Name}: removing all but 1,000", members, trim(size - 1000));
            yield return new($"{type.Name}: DEL", members, $"DEL {key}");
            yield return new($"{type.Name}: expiry", members, $"PEXPIRE {key} 1");
            yield return new($"{type.Name}: RENAME", members, $"RENAME {key} other");
        }
        var set = Enumerable.Range(0, size).Select(Collection.Set.Add);
        yield return new("set: SUNIONSTORE", set, $"SUNIONSTORE other {key}");

        var keys = Filler.Keys(size).Select(static name => $"SET {name} {Filler.Value}");
        IEnumerable<string> Beside(int others) =>
            keys.Append("SELECT 1").Concat(Filler.Keys(others).Select(static name => $"SET {name} 1"));
        yield return new("keys: KEYS and SCAN", keys, "KEYS none*", "SCAN 0 MATCH none* COUNT 100000000");
        yield return new("keys: DBSIZE, INFO and RANDOMKEY", keys, "DBSIZE", "INFO", "RANDOMKEY");
        yield return new("keys: FLUSHALL", keys, "FLUSHALL");
        yield return new("keys: FLUSHDB ASYNC", keys, "FLUSHDB ASYNC");
        yield return new("keys: FLUSHDB in a script", keys, Script);
        yield return new("keys: FLUSHDB in a script, beside 5,000 others", Beside(size / 200), Script);
        yield return new("keys: FLUSHDB ASYNC, beside 100,000 others", Beside(size / 10), "FLUSHDB ASYNC");
    }

    private static async Task<Sample> MeasureAsync(List<Server> nodes, string[] commands, TimeSpan aftermath)
    {
        var options = KvClientOptions.Parse($"127.0.0.1:{nodes[0].Port}");
        // A large FLUSHDB on a busy machine outlasts the default.
        options.ReplyTimeout = TimeSpan.FromMinutes(5);
        await using var client = new KvClient(options);
        await Collection.CallAsync(client, "PING");
        using var end = new CancellationTokenSource();
        var others = nodes.ConvertAll(node => LightClient.Start(node.Port, ["GET", "probe"], end.Token));
        var clock = Stopwatch.StartNew();
        foreach (var command in commands)
            await Collection.CallAsync(client, command);
        var replyMs = clock.Elapsed.TotalMilliseconds;
        end.CancelAfter(aftermath);
        var longest = Array.ConvertAll(await Task.WhenAll(others), static waits => waits.Max());
        return new(longest[0], longest[1..].Max(), replyMs);
    }

    private static Figure FigureOf(string row, string server, List<Sample> samples) => new(
        Part.Name,
        row,
        server,
        "ms",
        samples.ConvertAll(static sample => sample.LeaderMs),
        new Dictionary<string, IReadOnlyList<double>>(StringComparer.Ordinal)
        {
            ["ms at a follower"] = samples.ConvertAll(static sample => sample.FollowerMs),
            ["ms for the reply"] = samples.ConvertAll(static sample => sample.ReplyMs),
        });

    /// <summary>The commands that write the data, and those that are measured.</summary>
    private sealed record Row(string Name, IEnumerable<string> Data, params string[] Commands);

    private sealed record Sample(double LeaderMs, double FollowerMs, double ReplyMs);
}

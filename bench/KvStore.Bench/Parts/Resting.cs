using System.Diagnostics;
using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>Parts that measure servers while no client uses them.</summary>
internal static class Resting
{
    private static readonly TimeSpan AfterStart = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan IdleSample = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AfterChange = TimeSpan.FromMinutes(1);

    private static readonly string[] WithWeb = ["kv.web.enabled=on", "kv.web.port=0"];

    public static IEnumerable<Part> Parts { get; } =
    [
        new("idle", "An empty node with default settings and no clients", IdleAsync),
        new("reclaim", "Resident memory a minute after a change, relative to a fresh load of the result", ReclaimAsync),
    ];

    private static async Task<List<Figure>> IdleAsync(Bench bench)
    {
        await using var running = new RunningServers();
        var servers = await running.StartAsync(bench.Launcher, bench.Admit(
        [
            .. Contender.RedisAndValkey(),
            Contender.KvStore("KvStore", 1, WithWeb),
            Contender.KvStore("KvStore × 3", 3, WithWeb),
        ]));
        await bench.WaitAsync(AfterStart);
        var samples = servers.ConvertAll(static _ => new List<(double Cpu, double Switches, long All, long Own)>());
        for (var round = 0; round < bench.Rounds; round++)
        {
            bench.Noise.Sample();
            var (before, clock) = (servers.ConvertAll(static server => server.Usage()), Stopwatch.StartNew());
            await bench.WaitAsync(IdleSample);
            foreach (var (server, usage, own) in servers.Zip(before, samples))
            {
                var seconds = clock.Elapsed.TotalSeconds * (server.Replicas.Count + 1);
                var (cpu, switches) = server.Usage() - usage;
                var percent = 100 * cpu.TotalSeconds / seconds;
                own.Add((percent, switches / seconds, server.LargestResidentBytes(), server.LargestPrivateBytes()));
            }
        }
        return
        [
            .. servers.Zip(samples, static (server, own) => new Figure(
                "idle",
                "each node",
                server.Name,
                Figure.Resident,
                own.ConvertAll(static s => s.All / 1e6),
                new Dictionary<string, IReadOnlyList<double>>(StringComparer.Ordinal)
                {
                    ["MB without libraries"] = own.ConvertAll(static s => s.Own / 1e6),
                    ["% of a core"] = own.ConvertAll(static s => s.Cpu),
                    ["switches a second"] = own.ConvertAll(static s => s.Switches),
                })),
        ];
    }

    private static async Task<List<Figure>> ReclaimAsync(Bench bench)
    {
        var keys = Filler.Keys(bench.Scaled(1_000_000)).ToArray();
        var shuffled = keys.ToArray();
        new Random(1).Shuffle(shuffled);
        var kept = keys.Length / 10;
        (string Row, IEnumerable<string> Change, IEnumerable<string> Result)[] changes =
        [
            ($"90 % of {keys.Length:N0} keys deleted", shuffled[kept..].Select(static key => $"DEL {key}"),
                Sets(shuffled[..kept], 64)),
            ($"{keys.Length:N0} values from 64 to 200 bytes", Sets(shuffled, 200), Sets(keys, 200)),
        ];
        var contenders = bench.Admit([.. Contender.RedisAndValkey(), Contender.KvStore("KvStore")]);
        await using var running = new RunningServers();
        var pairs = new List<(string Row, Server Changed, Server Fresh)>();
        foreach (var (row, change, result) in changes.Where(c => bench.Wants(c.Row)))
        {
            var changed = await LoadAsync(Sets(keys, 64).Concat(change));
            pairs.AddRange(changed.Zip(await LoadAsync(result), (one, fresh) => (row, one, fresh)));
        }
        await bench.WaitAsync(AfterChange);
        return pairs.ConvertAll(static pair => new Figure(
            "reclaim",
            pair.Row,
            pair.Changed.Name,
            "× a fresh load",
            [(double)pair.Changed.ResidentBytes() / pair.Fresh.ResidentBytes()],
            new Dictionary<string, IReadOnlyList<double>>(StringComparer.Ordinal)
            {
                [Figure.Resident] = [pair.Changed.ResidentBytes() / 1e6],
                ["fresh MB"] = [pair.Fresh.ResidentBytes() / 1e6],
            }));

        async Task<List<Server>> LoadAsync(IEnumerable<string> commands)
        {
            using var pipe = new Pipe(bench.Launcher, commands);
            var servers = await running.StartAsync(bench.Launcher, contenders);
            foreach (var server in servers)
                await pipe.SendAsync(server);
            return servers;
        }
    }

    private static IEnumerable<string> Sets(IEnumerable<string> keys, int valueBytes)
    {
        var value = new string('0', valueBytes);
        return keys.Select(key => $"SET {key} {value}");
    }
}

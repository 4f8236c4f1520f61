using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>
/// Three nodes at their defaults beside a Redis with two replicas. The plain Redis has no log, and waits for nobody.
/// The safe one has an AOF, and its clients end each pipeline with a WAIT for one replica.
/// </summary>
internal static class SafeNodes
{
    private const string Safe = "safe";
    private const string Wide = "wide";
    private const string SafeRedis = "Redis and 2 replicas, everysec, WAIT 1";

    private static readonly CommandLoad Set = new("SET", "SET key:# @") { Keys = 100_000 };

    public static IEnumerable<Part> Parts { get; } =
    [
        new(Safe, "Three nodes beside a Redis that waits for a replica, and one that does not", CompareSafeAsync),
        new(Wide, "Ordinary commands on three nodes, beside a Redis that waits for no replica", CompareWideAsync),
    ];

    private static Contender PlainRedis => Contender.Redis(Peer.Redis, Workload.ReplicatedRedis, 2);

    private static Contender Nodes => Contender.KvStore(Workload.ThreeLogs, 3);

    private static Task<List<Figure>> CompareSafeAsync(Bench bench) => CompareAsync(
        bench,
        Safe,
        [PlainRedis, Contender.Redis(Peer.Redis, SafeRedis, 2, Throughput.EverySecond), Nodes],
        [
            new(Set, ToLeader: true),
            new(Set with { Pipeline = 16 }, ToLeader: true),
            new(Set with { Clients = 1, Requests = 2000 }, ToLeader: true),
            new(Set, ToLeader: false),
            new(Set with { Pipeline = 16 }, ToLeader: false),
            new(Set with { Kind = "SET of 10 KB", ValueBytes = 10_240, Keys = 1000 }, ToLeader: true),
            new(Set with { Kind = "SET of 100 KB", ValueBytes = 102_400, Keys = 1000, Requests = 2000 }, true),
        ]);

    private static Task<List<Figure>> CompareWideAsync(Bench bench) => CompareAsync(
        bench,
        Wide,
        [PlainRedis, Nodes],
        [
            .. OrdinaryLoads.All.Select(static load => new RoleLoad(load, ToLeader: true)),
            .. OrdinaryLoads.All.Select(static load => new RoleLoad(load, ToLeader: false)),
        ]);

    private static async Task<List<Figure>> CompareAsync(
        Bench bench, string part, Contender[] contenders, RoleLoad[] loads)
    {
        bench = bench with { Pacing = bench.Pacing ?? Pacing.Brief };
        await using var running = new RunningServers();
        var servers = await running.StartAsync(bench.Launcher, bench.Admit(contenders));
        await Task.WhenAll(servers.Where(static s => !s.IsRedisOrValkey).Select(s => ThreeNodes.WarmUpAsync(bench, s)));
        var figures = new List<Figure>();
        foreach (var role in loads.Where(load => bench.Wants(load.Name)))
        {
            var load = (CommandLoad)role.Load;
            foreach (var server in servers)
                await load.SetUpAsync(server);
            figures.AddRange(await bench.CompareRunningAsync(
                part, servers, (role.Name, server => role with { Load = load with { Waits = server == SafeRedis } })));
        }
        return figures;
    }
}

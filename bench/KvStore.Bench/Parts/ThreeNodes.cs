using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>Three nodes beside Redis. Loads go to the leader unless their row says otherwise.</summary>
internal static class ThreeNodes
{
    private const string Replicas = "replicas";
    private const string Commits = "commits";
    private const string Delay = "delay";
    private const string Hop = "hop";
    private const string Copies = "copies";

    // The JIT optimises a method after twice 4,096 calls. Code that runs once a batch gets them from one client.
    private const int WarmUpBatches = 9000;

    // Timer slack and waking the relay add about 0.1 ms. The part reports the round trip that results.
    private static readonly TimeSpan OneWayDelay = TimeSpan.FromMilliseconds(0.4);

    private static readonly RedisLoad Set = new("set") { Requests = 20_000 };
    private static readonly RedisLoad Set16 = Set with { Pipeline = 16, Requests = 100_000 };
    private static readonly RedisLoad OneClient = Set with { Clients = 1, Requests = 1000 };

    private static readonly RoleLoad[] Writes =
    [
        AtLeader(Set),
        AtLeader(Set16),
        AtLeader(Set16 with { Pipeline = 64 }),
        AtFollower(Set16 with { Command = "incr" }),
        AtFollower(OneClient with { Command = "incr" }),
    ];

    private static readonly RoleLoad[] CommittedWrites = [AtLeader(OneClient), AtLeader(Set), AtLeader(Set16)];

    public static IEnumerable<Part> Parts { get; } =
    [
        new(Replicas, "Three nodes beside a primary with two replicas", CompareReplicasAsync) { Alias = "replicated" },
        new(Commits, "Three nodes at level linearizable beside one Redis that syncs each write", CompareCommitsAsync),
        new(Delay, "Three nodes with a round trip of about 1 ms between them", CompareDelayedAsync),
        new(Hop, "Plain reads and writes through the leader, as by default, and on their own node", CompareHopAsync),
        new(Copies, "Replies that wait for a copy, beside none, linearizable and WAIT 1", CompareCopiesAsync),
    ];

    private static Contender[] Committing =>
    [
        Contender.Redis(Peer.Redis, Workload.SyncingRedis, 0, Throughput.Always),
        Contender.KvStore(Workload.Linearizable, 3, "kv.consistency.level=linearizable", "kv.consistency.voters=3"),
    ];

    private static RoleLoad AtLeader(ILoad load) => new(load, ToLeader: true);

    private static RoleLoad AtFollower(ILoad load) => new(load, ToLeader: false);

    private static Task<List<Figure>> CompareReplicasAsync(Bench bench) => CompareAsync(
        bench,
        Replicas,
        [
            .. Contender.RedisAndValkey(" and 2 replicas", 2),
            Contender.Redis(Peer.Redis, Workload.LoggingRedis, 2, Throughput.EverySecond),
            Contender.KvStore("KvStore × 3", 3, Throughput.NoLog),
            Contender.KvStore(Workload.ThreeLogs, 3),
        ],
        [
            .. Writes,
            AtLeader(OneClient with { Command = "incr" }),
            AtFollower(LineLoad.Transaction with { Requests = Set.Requests }),
            .. Jobs(),
            // These come last, because they leave much data behind.
            AtFollower(new ListLoad(Set16 with { Command = "lpush" })),
            AtLeader(new ListLoad(Set16 with { Command = "lpush" })),
            AtLeader(new ListLoad(Set16 with { Command = "rpop" })),
            AtLeader(Set with { ValueBytes = 102_400, Requests = 3000, Keys = 1000 }),
        ]);

    private static Task<List<Figure>> CompareHopAsync(Bench bench)
    {
        RedisLoad[] many = [Set, Set16, Set with { Command = "get" }, Set16 with { Command = "get" }];
        return CompareAsync(
            bench,
            Hop,
            [
                Contender.Redis(Peer.Redis, Workload.ReplicatedRedis, 2),
                Contender.KvStore(Workload.ThreeLogs, 3),
                Contender.KvStore("KvStore × 3, local", 3, "kv.consistency.local=all") with { OnBuild = null },
            ],
            [
                .. many.Select(AtLeader),
                .. many.Select(AtFollower),
                AtFollower(OneClient),
                AtFollower(OneClient with { Command = "get" }),
                // A queue with one address ends up at the leader, which follows its clients.
                .. Jobs().Select(static jobs => jobs with { ToLeader = true }),
            ]);
    }

    private static async Task<List<Figure>> CompareCopiesAsync(Bench bench)
    {
        const string afterReply = "Redis and 2 replicas, WAIT 1 after the reply";
        const string pipelined = "Redis and 2 replicas, WAIT 1 in the same packet";
        var copying = Contender.KvStore("KvStore × 3, one copy", 3) with { OnBuild = null };
        var notWaiting = Contender.KvStore("KvStore × 3, wait-for-copy off", 3, "kv.consistency.wait-for-copy=off");
        var figures = await CompareAsync(
            bench,
            Copies,
            [notWaiting, copying, Committing[^1]],
            [AtLeader(Set), AtLeader(Set16), AtLeader(OneClient), AtFollower(Set), AtFollower(OneClient)]);

        (string Row, Func<string, ILoad> LoadOf) At(int clients, int pipeline)
        {
            RoleLoad LoadOf(string server)
            {
                var load = server switch
                {
                    afterReply => LineLoad.RedisSet with { Then = LineLoad.Resp("WAIT", "1", "0") },
                    pipelined => LineLoad.RedisSetAndWait,
                    _ => LineLoad.RedisSet,
                };
                return AtLeader(load with { Clients = clients, Pipeline = pipeline, Requests = 10_000 });
            }
            return ($"{LoadOf(copying.Name).Name}, beside WAIT", LoadOf);
        }
        figures.AddRange(await (bench with { Pacing = bench.Pacing ?? Pacing.Brief }).CompareAsync(
            Copies,
            [
                Contender.Redis(Peer.Redis, afterReply, 2, Throughput.EverySecond),
                Contender.Redis(Peer.Redis, pipelined, 2, Throughput.EverySecond),
                copying,
            ],
            At(clients: 50, pipeline: 1),
            At(clients: 50, pipeline: 16),
            At(clients: 1, pipeline: 1)));
        return figures;
    }

    private static Task<List<Figure>> CompareCommitsAsync(Bench bench) => CompareAsync(
        bench,
        Commits,
        Committing,
        [
            .. CommittedWrites,
            AtLeader(OneClient with { Command = "get" }),
            AtFollower(OneClient with { Command = "get" }),
            AtFollower(Set with { Command = "get" }),
            .. Jobs(),
        ]);

    private static async Task<List<Figure>> CompareDelayedAsync(Bench bench)
    {
        using var relay = new Relay();
        bench.Launcher.Relay = relay;
        Contender[] replicating =
            [Contender.Redis(Peer.Redis, Workload.ReplicatedRedis, 2), Contender.KvStore(Workload.ThreeLogs, 3)];
        return
        [
            .. await CompareAsync(bench, Delay, replicating, Writes),
            .. await CompareAsync(bench, Delay, Committing, CommittedWrites, rowPrefix: "linearizable "),
            await MeasureRelayAsync(bench, relay),
        ];
    }

    private static IEnumerable<RoleLoad> Jobs() =>
        JobLoad.Installed(JobLoad.BullMQ, JobLoad.Sidekiq).Select(static load => AtFollower(load));

    private static async Task<List<Figure>> CompareAsync(
        Bench bench, string part, Contender[] contenders, RoleLoad[] loads, string rowPrefix = "")
    {
        var figures = new List<Figure>();
        if (!loads.Any(load => bench.Wants(rowPrefix + load.Name)))
            return figures;
        bench = bench with { Pacing = bench.Pacing ?? Pacing.Brief };
        await using var running = new RunningServers();
        bench.Launcher.Relay?.Delay = TimeSpan.Zero;
        var servers = await running.StartAsync(bench.Launcher, bench.Admit(contenders));
        await Task.WhenAll(servers.Where(static s => !s.IsRedisOrValkey).Select(s => WarmUpAsync(bench, s)));
        bench.Launcher.Relay?.Delay = OneWayDelay;
        foreach (var load in loads)
        {
            using var scripts = load.Load as IDisposable;
            // Large values cause one snapshot after another, which must not include the data of other rows.
            if (load.Load is RedisLoad { ValueBytes: > 1024 })
                await Task.WhenAll(servers.Select(static server => Resp.CallAsync(server.Port, "FLUSHALL")));
            figures.AddRange(await bench.CompareRunningAsync(
                part, servers, (rowPrefix + load.Name, _ => load.WithRequests(bench.Scaled(load.Requests)))));
        }
        return figures;
    }

    public static async Task WarmUpAsync(Bench bench, Server server)
    {
        await AtLeader(Set16.WithRequests(bench.Scaled(Set16.Requests))).RunAsync(server);
        await AtFollower(OneClient with { Command = "incr", Requests = bench.Scaled(WarmUpBatches) }).RunAsync(server);
    }

    // The difference between the median times of one client's requests, with the relay and without.
    private static async Task<Figure> MeasureRelayAsync(Bench bench, Relay relay)
    {
        await using var server = await Contender.StartRedisAsync(bench.Launcher, Peer.Redis, Peer.Redis.Name, []);
        relay.Delay = OneWayDelay;
        var times = await bench.InTurnsAsync(
            [server, server with { Port = relay.Open(server.Port) }], OneClient.WithRequests(300).RunAsync);
        var added = times[0].Zip(times[1], static (direct, relayed) => relayed.P50 - direct.P50);
        return new Figure(Delay, "round trip added, without load", "the relay", "ms", [.. added]);
    }
}

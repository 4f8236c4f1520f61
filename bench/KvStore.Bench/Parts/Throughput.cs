using KvStore.Bench.Loads;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>Parts that send requests as fast as they are answered.</summary>
internal static class Throughput
{
    public const string NoLog = "kv.durability=off";
    private const string SyncsAlways = "kv.log.fsync=always";

    public static readonly string[] EverySecond = ["--appendonly", "yes", "--appendfsync", "everysec"];
    public static readonly string[] Always = ["--appendonly", "yes", "--appendfsync", "always"];

    public static IEnumerable<Part> Parts { get; } =
    [
        new("memory", "One node without a log", static bench => bench.CompareAsync(
            "memory",
            InMemory,
            [.. AtDepths("set"), .. AtDepths("get")])),
        new("interval", "One node, its log synced every second", static bench => bench.CompareAsync(
            "interval",
            [.. Contender.RedisAndValkey(", everysec", 0, EverySecond), Contender.KvStore("KvStore, interval")],
            AtDepths("set"))),
        new("always", "One node, its log synced before each reply", static bench => bench.CompareAsync(
            "always",
            [.. Contender.RedisAndValkey(", always", 0, Always), Contender.KvStore("KvStore, always", 1, SyncsAlways)],
            AtDepths("set"))),
        new("nodes", "One, three and five nodes", static bench => bench.CompareAsync(
            "nodes",
            [Contender.KvStore("KvStore"), Contender.KvStore("KvStore × 3", 3), Contender.KvStore("KvStore × 5", 5)],
            AtDepths("set"))),
        new("transport", "The gateway on the sockets of .NET, and on its own loop", static bench => bench.CompareAsync(
            "transport",
            [
                Contender.KvStore("sockets", 1, "kv.gateway.transport=sockets"),
                Contender.KvStore("epoll", 1, "kv.gateway.transport=epoll"),
            ],
            [.. AtDepths("set"), .. AtDepths("get")])),
        // Each run begins with 50 handshakes. They would fill the short runs by which pacing sizes a sample.
        new("tls", "Encrypted, without a log", static bench => (bench with { Pacing = null }).CompareAsync(
            "tls",
            Encryption.Contenders,
            [.. AtDepths("set"), .. AtDepths("get")])),
        new("users", "With and without a login, without a log", CompareUsersAsync),
        new("clients", "Few clients, and many", CompareClientsAsync),
        new("values", "Larger values", CompareValuesAsync),
        new("keys", "Few keys, and many", CompareKeysAsync),
        new("commands", "Hashes, scripts and transactions, with a log synced every second", CompareCommandsAsync),
        new("memcached", "Beside memcached, from a client of one thread", CompareWithMemcachedAsync),
        new("levels", "Three nodes at each level beside etcd, all synced before each reply", CompareLevelsAsync),
        new("pipelined-levels", "The same levels with 16 requests under way", static bench => bench.CompareAsync(
            "pipelined-levels", Levels, new RedisLoad("set") { Pipeline = 16 })),
        Consensus.Part,
        new("leader", "INCR on three nodes: through the leader, a follower, and at linearizable", CompareRolesAsync),
    ];

    private static IEnumerable<Contender> InMemory =>
        [.. Contender.RedisAndValkey(), Contender.Garnet(), Contender.KvStore("KvStore", 1, NoLog)];

    private static IEnumerable<Contender> Levels => ((string[])["one", "quorum", "linearizable"]).Select(
        static level => Contender.KvStore(
            $"KvStore, {level}", 3, SyncsAlways, $"kv.consistency.read={level}", $"kv.consistency.write={level}"));

    private static Task<List<Results.Figure>> CompareUsersAsync(Bench bench)
    {
        const string open = "no login";
        static Contender Allowed(string name, string rules) =>
            Contender.KvStore(name, 1, NoLog, $"kv.clients.users=[\"app on >app {rules}\"]");
        var load = new RedisLoad("set") { Pipeline = 16, Requests = bench.Scaled(1_000_000) };
        return bench.CompareAsync(
            "users",
            [Contender.KvStore(open, 1, NoLog), Allowed("all keys", "~* &* +@all"), Allowed("key:*", "~key:* +@all")],
            (load.Name, server =>
                load with { User = server.StartsWith(open, StringComparison.Ordinal) ? null : "app" }));
    }

    private static Task<List<Results.Figure>> CompareClientsAsync(Bench bench) => bench.CompareAsync(
        "clients",
        InMemory,
        new RedisLoad("set") { Clients = 1, Requests = 50_000 },
        new RedisLoad("set") { Clients = 500, Requests = 200_000 },
        new RedisLoad("set") { Clients = 5000, Requests = 200_000 },
        new RedisLoad("set") { Reconnects = true, Requests = 50_000 });

    private static Task<List<Results.Figure>> CompareValuesAsync(Bench bench) => bench.CompareAsync(
        "values",
        InMemory,
        new RedisLoad("set") { ValueBytes = 4096, Requests = 200_000, Keys = 10_000 },
        new RedisLoad("get") { ValueBytes = 4096, Requests = 200_000, Keys = 10_000 },
        new RedisLoad("set") { ValueBytes = 102_400, Requests = 20_000, Keys = 1000 },
        new RedisLoad("get") { ValueBytes = 102_400, Requests = 20_000, Keys = 1000 },
        new RedisLoad("set") { ValueBytes = 1_000_000, Requests = 2000, Keys = 100 });

    private static Task<List<Results.Figure>> CompareKeysAsync(Bench bench) => bench.CompareAsync(
        "keys",
        InMemory,
        new RedisLoad("set") { Keys = 10_000, Requests = 2_000_000, Pipeline = 64 },
        new RedisLoad("set") { Keys = bench.Scaled(1_000_000), Requests = 2_000_000, Pipeline = 64 },
        new RedisLoad("set") { Keys = bench.Scaled(5_000_000), Requests = 5_000_000, Pipeline = 64 });

    private static Task<List<Results.Figure>> CompareCommandsAsync(Bench bench)
    {
        (string Row, Func<string, ILoad> LoadOf) Of(string command) => (
            $"{command.Split(' ')[0]} P=16",
            _ => new RedisLoad(command) { Pipeline = 16, Requests = bench.Scaled(400_000) });
        // Garnet's scripts are atomic, as the others' are, only in transaction mode.
        var garnet = Contender.Garnet("--aof", "--aof-commit-freq", "1000", "--lua", "--lua-transaction-mode");
        return bench.CompareAsync(
            "commands",
            [.. Contender.RedisAndValkey("", 0, EverySecond), garnet, Contender.KvStore("KvStore")],
            Of("HSET hash:__rand_int__ field 00000000000000000000000000000000"),
            Of("HGET hash:__rand_int__ field"),
            Of("INCR count:__rand_int__"),
            Of("MSET a:__rand_int__ 1 b:__rand_int__ 2"),
            Of("EVAL return(redis.call('GET',KEYS[1])) 1 key:__rand_int__"),
            (LineLoad.Transaction.Name, _ => LineLoad.Transaction with { Requests = bench.Scaled(100_000) }));
    }

    private static Task<List<Results.Figure>> CompareWithMemcachedAsync(Bench bench)
    {
        (string Row, Func<string, ILoad> LoadOf) At(int pipeline) => (
            $"SET P={pipeline}",
            server => (server == "memcached" ? LineLoad.MemcachedSet : LineLoad.RedisSet) with
            {
                Pipeline = pipeline,
                Requests = bench.Scaled(400_000),
            });
        return bench.CompareAsync(
            "memcached",
            [Contender.Memcached(), .. InMemory],
            At(1),
            At(16));
    }

    private static Task<List<Results.Figure>> CompareLevelsAsync(Bench bench)
    {
        (string Row, Func<string, ILoad> LoadOf) Of(string row, string ours, string theirs) => (
            $"{row} P=1",
            server => server == "etcd"
                ? new EtcdLoad(theirs) { Requests = bench.Scaled(20_000) }
                : new RedisLoad(ours) { Requests = bench.Scaled(100_000) });
        return bench.CompareAsync(
            "levels",
            [Contender.Etcd(), .. Levels],
            Of("write", "set", "put"),
            Of("read", "get", "range"));
    }

    private static Task<List<Results.Figure>> CompareRolesAsync(Bench bench)
    {
        const string leader = "through the leader";
        const string linearizable = "linearizable";
        // An earlier build may have no leader.
        static Contender Cluster(string name, string level) =>
            Contender.KvStore(name, 3, $"kv.consistency.conditional={level}") with { OnBuild = null };
        (string Row, Func<string, ILoad> LoadOf) At(int pipeline, int requests)
        {
            var load = new RedisLoad("incr") { Pipeline = pipeline, Requests = bench.Scaled(requests) };
            return (load.Name, server => server == linearizable
                ? load with { Requests = bench.Scaled(requests / 5) }
                : new RoleLoad(load, ToLeader: server == leader));
        }
        return bench.CompareAsync(
            "leader",
            [Cluster(leader, "leader"), Cluster("through a follower", "leader"), Cluster(linearizable, linearizable)],
            At(1, 150_000),
            At(16, 1_000_000));
    }

    private static RedisLoad[] AtDepths(string command) =>
    [
        new(command) { Requests = 150_000 },
        new(command) { Pipeline = 16, Requests = 1_000_000 },
        new(command) { Pipeline = 64, Requests = 1_000_000 },
    ];
}

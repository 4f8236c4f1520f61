namespace KvStore.Bench.Servers;

/// <summary>
/// A way to start a server: what is compared. The first of a part is what the others are measured by.
/// </summary>
/// <param name="Name">What the results call it.</param>
/// <param name="Program">What has to be installed.</param>
/// <param name="StartAsync">Starts it, and returns when it serves.</param>
internal sealed record Contender(string Name, string Program, Func<Launcher, Task<Server>> StartAsync)
{
    public static readonly string HostPath = Path.GetFullPath("artifacts/bench/KvStore.Host");

    /// <summary>The same with another build of KvStore, by the path of its program; null for other servers.</summary>
    public Func<string, Contender>? OnBuild { get; init; }

    /// <summary>The name of a contender on the other build.</summary>
    public static string BaseOf(string name) => $"{name} (base)";

    /// <summary>KvStore, with settings beside the defaults; every node takes every command.</summary>
    public static Contender KvStore(string name, int nodes = 1, params string[] settings) =>
        KvStoreAt(HostPath, name, nodes, settings) with
        {
            OnBuild = program => KvStoreAt(program, BaseOf(name), nodes, settings),
        };

    /// <summary>As above, with the build at the given path.</summary>
    public static Contender KvStoreAt(string program, string name, int nodes, string[] settings) =>
        new(name, program, async launcher =>
        {
            var (first, seed) = await StartNodeAsync(launcher, program, name, settings, seed: null);
            var others = new List<Server>();
            while (others.Count < nodes - 1)
                others.Add((await StartNodeAsync(launcher, program, name, settings, seed)).Node);
            foreach (var node in others.Append(first))
                await Launcher.AwaitAsync("all nodes know each other", async () =>
                    CountPeers(await Resp.InfoAsync(node.Port, "replication")) == nodes - 1);
            return first with
            {
                Replicas = others,
                ReplicaPort = others.Append(first).First().Port,
            };
        });

    /// <summary>Redis and Valkey with the same replicas and arguments, each named with the suffix.</summary>
    public static IEnumerable<Contender> RedisAndValkey(
        string suffix = "", int replicas = 0, params string[] arguments) =>
        Peer.RedisAndValkey.Select(peer => Redis(peer, peer.Name + suffix, replicas, arguments));

    /// <summary>Redis or Valkey, with replicas that follow it.</summary>
    public static Contender Redis(Peer peer, string name, int replicas, params string[] arguments) =>
        new(name, peer.Program, async launcher =>
        {
            var primary = await StartRedisAsync(launcher, peer, name, arguments);
            var port = launcher.Relay?.Open(primary.Port) ?? primary.Port;
            async Task<Server> FollowAsync()
            {
                var follower = await StartRedisAsync(
                    launcher, peer, name, ["--replicaof", "127.0.0.1", $"{port}", .. arguments]);
                await Launcher.AwaitAsync("the replica follows", async () =>
                    (await Resp.InfoAsync(follower.Port, "replication"))
                        .Contains("master_link_status:up", StringComparison.Ordinal));
                return follower;
            }
            var followers = new List<Server>();
            while (followers.Count < replicas)
                followers.Add(await FollowAsync());
            return primary with
            {
                Replicas = followers,
                ReplicaPort = followers.Append(primary).First().Port,
                AddReplicaAsync = FollowAsync,
            };
        });

    /// <summary>One node of Garnet, in memory unless the arguments say otherwise.</summary>
    public static Contender Garnet(params string[] arguments) =>
        Garnet(static port => Resp.AwaitServingAsync(port), arguments);

    /// <summary>As above, with another way to wait for its port.</summary>
    public static Contender Garnet(Func<int, Task> awaitPortAsync, string[] arguments) =>
        new(Peer.Garnet.Name, Peer.Garnet.Program, launcher =>
        {
            var folder = launcher.NextName("garnet");
            async Task<Server> StartAsync()
            {
                var port = launcher.ReservePort();
                var (process, _) = await launcher.StartAsync(
                    Peer.Garnet.Program,
                    folder,
                    [
                        "--port", $"{port}", "--bind", "127.0.0.1", "--checkpointdir", launcher.FolderOf(folder),
                        // Its native device needs a libaio that many distributions no longer have under that name.
                        "--device-type", "RandomAccess", .. arguments,
                    ]);
                await awaitPortAsync(port);
                return new Server(Peer.Garnet.Name, port, [process]) { RestartAsync = StartAsync };
            }
            return StartAsync();
        });

    /// <summary>memcached, with room for all keys.</summary>
    public static Contender Memcached() => new("memcached", "memcached", async launcher =>
    {
        var port = launcher.ReservePort();
        var (process, _) = await launcher.StartAsync(
            "memcached", launcher.NextName("memcached"), [
                "-p", $"{port}", "-l", "127.0.0.1", "-m", "2048", "-u", "nobody",
            ]);
        await Launcher.AwaitListeningAsync(port);
        return new Server("memcached", port, [process]);
    });

    /// <summary>Three nodes of etcd; the port is the leader's.</summary>
    public static Contender Etcd() => new("etcd", "etcd", async launcher =>
    {
        var names = Enumerable.Range(0, 3).Select(_ => launcher.NextName("etcd")).ToArray();
        var peers = names.Select(_ => launcher.ReservePort()).ToArray();
        var cluster = string.Join(',', names.Zip(peers, static (n, p) => $"{n}=http://127.0.0.1:{p}"));
        var nodes = new List<Server>();
        for (var i = 0; i < names.Length; i++)
        {
            var (port, peer) = (launcher.ReservePort(), $"http://127.0.0.1:{peers[i]}");
            var client = $"http://127.0.0.1:{port}";
            var (process, _) = await launcher.StartAsync(
                "etcd",
                names[i],
                [
                    "--name", names[i], "--data-dir", launcher.FolderOf(names[i]), "--listen-peer-urls", peer,
                    "--initial-advertise-peer-urls", peer, "--listen-client-urls", client,
                    "--advertise-client-urls", client, "--initial-cluster", cluster, "--log-level", "error",
                ]);
            nodes.Add(new Server("etcd", port, [process]));
        }
        Server? leader = null;
        await Launcher.AwaitAsync(
            "etcd has a leader", async () => (leader = await Loads.EtcdLoad.FindLeaderAsync(nodes)) is not null);
        nodes.Remove(leader!);
        return leader! with { Replicas = nodes };
    });

    /// <summary>Starts one KvStore node, and returns it with the address that other nodes join.</summary>
    public static async Task<(Server Node, string Address)> StartNodeAsync(
        Launcher launcher, string program, string name, string[] settings, string? seed, string? node = null)
    {
        node ??= launcher.NextName("kv");
        var boundPort = launcher.Relay is null ? 0 : launcher.ReservePort();
        var publicPort = launcher.Relay?.Open(boundPort);
        string[] all =
        [
            $"kv.data-folder=\"{launcher.FolderOf(node)}\"", "kv.web.enabled=off", "akka.loglevel=WARNING", .. settings,
            .. publicPort is null ? [] : new[] { $"akka.remote.dot-netty.tcp.public-port={publicPort}" },
        ];
        var (process, line) = await launcher.StartAsync(
            program,
            node,
            [
                "node", "--name", node, "--gateway-port", "0", "--remoting-port", $"{boundPort}",
                .. all.SelectMany(static s => new[] { "--set", s }),
                .. seed is null ? [] : new[] { "--seed", seed },
            ],
            awaited: "listening ");
        var port = int.Parse(WordAfter(line, "gateway=").Split(':')[^1]);
        await Resp.AwaitServingAsync(port);
        var address = publicPort is null ? WordAfter(line, "remoting=") : $"127.0.0.1:{publicPort}";
        var server = new Server(name, port, [process])
        {
            AddReplicaAsync = async () => (await StartNodeAsync(launcher, program, name, settings, address)).Node,
            RestartAsync = async () => (await StartNodeAsync(launcher, program, name, settings, seed, node)).Node,
        };
        return (server, address);
    }

    private static int CountPeers(string info) =>
        info.Split("state=ready,reachable=yes", StringSplitOptions.None).Length - 1;

    /// <summary>Starts one Redis or Valkey process, in a new folder unless one is named.</summary>
    public static async Task<Server> StartRedisAsync(
        Launcher launcher, Peer peer, string name, string[] arguments, string? folder = null)
    {
        folder ??= launcher.NextName("redis");
        var port = launcher.ReservePort();
        var (process, _) = await launcher.StartAsync(
            peer.Program,
            folder,
            [
                "--port", $"{port}", "--bind", "127.0.0.1", "--save", "", "--repl-diskless-sync-delay", "0",
                .. arguments,
            ]);
        await Resp.AwaitServingAsync(port);
        return new Server(name, port, [process])
        {
            RestartAsync = () => StartRedisAsync(launcher, peer, name, arguments, folder),
        };
    }

    private static string WordAfter(string line, string name) =>
        line[(line.IndexOf(name, StringComparison.Ordinal) + name.Length)..].Split(' ')[0];
}

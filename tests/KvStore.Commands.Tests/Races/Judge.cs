using KvStore.Commands.Tests.Differential;
using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.Races;

/// <summary>
/// Runs a pair in both orders on one server. That is Redis 7.4 if it has the commands, or else Redis 8. JSON, Bloom
/// filters and the store's own commands are in neither, so a single node judges them.
/// </summary>
internal sealed class Judge : IDisposable
{
    private readonly List<IDisposable> _owned = [];
    private readonly List<Server> _servers = [];

    public static async Task<Judge> StartAsync()
    {
        var judge = new Judge();
        try
        {
            judge.Add(await RedisProcess.StartAsync(RedisProcess.Program));
            judge.Add(await RedisProcess.StartAsync(RedisProcess.Program8));
            judge.AddSingleNode();
            return judge;
        }
        catch
        {
            judge.Dispose();
            throw;
        }
    }

    /// <summary>The outcomes when the first move runs first, and when it runs second.</summary>
    public (Outcome InOrder, Outcome Reversed) OutcomesOf(Pair pair)
    {
        var commands = Move.Parse(pair.Setup).Concat(pair.First.Commands).Concat(pair.Second.Commands).ToList();
        var server = WatchesGroups(pair.First, pair.Second) || WatchesGroups(pair.Second, pair.First)
            ? _servers[^1]
            : _servers.First(server => commands.TrueForAll(command => server.Knows(command[0])));
        var reversed = server.Run(new(pair.Setup, pair.Second, pair.First));
        return (server.Run(pair), new(reversed.Second, reversed.First, reversed.State));
    }

    public void Dispose() => _owned.ForEach(static owned => owned.Dispose());

    // A change to a stream's groups or last id breaks a WATCH even on a single node. In Redis it does not.
    private static bool WatchesGroups(Move watcher, Move writer) => watcher.Before.Length > 0
        && writer.Commands[0][0]
            is "XGROUP" or "XREADGROUP" or "XACK" or "XNACK" or "XCLAIM" or "XAUTOCLAIM" or "XSETID";

    private void Add(RedisProcess redis)
    {
        _owned.Add(redis);
        var (one, other) = (redis.Connect(), redis.Connect());
        _owned.AddRange([one, other]);
        _servers.Add(new(one.CallAll, other.CallAll));
    }

    private void AddSingleNode()
    {
        var lua = new Interpreters();
        var node = TestGroups.OfDefaultGroup(["n1"], settings: null, lua.Create);
        _owned.AddRange([node, lua]);
        node.Run(RaceTrack.StartupMs);
        _servers.Add(new(new Racer(node.Connect("n1")).Call, new Racer(node.Connect("n1")).Call));
    }

    private sealed class Server
    {
        private static readonly string[] Typos = ["ERR syntax", "ERR wrong number", "ERR unknown", "NOSCRIPT"];

        private readonly Dictionary<string, bool> _known = new(StringComparer.Ordinal);
        private readonly Pipeline _one;
        private readonly Pipeline _other;

        public Server(Pipeline one, Pipeline other)
        {
            (_one, _other) = (one, other);
            one(Move.Definitions).ShouldAllBe(static reply => !reply.IsError);
        }

        public bool Knows(string name)
        {
            if (!_known.TryGetValue(name, out var isKnown))
                _known[name] = isKnown = _one([["COMMAND", "INFO", name]])[0].Items![0].Items is not null;
            return isKnown;
        }

        public Outcome Run(Pair pair)
        {
            pair.Prepare(_one);
            _one(pair.First.Before);
            _other(pair.Second.Before);
            return new(Play(pair.First, _one), Play(pair.Second, _other), Pair.ReadState(_one));
        }

        private static string Play(Move move, Pipeline connection)
        {
            var replies = Move.Print(move.Commands, connection(move.Commands));
            // A malformed sample would get the same error everywhere, and test nothing.
            if (Array.Exists(Typos, typo => replies.Contains(typo, StringComparison.Ordinal)))
                Assert.Fail($"{move}: {replies}");
            return replies;
        }
    }
}

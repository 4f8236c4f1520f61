using KvStore.Core.Replication.Messages;

namespace KvStore.Search.Tests.Queries;

/// <summary>
/// Compares queries with a plain scan on two groups, under writes, expiry, eviction, undone transactions, new fields,
/// repair, restarts and moves. Set <c>KV_SEED</c> to repeat a run.
/// </summary>
public sealed class ClusterPropertyTests
{
    public static TheoryData<int> Seeds() =>
        [.. Enumerable.Range(TestSeed.Value, Environment.GetEnvironmentVariable("KV_FUZZ") == "all" ? 20 : 1)];

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait("Category", "Fuzz")]
    public void Every_query_equals_a_plain_scan(int seed)
    {
        using var cluster = new SearchCluster(new(groups: 2, replicas: 3, isBalanced: false), seed);
        var story = new Story(cluster, new(seed));
        story.Run(steps: 150);
        story.Compared.ShouldBeGreaterThan(40);
    }

    private sealed class Story(SearchCluster cluster, Random random)
    {
        private static readonly string[] Keys = [.. Enumerable.Range(10, 40).Select(static n => $"d{n}")];

        // Each added field is another name for the number.
        private readonly List<string> _numbers = ["n"];

        public int Compared { get; private set; }

        private string AnyNode => $"g{random.Next(1, 3)}-{random.Next(1, 4)}";

        private string AnyKey => Keys[random.Next(Keys.Length)];

        public void Run(int steps)
        {
            Ask([.. Keys.Select(Put)]);
            Ask($"FT.CREATE i {ScannedQuery.Schema}").ShouldBe("OK");
            for (var step = 0; step < steps; step++)
            {
                foreach (var host in cluster.Hosts)
                    host.Service.Runs.StepsPerSlice = random.Next(2) == 0 ? 30 : 50_000;
                Action act = random.Next(-3, 40) switch
                {
                    -3 => Evict,
                    < 0 => Alter,
                    0 => Restart,
                    1 => LoseAndRepair,
                    2 or 3 => Move,
                    4 => () => cluster.Run(random.Next(1_000)),
                    < 10 => CompareUnderWrites,
                    < 24 => () => Ask(Write()),
                    _ => () => Compare(AnyNode, "linearizable"),
                };
                act();
            }
        }

        private string Ask(params string[] lines) => cluster.Ask(cluster.Connect(AnyNode, "linearizable"), lines);

        private string Put(string key) =>
            $"HSET {key} t t{random.Next(3)} n {random.Next(50)} w w{random.Next(3)} v {(char)('a' + random.Next(26))}";

        private string[] Write() => (random.Next(10), AnyKey) switch
        {
            (0, var key) => [$"DEL {key}"],
            (1, var key) => [$"PEXPIRE {key} {random.Next(1, 2_000)}"],
            (2, var key) => [$"HPEXPIRE {key} {random.Next(1, 2_000)} FIELDS 1 t"],
            (3, var key) => ["MULTI", Put(key), SearchCluster.Excess(key), "EXEC"],
            (4, var key) => ["MULTI", Put(key), "FT.SEARCH i *", SearchCluster.Excess(key), "EXEC"],
            (_, var key) => [Put(key)],
        };

        private void Alter()
        {
            _numbers.Add($"n{_numbers.Count}");
            cluster.Laziness = 0.9;
            Ask($"FT.ALTER i SCHEMA ADD n AS {_numbers[^1]} NUMERIC").ShouldBe("OK");
            Ask(Write());
            Compare(AnyNode, "linearizable");
            cluster.Laziness = 0;
        }

        private void Evict()
        {
            var node = AnyNode;
            cluster.Evict(node, random.Next(1, 400));
            Compare(node, "one");
        }

        private void Move()
        {
            if (cluster.Groups.Cluster.IsAtRest)
                cluster.Groups.Cluster.Plan(0, random.Next(3) is > 0 and var group ? [$"g{group}"] : []);
        }

        private void Restart()
        {
            var node = AnyNode;
            cluster.Groups.Cluster.Crash(cluster.Groups.Cluster[node])();
            var replica = cluster.Groups.Add(cluster.Groups.Cluster[node]);
            cluster.Groups[node].Store.ServerInfo.Loading = true;
            cluster.RunUntil(() => replica.Ready);
            cluster.Run(3_000);
            Compare(node, "one");
        }

        private void LoseAndRepair()
        {
            var node = AnyNode;
            var id = cluster.Groups.Cluster[node].Incarnation;
            cluster.Groups.Net.Loses = (_, to, message) => to == id && message is Mutations;
            for (var i = 0; i < 5; i++)
                cluster.Ask(cluster.Connect(AnyNode, "one"), Put(AnyKey));
            cluster.Groups.Net.Loses = static (_, _, _) => false;
            cluster.Run(5_000);
            Compare(node, "one");
        }

        // The query comes first, because the scan would find the expired keys for it.
        private void Compare(string node, string level)
        {
            var number = _numbers[random.Next(2) == 0 ? ^1 : 0];
            var (query, atMs) = (ScannedQuery.Next(random, number), cluster.Groups.Net.NowMs);
            var reply = cluster.Ask(cluster.Connect(node, level), query.Command);
            var items = Scan();
            reply.ShouldNotContain("error", customMessage: query.Command);
            // If time has passed, keys may have expired in between.
            if (cluster.Groups.Net.NowMs != atMs)
                return;
            reply.ShouldBe(query.Answer(items), $"{query.Command} on {node} at {level}");
            Compared++;
        }

        // Each key must be reported as it was at some time during the query.
        private void CompareUnderWrites()
        {
            var (filter, matches) = ScannedQuery.Filter(random, depth: 1);
            List<List<Item>> states = [Scan()];
            var client = cluster.Connect(AnyNode, "linearizable");
            cluster.Laziness = 0.99;
            client.Begin($"FT.SEARCH i \"{filter}\" LIMIT 0 100 RETURN 1 n DIALECT 2");
            for (var i = 0; i < 6 && client.IsWaiting; i++)
            {
                Ask(Write());
                states.Add(Scan());
            }

            cluster.Laziness = 0;
            var reply = cluster.Await(client).Split(' ');
            states.Add(Scan());
            reply[0].ShouldBe($"{reply.Length / 3}", string.Join(' ', reply));
            var found = reply[1..].Chunk(3).ToDictionary(static h => h[0], static h => h[2], StringComparer.Ordinal);
            foreach (var key in Keys)
            {
                states.Select(state => $"{state.Find(item => item.Key == key && matches(item))?.Number}")
                    .ShouldContain(found.GetValueOrDefault(key, ""), StringComparer.Ordinal, $"{key} for {filter}");
            }

            Compared++;
        }

        private List<Item> Scan()
        {
            var values = Ask([.. Keys.Select(static key => $"HMGET {key} t n w v")]).Split(' ');
            values.Length.ShouldBe(4 * Keys.Length, string.Join(' ', values));
            return
            [
                .. from pair in Keys.Zip(values.Chunk(4))
                   let fields = pair.Second
                   where fields[1] != "(nil)"
                   select new Item(pair.First, fields[0], int.Parse(fields[1], null), fields[2], fields[3][0]),
            ];
        }
    }
}

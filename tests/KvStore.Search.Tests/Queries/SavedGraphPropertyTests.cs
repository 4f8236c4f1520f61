using KvStore.Commands.Tests.Routing;

namespace KvStore.Search.Tests.Queries;

/// <summary>In two dimensions and with a wide search, a sound graph finds the exact neighbours.</summary>
public sealed class SavedGraphPropertyTests
{
    private const string Digits = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

    private static readonly string[] Keys = [.. Enumerable.Range(1_000, 900).Select(static n => $"d{n}")];

    [Theory]
    [MemberData(nameof(ClusterPropertyTests.Seeds), MemberType = typeof(ClusterPropertyTests))]
    [Trait("Category", "Fuzz")]
    public void Neighbours_equal_a_plain_scan_after_restarts_with_stale_graphs(int seed)
    {
        using var cluster = new SearchCluster(TestGroups.OfDefaultGroup("n1", "n2", "n3"), seed);
        var random = new Random(seed);
        Ask("FT.CREATE i SCHEMA v VECTOR HNSW 10 TYPE UINT8 DIM 2 DISTANCE_METRIC L2 M 8 EF_RUNTIME 50");
        Put(Keys);
        for (var round = 0; round < 6; round++)
        {
            cluster.Run(300);
            cluster["n3"].HoldsGraphs = random.Next(2) == 0;
            Put(random.GetItems(Keys, random.Next(100, 300)));
            Ask($"FT.ALTER i SCHEMA ADD t{round} TAG").ShouldBe("OK");
            cluster.Evict("n1", random.Next(1, 1_000));
            Compare();

            cluster.Groups.Cluster.Crash(cluster.Groups.Cluster["n3"])();
            var replica = cluster.Groups.Add(cluster.Groups.Cluster["n3"]);
            cluster.Groups["n3"].Store.ServerInfo.Loading = true;
            cluster.RunUntil(() => replica.Ready);
            cluster.Run(1_000);
            cluster["n3"].Saved.Loads.ShouldBe(round + 1);
            Compare();
        }

        cluster.Groups["n1"].Replica.Status.Counters.Evicted.ShouldBePositive();

        string Ask(params string[] lines) => cluster.Ask(cluster.Connect("n3", "one"), lines);

        void Put(string[] keys) => keys.Select(key => $"HSET {key} v {random.GetString(Digits, 2)}")
            .Chunk(100).ToList().ForEach(lines => Ask(lines));

        void Compare()
        {
            var vectors = Keys.Select(static key => $"HGET {key} v").Chunk(100).SelectMany(l => Ask(l).Split(' '));
            List<(string Key, string At)> items = [.. Keys.Zip(vectors).Where(static p => p.Second != "(nil)")];
            foreach (var to in Enumerable.Range(0, 20).Select(_ => random.GetString(Digits, 2)))
            {
                var nearest = items.OrderBy(item => item.At.Zip(to, static (a, b) => (a - b) * (a - b)).Sum()).Take(5);
                Ask($"FT.SEARCH i \"*=>[KNN 5 @v $q]\" PARAMS 2 q {to} NOCONTENT DIALECT 2")
                    .ShouldBe($"5 {string.Join(' ', nearest.Select(static item => item.Key))}");
            }
        }
    }
}

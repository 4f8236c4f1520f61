using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Search.Tests.Queries;

public sealed class MemoryLimitTests
{
    private const long LimitBytes = 2 << 20;

    [Theory]
    [InlineData(EvictionPolicy.NoEviction)]
    [InlineData(EvictionPolicy.AllKeysLru)]
    public void Data_and_index_together_stay_near_the_limit(EvictionPolicy policy)
    {
        var settings = new ReplicaSettings { MemoryLimitBytes = LimitBytes, Eviction = policy };
        using var cluster = new SearchCluster(TestGroups.OfDefaultGroup(settings, "n1"));
        var client = cluster.Connect("n1");
        cluster.Ask(client, "FT.CREATE i SCHEMA t TAG n NUMERIC");
        foreach (var numbers in Enumerable.Range(0, 15_000).Chunk(100))
        {
            cluster.Ask(client, [.. numbers.Select(static n => $"HSET d{n} t tag{n} n {n}")]);
            cluster.Run(100);
        }

        var (data, index) = (cluster.Groups["n1"].Replica.Data.MemoryBytes, cluster["n1"].Service.Figures.Bytes);
        ((double)(data + index) / LimitBytes).ShouldBeInRange(0.7, 1.25);
        var keys = cluster.Ask(client, "DBSIZE");
        int.Parse(keys, provider: null).ShouldBeInRange(1_000, 14_000);
        cluster.Ask(client, "FT.SEARCH i * LIMIT 0 0").ShouldBe(keys);
    }

    [Fact]
    public void An_index_that_is_behind_causes_no_further_evictions()
    {
        var settings = new ReplicaSettings { MemoryLimitBytes = LimitBytes, Eviction = EvictionPolicy.AllKeysLru };
        using var cluster = new SearchCluster(TestGroups.OfDefaultGroup(settings, "n1"));
        var (client, padding) = (cluster.Connect("n1"), new string('x', 200));
        foreach (var numbers in Enumerable.Range(0, 4_000).Chunk(100))
            cluster.Ask(client, [.. numbers.Select(n => $"HSET d{n} t {padding}{n}")]);
        cluster.Ask(client, "FT.CREATE i SCHEMA t TAG");
        cluster.Run(300);
        cluster["n1"].HoldsIndexing = true;
        for (var i = 0; i < 20; i++)
        {
            cluster.Ask(client, "SET other value").ShouldBe("OK");
            cluster.Run(100);
        }

        int.Parse(cluster.Ask(client, "DBSIZE"), provider: null).ShouldBeInRange(500, 3_000);
    }
}

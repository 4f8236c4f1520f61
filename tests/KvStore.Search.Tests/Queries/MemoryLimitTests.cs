using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Search.Tests.Queries;

/// <summary>The texts have no word in common, so their index is several times their size.</summary>
public sealed class MemoryLimitTests
{
    private const long LimitBytes = 3 << 20;
    private const int Texts = 8_000;
    private const string Create = "FT.CREATE i SCHEMA w TEXT NOSTEM";
    private const string CountAll = "FT.SEARCH i * LIMIT 0 0";

    private static readonly string DeleteMost = $"DEL d{string.Join(" d", Enumerable.Range(0, 7_500))}";

    [Theory]
    [InlineData(EvictionPolicy.NoEviction, "one")]
    [InlineData(EvictionPolicy.NoEviction, "linearizable")]
    [InlineData(EvictionPolicy.AllKeysLru, "one")]
    [InlineData(EvictionPolicy.AllKeysLru, "linearizable")]
    public void An_import_that_outruns_the_index_fills_the_limit_and_no_more(EvictionPolicy policy, string level)
    {
        using var cluster = Start(policy, "n1");
        var client = cluster.Connect("n1", level);
        cluster.Ask(client, Create, CountAll);
        Import(cluster, client).Contains("OOM", StringComparison.Ordinal).ShouldBe(policy == EvictionPolicy.NoEviction);
        ShouldBeFull(cluster, "n1");
    }

    [Theory]
    [InlineData("n1")]
    [InlineData("n1", "n2", "n3")]
    public void A_new_index_evicts_only_the_documents_that_do_not_fit(params string[] nodes)
    {
        using var cluster = Start(EvictionPolicy.AllKeysLru, nodes);
        var client = cluster.Connect(nodes[^1]);
        Import(cluster, client);
        cluster.Ask(client, "DBSIZE", Create).ShouldBe($"{Texts} OK");
        foreach (var node in nodes)
        {
            ShouldBeFull(cluster, node);
            cluster.Ask(cluster.Connect(node), "HSET x w word").ShouldNotContain("OOM");
            ShouldBeFull(cluster, node);
        }
    }

    [Fact]
    public void An_index_that_is_stuck_neither_empties_the_cache_nor_stops_writes()
    {
        using var cluster = Start(EvictionPolicy.NoEviction, "n1");
        var client = cluster.Connect("n1");
        Import(cluster, client);
        BuildBeyondLimit(cluster, client);
        cluster["n1"].HoldsIndexing = true;
        cluster.Groups["n1"].Replica.Administration.ChangeMemoryLimit(LimitBytes, EvictionPolicy.AllKeysLru);
        for (var i = 0; i < 20; i++)
        {
            cluster.Ask(client, $"HSET x{i} w word").ShouldBe("1");
            cluster.Run(100);
        }

        cluster["n1"].HoldsIndexing = false;
        ShouldBeFull(cluster, "n1");
    }

    [Theory]
    [InlineData("DEL")]
    [InlineData("FT.DROPINDEX i")]
    [InlineData("FLUSHALL")]
    public void A_write_is_not_refused_for_memory_that_the_last_command_has_freed(string command)
    {
        using var cluster = Start(EvictionPolicy.NoEviction, "n1");
        var client = cluster.Connect("n1");
        Import(cluster, client);
        BuildBeyondLimit(cluster, client);
        cluster.Ask(client, "SET x 1").ShouldContain("OOM");
        cluster.Ask(client, command == "DEL" ? DeleteMost : command, "SET x 1").ShouldEndWith(" OK");
    }

    [Theory]
    [InlineData(LimitBytes, 0)]
    [InlineData(0, LimitBytes)]
    public void A_build_that_would_exhaust_the_machine_or_the_limit_pauses_until_there_is_room(
        long capacityBytes, long limitBytes)
    {
        var settings = new ReplicaSettings { CapacityBytes = capacityBytes, MemoryLimitBytes = limitBytes };
        using var cluster = new SearchCluster(TestGroups.OfDefaultGroup(settings, "n1"));
        var client = cluster.Connect("n1");
        Import(cluster, client);
        cluster.Ask(client, "FT.CREATE small PREFIX 1 d123 SCHEMA w TEXT", Create);
        cluster.Run(200);
        cluster.Ask(client, CountAll).ShouldContain("OOM index 'i' does not fit");
        cluster.Ask(client, "FT.SEARCH small * LIMIT 0 0").ShouldBe("11");
        cluster["n1"].Service.IsBuilding.ShouldBeFalse();
        cluster.Ask(client, DeleteMost).ShouldBe("7500");
        cluster.Ask(client, CountAll).ShouldBe("500");
    }

    private static SearchCluster Start(EvictionPolicy policy, params string[] nodes) =>
        new(TestGroups.OfDefaultGroup(new ReplicaSettings { MemoryLimitBytes = LimitBytes, Eviction = policy }, nodes));

    private static void BuildBeyondLimit(SearchCluster cluster, TestClient client)
    {
        var administration = cluster.Groups["n1"].Replica.Administration;
        administration.ChangeMemoryLimit(0, EvictionPolicy.NoEviction);
        cluster.Run(200);
        cluster.Ask(client, Create, CountAll).ShouldBe($"OK {Texts}");
        administration.ChangeMemoryLimit(LimitBytes, EvictionPolicy.NoEviction);
    }

    // Search gets a turn only while the client waits.
    private static string Import(SearchCluster cluster, TestClient client)
    {
        var random = new Random(1);
        return string.Concat(Enumerable.Range(0, Texts).Chunk(50)
            .Select(numbers => cluster.Ask(client, [.. numbers.Select(n => $"HSET d{n} w \"{Text()}\"")])));

        string Text() => string.Join(' ', Enumerable.Range(0, 15).Select(_ => random.GetString("abcdefghijklmno", 8)));
    }

    // Tombstones have taken up to an eighth of the limit.
    private static void ShouldBeFull(SearchCluster cluster, string node)
    {
        cluster.Run(1_000);
        var bytes = cluster.Groups[node].Replica.Data.MemoryBytes + cluster[node].Service.Figures.Bytes;
        ((double)bytes / LimitBytes).ShouldBeInRange(0.75, 1.1);
        var client = cluster.Connect(node);
        var keys = cluster.Ask(client, "DBSIZE");
        int.Parse(keys, provider: null).ShouldBeInRange(1_500, Texts - 1);
        cluster.Ask(client, CountAll).ShouldBe(keys);
    }
}

using KvStore.Commands.Tests.Routing;

namespace KvStore.Search.Tests.Queries;

public sealed class RestartTests
{
    private const int Documents = 600;
    private const string CountAll = "FT.SEARCH i * LIMIT 0 0";

    [Theory]
    [InlineData("one")]
    [InlineData("leader")]
    public void The_leader_answers_for_a_node_that_is_building_its_index(string level)
    {
        using var cluster = Filled(TestGroups.OfDefaultGroup("n1", "n2", "n3"), "n1");
        RestartWithoutIndexing(cluster, "n3");

        cluster.Ask(cluster.Connect("n3", level), "HSET new n 1", CountAll).ShouldBe($"1 {Documents + 1}");
    }

    [Fact]
    public void Another_group_turns_to_the_leader_of_such_a_node()
    {
        using var cluster = Filled(new(groups: 2, replicas: 3), "g1-1");
        RestartWithoutIndexing(cluster, "g2-3");

        // Connections are spread over the replicas of the other group.
        foreach (var node in (string[])["g1-2", "g1-2", "g1-2", "g2-3"])
            cluster.Ask(cluster.Connect(node, "one"), CountAll).ShouldBe($"{Documents}");
    }

    [Fact]
    public void The_read_of_a_cursor_turns_to_that_leader_too()
    {
        using var cluster = Filled(new(groups: 2, replicas: 3), "g1-1");
        RestartWithoutIndexing(cluster, "g2-3");
        var first = cluster.Ask(cluster.Connect("g1-2"), "FT.AGGREGATE i * SORTBY 1 @n WITHCURSOR COUNT 1");
        var id = first.Split(' ')[^1];

        for (var n = 1; n <= 3; n++)
            cluster.Ask(cluster.Connect("g1-2", "one"), $"FT.CURSOR READ i {id}").ShouldBe($"{Documents} n {n} {id}");
    }

    [Fact]
    public void Once_built_a_node_answers_itself_and_a_new_index_does_not_change_that()
    {
        using var cluster = Filled(TestGroups.OfDefaultGroup("n1", "n2", "n3"), "n1");
        RestartWithoutIndexing(cluster, "n3");
        var (parts, client) = (cluster.Groups["n3"].Store.Parts, cluster.Connect("n3", "one"));

        cluster["n3"].HoldsIndexing = false;
        cluster.RunUntil(() => !parts.IsRebuildingIndexes);
        client.Begin(CountAll).IsWaiting.ShouldBeFalse();
        cluster.Await(client).ShouldBe($"{Documents}");

        cluster["n3"].HoldsIndexing = true;
        cluster.Ask(client, "FT.CREATE j SCHEMA n NUMERIC").ShouldBe("OK");
        cluster.Run(500);
        (cluster["n3"].Service.IsBuilding, parts.IsRebuildingIndexes).ShouldBe((true, false));
    }

    private static SearchCluster Filled(TestGroups groups, string node)
    {
        var cluster = new SearchCluster(groups);
        cluster.Run(2_000);
        var client = cluster.Connect(node);
        cluster.Ask(client, "FT.CREATE i SCHEMA n NUMERIC").ShouldBe("OK");
        cluster.Ask(client, [.. Enumerable.Range(0, Documents).Select(static n => $"HSET d{n} n {n}")]);
        cluster.Run(1_000);
        return cluster;
    }

    private static void RestartWithoutIndexing(SearchCluster cluster, string node)
    {
        cluster.Groups.Cluster.Crash(cluster.Groups.Cluster[node])();
        var replica = cluster.Groups.Add(cluster.Groups.Cluster[node]);
        cluster.Groups[node].Store.ServerInfo.Loading = true;
        cluster[node].HoldsIndexing = true;
        cluster.RunUntil(() => replica.Ready);
        cluster.Run(12_000);
        cluster.Groups[node].Store.Parts.IsRebuildingIndexes.ShouldBeTrue();
    }
}

using KvStore.Commands.Tests.Routing;

namespace KvStore.Search.Tests.Queries;

/// <summary>Builds of indexes on a node on which every value is cold.</summary>
public sealed class ColdBuildTests
{
    private const int Keys = 300;

    [Theory]
    [InlineData("HSET d{0} n {0} unindexed x", "SCHEMA n NUMERIC")]
    [InlineData("JSON.SET d{0} $ [{0}]", "ON JSON SCHEMA $[0] AS n NUMERIC")]
    public void A_build_waits_for_the_indexed_values_while_clients_are_served(string write, string definition)
    {
        using var cluster = new SearchCluster(TestGroups.OfDefaultGroup(ColdFolder.AllCold, "n1"));
        cluster.Groups.OpenColdFolders("n1");
        var (node, client) = (cluster.Groups["n1"], cluster.Connect("n1"));
        cluster.Ask(client, [.. Enumerable.Range(0, Keys).Select(n => write.Replace("{0}", $"{n}"))]);
        cluster.Run(500);
        node.Folder!.IsStalled = true;

        cluster.Ask(client, $"FT.CREATE i {definition}").ShouldBe("OK");
        cluster.Run(1_000);
        cluster.Ask(client, "FT.INFO i").ShouldContain("indexing 1");
        node.Folder.IsStalled = false;

        cluster.Ask(client, "FT.SEARCH i '@n:[100 +inf]' LIMIT 0 0").ShouldBe($"{Keys - 100}");
        (node.Replica.Cold.Counters.Reads, node.Replica.Cold.Counters.BlockingReads).ShouldBe((Keys, 0));
    }
}

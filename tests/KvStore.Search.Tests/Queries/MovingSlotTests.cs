using KvStore.Commands.Tests.Routing;

namespace KvStore.Search.Tests.Queries;

public sealed class MovingSlotTests : IDisposable
{
    private const string Create = "FT.CREATE i SCHEMA n NUMERIC";
    private const string CountAll = "FT.SEARCH i * LIMIT 0 0";

    private readonly SearchCluster _cluster = new(new(groups: 2, replicas: 1));
    private readonly TestClient _client;

    public MovingSlotTests()
    {
        _client = _cluster.Connect("g1-1");
        _cluster.Ask(_client, [.. Enumerable.Range(0, 200).Select(static n => $"HSET d{n} n {n}")]);
    }

    [Fact]
    public void Each_document_is_counted_once_throughout_a_move()
    {
        _cluster.Groups.Cluster.Plan(entriesPerSecond: 50, "g2");
        // The index is built while keys have arrived that the group does not own yet.
        var importer = _cluster.Groups["g1-1"].Replica.Groups;
        _cluster.RunUntil(() => importer.Self.StrayKeys > 0);
        _cluster.Ask(_client, Create).ShouldBe("OK");
        for (var queries = 0; !_cluster.Groups.Cluster.IsAtRest; queries++)
        {
            queries.ShouldBeLessThan(1_000);
            _cluster.Ask(_client, CountAll).ShouldBe("200");
            _cluster.Run(100);
        }

        _cluster.Ask(_client, CountAll).ShouldBe("200");
    }

    [Fact]
    public void A_client_of_Redis_Cluster_gets_the_documents_of_all_groups()
    {
        _cluster.Groups["g1-1"].Store.ServerInfo.IsClusterMode = true;
        _cluster.Ask(_client, Create).ShouldBe("OK");
        _cluster.RunUntil(() => _cluster.Hosts.All(static host => host.Service.Figures.Indexes == 1));
        _cluster.Ask(_client, "FT.SEARCH i * SORTBY n LIMIT 98 3 NOCONTENT").ShouldBe("200 d98 d99 d100");
    }

    public void Dispose() => _cluster.Dispose();
}

using KvStore.Commands.Tests.Routing;

namespace KvStore.Search.Tests.Queries;

/// <summary>One node with the index <c>i</c>, and a client.</summary>
public abstract class SingleNodeSpec : IDisposable
{
    protected const string CountAll = "FT.SEARCH i * LIMIT 0 0";

    private protected SingleNodeSpec()
    {
        Client = Cluster.Connect("n1");
        Ask("FT.CREATE i PREFIX 1 d SCHEMA t TAG n NUMERIC w TEXT", CountAll).ShouldBe("OK 0");
    }

    private protected SearchCluster Cluster { get; } = new(TestGroups.OfDefaultGroup("n1"));

    private protected TestClient Client { get; }

    private protected ManualHost Host => Cluster["n1"];

    public void Dispose()
    {
        Cluster.Dispose();
        GC.SuppressFinalize(this);
    }

    protected string Ask(params string[] lines) => Cluster.Ask(Client, lines);

    protected void Fill(int count)
    {
        foreach (var numbers in Enumerable.Range(0, count).Chunk(100))
            Ask([.. numbers.Select(static n => $"HSET d{n} t x n {n}")]);
    }
}

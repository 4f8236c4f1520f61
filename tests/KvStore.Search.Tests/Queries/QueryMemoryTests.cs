using KvStore.Commands.Tests.Routing;
using KvStore.Search.Expressions;
using KvStore.Serving.Pipeline;

namespace KvStore.Search.Tests.Queries;

public sealed class QueryMemoryTests
{
    private const int Documents = 6_000;
    private const string Refusal = "ERR the results of running queries exceed";

    private const string GroupAll = "FT.AGGREGATE i * GROUPBY 1 @t REDUCE SUM 1 @n AS s SORTBY 2 @s DESC MAX 1";

    [Fact]
    public void An_aggregation_may_use_the_memory_that_is_free_and_no_more()
    {
        var budget = new MemoryBudget(heapLimitBytes: 8 << 20);
        using var cluster = new SearchCluster(TestGroups.OfDefaultGroup(["n1"], null, scripts: null, budget));
        var client = cluster.Connect("n1");
        cluster.Ask(client, "FT.CREATE i SCHEMA t TAG n NUMERIC");
        foreach (var numbers in Enumerable.Range(1, Documents).Chunk(500))
            cluster.Ask(client, [.. numbers.Select(static n => $"HSET d{n} t t{n} n {n}")]);
        cluster.Ask(client, GroupAll).ShouldEndWith($"t t{Documents} s {Documents}");

        budget.RoomBytes = static () => 2 << 20;
        cluster.Run(200);

        cluster.Ask(client, GroupAll).ShouldStartWith(Refusal);
        cluster.Ask(client, "FT.AGGREGATE i * GROUPBY 0 REDUCE COUNT 0 AS c").ShouldEndWith($"c {Documents}");
        budget.QueryBytes().ShouldBe(0);
    }

    [Fact]
    public void Computations_of_different_queries_share_the_memory_while_they_run()
    {
        var memory = new QueryMemory { LimitBytes = 10 << 20 };
        var (first, second) = (new QueryMemory.Share(memory), new QueryMemory.Share(memory));
        new Allowance(new Budget { Memory = first }).Allocate(6 << 20);
        var allowance = new Allowance(new Budget { Memory = second });
        allowance.Allocate(3 << 20);

        Should.Throw<SearchException>(() => allowance.Allocate(3 << 20)).Message.ShouldStartWith(Refusal);

        first.Add(3 << 20);
        first.Close();
        first.Add(1 << 20);
        memory.UsedBytes.ShouldBe(0);
    }
}

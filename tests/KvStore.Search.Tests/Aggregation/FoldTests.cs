using KvStore.Search.Aggregation;

namespace KvStore.Search.Tests.Aggregation;

public sealed class FoldTests
{
    [Theory]
    [InlineData("GROUPBY 1 @kind REDUCE SUM 1 @price REDUCE STDDEV 1 @price REDUCE TOLIST 1 @kind")]
    [InlineData("GROUPBY 0 REDUCE FIRST_VALUE 4 @kind BY @price DESC REDUCE RANDOM_SAMPLE 2 @price 3")]
    [InlineData("APPLY -@price AS cost SORTBY 2 @cost @kind MAX 3")]
    [InlineData("FILTER @price>1 LIMIT 1 2")]
    public void Memory_does_not_grow_with_the_documents(string clauses)
    {
        var shop = new Shop { Hashes = [.. Enumerable.Range(0, 3_000).Select(n => $"kind=c{n % 3} p={n}")] };
        var plan = shop.Parse(clauses).Plan;
        var fold = new Fold(plan);

        plan.IsScan.ShouldBeTrue();
        foreach (var page in shop.Select(plan.Selection).Items.Chunk(100))
        {
            fold.Add([.. page], new Budget());
            fold.Bytes.ShouldBeInRange(1, 1_500);
        }
    }

    [Theory]
    [InlineData("SUM", "1e17 1 1 1 -1e17 1 1e18 1 1 -1e18", "6")]
    [InlineData("SUM", "1e308 1e308 1", "inf")]
    [InlineData("STDDEV", "1700000000001 1700000000002 1700000000004", "1.52752523165")]
    public void Large_numbers_do_not_swallow_small_ones(string reducer, string numbers, string result) =>
        new Shop { Hashes = [.. numbers.Split(' ').Select(number => $"p={number}")] }
            .Run($"GROUPBY 0 REDUCE {reducer} 1 @price AS r").ShouldBe($"[1 [r {result}]]");

    [Theory]
    [InlineData("LOAD * APPLY upper(@name)", "")]
    [InlineData("SORTBY 1 @price LOAD *", "")]
    [InlineData("LOAD 1 tags FILTER @price>1 SORTBY 1 @kind APPLY upper(@name)", "p kind")]
    public void A_cursor_loads_in_advance_only_what_decides_its_documents(string clauses, string paths)
    {
        var load = new Shop().Parse(clauses + " WITHCURSOR").KeyPlan!.Selection.Load;

        (load.IsWhole, string.Join(' ', load.Values.Select(value => value.Path))).ShouldBe((false, paths));
    }
}

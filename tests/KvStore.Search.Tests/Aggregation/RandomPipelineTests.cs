namespace KvStore.Search.Tests.Aggregation;

[Trait("Category", FuzzRuns.Category)]
public sealed class RandomPipelineTests
{
    private readonly Random _random = new(63);

    [Fact]
    public void Random_pipelines_return_the_same_rows_as_LINQ()
    {
        for (var run = 0; run < FuzzRuns.Of(10_000); run++)
        {
            var items = new int[_random.Next(30)]
                .Select(_ => new Item($"c{_random.Next(6)}", _random.Next(6) == 0 ? null : _random.Next(-5, 15)))
                .ToArray();
            var shop = new Shop { Hashes = [.. items.Select(i => $"kind={i.Kind}{i.Price?.ToString(" p=0; p=-0")}")] };
            var clauses = "LOAD 2 kind price";
            for (var steps = _random.Next(1, 5); steps > 0; steps--)
            {
                var (clause, result) = NextStep(items);
                (clauses, items) = ($"{clauses} {clause}", [.. result]);
            }

            var rows = items.Select(i => i.Price is null ? $" [kind {i.Kind}]" : $" [kind {i.Kind} price {i.Price}]");
            string.Concat(shop.Run(clauses)[1..^1].SkipWhile(char.IsDigit)).ShouldBe(string.Concat(rows), clauses);
            shop.Run(clauses + " GROUPBY 0 REDUCE COUNT 0 AS n")
                .ShouldBe(items is [] ? "[0]" : $"[1 [n {items.Length}]]", clauses);
        }
    }

    [Fact]
    public void Mutated_requests_are_answered_or_refused()
    {
        string[] clauses =
        [
            "LOAD *", "LOAD 4 __key tags AS price", "APPLY split(@kind,'u') AS kind", "APPLY @price/0 AS price",
            "FILTER @kind>@price", "SORTBY 3 @kind DESC @price MAX 2", "LIMIT 1 2147483647", "ADDSCORES",
            "GROUPBY 1 @kind REDUCE RANDOM_SAMPLE 2 @kind 3 AS price", "GROUPBY 0 REDUCE COUNT 0",
            "GROUPBY 1 @price REDUCE FIRST_VALUE 3 @kind BY @price AS kind REDUCE QUANTILE 2 @price 0.5",
            "WITHCURSOR COUNT 1 MAXIDLE 1",
        ];
        string[] words = [.. clauses.SelectMany(clause => clause.Split(' ')), "", "@", "-1", "nan", "1e99", "\xff\0"];
        var (shop, runs, refused) = (new Shop(), FuzzRuns.Of(30_000), 0);
        for (var run = 0; run < runs; run++)
        {
            var request = string.Join(' ', _random.GetItems(clauses, _random.Next(1, 5))
                .SelectMany(clause => clause.Split(' '))
                .SelectMany(word => _random.Next(15) == 0 ? _random.GetItems(words, _random.Next(3)) : [word]));
            if (Record.Exception(() => shop.Run(request)) is not { } error)
                continue;
            error.ShouldBeOfType<SearchException>(request);
            refused++;
        }
        refused.ShouldBeInRange(runs / 5, runs * 4 / 5);
    }

    // "FILTER 1" keeps a sort or a limit from merging with the next one.
    private (string Clause, IEnumerable<Item> Result) NextStep(Item[] items)
    {
        var (skip, n) = (_random.Next(3), _random.Next(1, 12));
        var pricedFirst = items.OrderBy(i => i.Price is null);
        return _random.Next(10) switch
        {
            0 => ($"FILTER @price<{n}||@kind=='c1'", items.Where(i => i.Price < n || i.Kind == "c1")),
            1 => ($"APPLY 2-@price%{n} AS price", items.Select(i => i with { Price = 2 - (i.Price % n) })),
            2 => ($"LIMIT {skip} {n} FILTER 1", items.Skip(skip).Take(n)),
            3 => ($"SORTBY 1 @price LIMIT {skip} {n} FILTER 1", pricedFirst.ThenBy(i => i.Price).Skip(skip).Take(n)),
            4 => ($"SORTBY 2 @price DESC MAX {n} FILTER 1", pricedFirst.ThenBy(i => -i.Price).Take(n)),
            5 => ("SORTBY 3 @price @kind DESC FILTER 1",
                pricedFirst.ThenBy(i => i.Price).ThenByDescending(i => i.Kind).Take(10)),
            6 => Grouped("SUM 1 @price", prices => prices.Sum()),
            7 => Grouped("MAX 1 @price", prices => prices.Max()),
            8 => Grouped("COUNT_DISTINCT 1 @price", prices => prices.Distinct().Count()),
            _ => Grouped("QUANTILE 2 @price 0.5", prices => prices.Order().ElementAt((prices.Count() - 1) / 2)),
        };

        (string, IEnumerable<Item>) Grouped(string reducer, Func<IEnumerable<int?>, int?> reduce) => (
            $"FILTER exists(@price) GROUPBY 1 @kind REDUCE {reducer} AS price",
            items.Where(i => i.Price is not null)
                .GroupBy(i => i.Kind, i => i.Price, (kind, prices) => new Item(kind, reduce(prices))));
    }

    private sealed record Item(string Kind, int? Price);
}

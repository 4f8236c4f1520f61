using KvStore.Protocol.Resp;
using KvStore.Search.Aggregation;
using KvStore.Search.Expressions;

namespace KvStore.Search.Tests.Aggregation;

public sealed class AggregateTests
{
    private readonly Shop _shop = new();

    [Theory]
    [InlineData("VERBATIM", "[4 [] [] [] []]")]
    [InlineData("LIMIT 0 0", "[4]")]
    [InlineData("LOAD 5 @__key price AS cost tags LIMIT 1 2", "[4 [__key k01 cost 3 tags b] [__key k02]]")]
    [InlineData("LOAD * FILTER @tags=='b'", "[1 [tags b kind fruit name apple p 3.0]]")]
    [InlineData("APPLY @price*2 LIMIT 1 2", "[4 [price 3 @price*2 6] []]")]
    [InlineData("APPLY -@price AS price SORTBY 1 @price MAX 1", "[4 [price -10]]")]
    [InlineData("SORTBY 2 @price DESC", "[4 [price 10] [price 8] [price 3] []]")]
    [InlineData("LIMIT 0 1 SORTBY 1 @name", "[4 [name apple]]")]
    [InlineData("LOAD 1 name SORTBY 1 @name MAX 1", "[4 [name Pear]]")]
    [InlineData("SORTBY 2 @kind @price LIMIT 1 2147483647", "[4 [kind fruit price 10] [kind nut price 8] []]")]
    [InlineData("SORTBY 2 @__score DESC MAX 1 ADDSCORES", "[4 [__score 3]]")]
    [InlineData("SCORER TFIDF GROUPBY 0 REDUCE COUNT 0 AS n", "[1 [n 4]]")]
    [InlineData("GROUPBY 1 @kind REDUCE COUNT 0 AS n", "[3 [kind fruit n 2] [kind null n 1] [kind nut n 1]]")]
    [InlineData("GROUPBY 1 @kind GROUPBY 0 REDUCE count 0", "[1 [__generated_aliascount 3]]")]
    [InlineData("GROUPBY 0 REDUCE QUANTILE 2 @price 0.5", "[1 [__generated_aliasquantileprice,0.5 8]]")]
    [InlineData("GROUPBY 0 REDUCE COUNT 0 AS n APPLY @n+1 AS m", "[1 [n 4 m 5]]")]
    [InlineData("LIMIT 1 2 GROUPBY 0 REDUCE COUNT 0 AS n", "[1 [n 2]]")]
    [InlineData("LOAD 1 tags APPLY split(@tags) AS t GROUPBY 1 @t", "[3 [t a] [t b] [t null]]")]
    [InlineData("LOAD * APPLY split(@tags) AS t GROUPBY 0 REDUCE TOLIST 1 t AS t", "[1 [t [a b]]]")]
    public void A_pipeline_has_its_reply(string clauses, string reply) => _shop.Run(clauses).ShouldBe(reply);

    [Theory]
    [InlineData("COUNT_DISTINCT 1 @kind", "2", "0")]
    [InlineData("COUNT_DISTINCTISH 1 @kind", "2", "0")]
    [InlineData("SUM 1 @price", "21", "nan")]
    [InlineData("AVG 1 @price", "7", "nan")]
    [InlineData("MIN 1 @price", "3", "inf")]
    [InlineData("MAX 1 @price", "10", "-inf")]
    [InlineData("STDDEV 1 price", "3.60555127546", "0")]
    [InlineData("QUANTILE 2 @price 0", "3", "nan")]
    [InlineData("QUANTILE 2 @price 1", "10", "nan")]
    [InlineData("TOLIST 1 @price", "[10 3 8]", "[]")]
    [InlineData("FIRST_VALUE 1 @price", "10", "null")]
    [InlineData("FIRST_VALUE 3 @name BY @price", "apple", "salt")]
    [InlineData("FIRST_VALUE 4 @name BY @kind DESC", "pecan", "salt")]
    public void A_reducer_has_a_result_with_and_without_values(string reducer, string ofAll, string ofNone)
    {
        _shop.Run($"GROUPBY 0 REDUCE {reducer} AS r").ShouldBe($"[1 [r {ofAll}]]");
        _shop.Run($"LIMIT 2 1 GROUPBY 0 REDUCE {reducer} AS r").ShouldBe($"[1 [r {ofNone}]]");
    }

    [Fact]
    public void Repeated_samples_give_every_pair_of_different_rows() =>
        new int[60].Select(_ => _shop.Run("GROUPBY 0 REDUCE RANDOM_SAMPLE 2 @price 2 AS r")[7..^3]).Distinct()
            .ShouldBe(["10 3", "10 8", "3 10", "3 8", "8 10", "8 3"], ignoreOrder: true);

    [Fact]
    public void The_distance_of_a_KNN_query_is_a_property() =>
        _shop.Run("LOAD 1 d APPLY 1-@d AS s LIMIT 0 1 PARAMS 2 q aaaa DIALECT 2", "*=>[KNN 4 @v $q AS d]")
            .ShouldBe("[4 [d 0.25 s 0.75]]");

    [Fact]
    public void A_reply_in_RESP3_is_a_map() => _shop.Run("LOAD 1 kind LIMIT 0 1", format: ReplyFormat.Resp3).ShouldBe(
        "{attributes [] format STRING results [{extra_attributes {kind fruit} values []}] total_results 4 warning []}");

    [Theory]
    [InlineData("GROUPBY 0 REDUCE COUNT 0", 0, "")]
    [InlineData("LOAD 1 __key LIMIT 2 3", 5, "")]
    [InlineData("APPLY upper(@kind) SORTBY 1 @price", 10, "kind p")]
    [InlineData("FILTER @price>1 LIMIT 0 1", int.MaxValue, "p")]
    [InlineData("LOAD * GROUPBY 1 @tags", int.MaxValue, "tags")]
    public void Only_the_needed_hits_and_fields_are_loaded(string clauses, int limit, string paths)
    {
        var selection = _shop.Parse(clauses).Selection;

        (selection.Limit, selection.Load.IsWhole, selection.NeedsScores).ShouldBe((limit, false, false));
        string.Join(' ', selection.Load.Values.Select(value => value.Path)).ShouldBe(paths);
    }

    [Theory]
    [InlineData("APPLY @tags", "Property `tags` not loaded")]
    [InlineData("GROUPBY 1 @kind FILTER @price", "Property `price` not loaded")]
    [InlineData("GROUPBY 2 @kind @kind", "specified more than once")]
    [InlineData("GROUPBY 0 LOAD *", "LOAD must come before GROUPBY")]
    [InlineData("GROUPBY 65", "GROUPBY")]
    [InlineData("GROUPBY 0 REDUCE HLL 1 @kind", "REDUCE HLL is not supported")]
    [InlineData("GROUPBY 0 REDUCE COUNT 1 @kind", "too many arguments")]
    [InlineData("GROUPBY 0 REDUCE QUANTILE 2 @price 2", "QUANTILE")]
    [InlineData("SORTBY 1 @kind SORTBY 1 @name", "Multiple SORTBY")]
    [InlineData("SCORER HAMMING ADDSCORES", "SCORER HAMMING is not supported")]
    [InlineData("WITHSCHEMA", "WITHSCHEMA is not supported")]
    public void A_bad_request_is_refused(string clauses, string error) =>
        Should.Throw<SearchException>(() => _shop.Parse(clauses)).Message.ShouldContain(error);

    [Fact]
    public void Dialect_3_is_refused_where_it_would_load_JSON_values_as_arrays()
    {
        var shop = new Shop { Schema = _shop.Schema with { IsJson = true } };

        Should.Throw<SearchException>(() => shop.Parse("LOAD * DIALECT 3")).Message.ShouldContain("DIALECT 3");
    }

    [Fact]
    public void The_size_of_a_pipeline_is_bounded()
    {
        A_bad_request_is_refused(string.Join(' ', Enumerable.Repeat("FILTER 1", 129)), "128 steps");
        A_bad_request_is_refused("LOAD 1 " + new string('a', 70_000), "65536 bytes");
        A_bad_request_is_refused("LOAD 1025 " + string.Join(' ', Enumerable.Range(0, 1025)), "1024 properties");
    }

    [Theory]
    [InlineData("format('%s%s', @p{0}, @p{0})", 0)]
    [InlineData("split('a,b')", 16)]
    public void Values_and_groups_that_double_with_each_step_reach_the_memory_bound(string expression, int keys)
    {
        var pipeline = new Pipeline(new HitColumns(_shop.Schema, null, hasScores: false), seed: 1);
        pipeline.Apply("'0123456789'", "p0");
        for (var i = 0; i < 16; i++)
            pipeline.Apply(string.Format(expression, i), $"p{i + 1}");
        pipeline.Group([.. Enumerable.Range(1, keys).Select(i => $"p{i}")], []);
        var plan = pipeline.Build(new(new Query.All()));

        Should.Throw<SearchException>(() => plan.Run(new(1, [new("k")]), new Allowance(new Budget(), 1 << 20)))
            .Message.ShouldContain("more than 1 MiB");
    }

    [Fact]
    public void An_answer_can_be_repeated_wherever_its_budget_ran_out()
    {
        var request = _shop.Parse("APPLY @price*2 AS price GROUPBY 1 @kind REDUCE SUM 1 @price AS s SORTBY 1 @s MAX 2");
        var (hits, whole) = (_shop.Select(request.Selection), new Budget());
        var first = Shop.Written(request.Answer(hits, whole));

        for (var steps = 0; steps < whole.Steps; steps++)
            Should.Throw<TimeoutException>(() => request.Answer(hits, new Budget(steps)));

        whole.Steps.ShouldBePositive();
        Shop.Written(request.Answer(hits, new Budget())).ShouldBe(first);
    }
}

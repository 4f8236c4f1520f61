using KvStore.Search.Indexing;
using KvStore.Search.Language;

namespace KvStore.Search.Tests.Indexing;

public sealed class DocumentIndexTests
{
    private static readonly Field Title = new(0, "title", "title", FieldType.Text) { Weight = 3 };
    private static readonly Field Body = new(1, "body", "body", FieldType.Text);
    private static readonly Field Tag = new(2, "tag", "tag", FieldType.Tag) { Separator = ',' };
    private static readonly Field Number = new(3, "number", "number", FieldType.Numeric);

    private readonly DocumentIndex _index = new(new("i", [Title, Body, Tag, Number]));

    [Fact]
    public void An_optional_word_adds_to_the_score()
    {
        _index.Apply([Article("a", "", "foo baz"), Article("b", "", "foo bar")]);
        Find(new Query.And([Word("foo"), new Query.Optional(Word("bar"))]))
            .Select(hit => (hit.Key, Math.Round(hit.Score, 3))).ShouldBe([("b", 0.875), ("a", 0.182)]);
    }

    [Fact]
    public void A_score_is_BM25_with_the_weights_of_field_clause_and_document()
    {
        _index.Apply([Article("a", "foo", "foo the bar") with { Score = 0.5 }, Article("b", "", "baz")]);
        // The frequency is 4, the length 5 and the average length 3.
        var bm25 = Math.Log(2) * 4 * 2.2 / (4 + (1.2 * (0.25 + (0.75 * 5 / 3))));
        Find(new Query.Weighted(Word("foo"), 7)).Single().Score.ShouldBe(7 * 0.5 * bm25, 1e-12);
    }

    // The frequencies are 4 and 1, the older IDFs 2 and 1, the length 6, its average 3.5 and the words' distance 2.
    [Theory]
    [InlineData("BM25", "foo bar", 0.5 * ((2 * 4 / (4 + 2.7)) + (1 / (1 + 2.7))) / 2)]
    [InlineData("TFIDF", "foo bar", 0.5 * 9 / 4 / 2)]
    [InlineData("tfidf", "foo|none", 0.5 * 8 / 4)]
    [InlineData("TFIDF.DOCNORM", "foo bar", 0.5 * 9 / 6 / 2)]
    [InlineData("DISMAX", "foo bar", 5)]
    [InlineData("DISMAX", "foo|bar", 4)]
    [InlineData("DOCSCORE", "foo", 0.5)]
    [InlineData("BM25STD.TANH", "foo", 0.12976)]
    public void Each_scorer_has_its_formula(string scorer, string query, double score)
    {
        _index.Apply([Article("a", "foo", "foo baz bar") with { Score = 0.5 }, Article("b", "", "bar")]);
        var request = SearchRequest.Parse(new("i", [Title, Body]), ["FT.SEARCH", "i", query, "SCORER", scorer]);
        _index.Select(request.Selection, null, new()).Items.Single(hit => hit.Key == "a").Score.ShouldBe(score, 1e-5);
    }

    [Fact]
    public void The_rarest_word_of_a_prefix_ranks_first()
    {
        _index.Apply([Article("a", "", "cart"), Article("b", "", "cart"), Article("z", "", "carbon")]);
        Find(Word("") with { Pattern = new("car", PatternKind.Prefix) })[0].Key.ShouldBe("z");
    }

    [Fact]
    public void The_queried_inflection_outranks_a_rarer_one()
    {
        _index.Apply([Article("a", "", "runs"), Article("b", "", "running"), Article("c", "", "running")]);
        Find(Word("running")).Select(hit => hit.Key).ShouldBe(["b", "c", "a"]);
    }

    [Fact]
    public void Text_that_is_not_sortable_is_sorted_by_its_start()
    {
        _index.Apply([Article("a", "", new string('X', 300))]);
        _index.Select(new(new Query.All()) { Order = new(OrderKind.Field, Field: Body) }, null, new())
            .Items.Single().SortText.ShouldBe(new string('X', 256));
    }

    [Fact]
    public void The_work_of_a_selective_query_does_not_grow_with_the_index()
    {
        var (rare, common) = (new Query.Tag(Tag, new("t0007")), new Query.Tag(Tag, new("all")));
        Query[] queries =
        [
            rare,
            new Query.And([new Query.Range(Number, 0, 1e9), new Query.Not(Word("foo")), rare]),
            new Query.And([common, new Query.Range(Number, 10, 20)]),
            new Query.Tag(Tag, new("t001", PatternKind.Prefix)),
        ];
        Fill(300);
        var before = queries.Select(Steps).ToList();
        Fill(3000);
        queries.Select(Steps).ShouldBe(before);
    }

    [Fact]
    public void A_prefix_is_not_cut_off_but_the_budget_can_end_it_at_any_stage()
    {
        Fill(1000);
        var query = new Query.Tag(Tag, new("t", PatternKind.Prefix));
        Find(query).Count.ShouldBe(1000);
        for (var steps = Steps(query) - 1; steps > 100; steps /= 2)
            Should.Throw<TimeoutException>(() => _index.Select(new(query), null, new(steps)));
    }

    [Fact]
    public void Memory_is_released_as_documents_are_removed()
    {
        Fill(3000);
        var full = _index.Bytes;
        Remove(Enumerable.Range(0, 3000).Where(i => i % 10 > 0));
        _index.Bytes.ShouldBeInRange(full / 10, full / 4);
        Remove(Enumerable.Range(0, 3000));
        _index.Bytes.ShouldBeInRange(0, 12_000);
        (_index.Count, _index.Terms).ShouldBe((0, 0));
    }

    [Fact]
    public void Sorting_long_values_counts_their_bytes()
    {
        FieldValues[] values = [default, default, One(new string('x', 100_000)), default];
        _index.Apply([new("a", values), new("b", values)]);
        var sorted = new Selection(new Query.All()) { Order = new(OrderKind.Field, Field: Tag) };
        Should.Throw<TimeoutException>(() => _index.Select(sorted, null, new(500)));
    }

    [Fact]
    public void Nested_weights_do_not_overflow()
    {
        _index.Apply([Article("a", "foo", "") with { Score = 0 }]);
        Find(new int[40].Aggregate((Query)Word("foo"), (part, _) => new Query.Weighted(part, 1e9)))
            .Single().Score.ShouldBe(0);
    }

    [Fact]
    public void The_expansions_of_all_clauses_are_bounded_together()
    {
        Fill(1000);
        var tags = Enumerable.Repeat(new Query.Tag(Tag, new("t", PatternKind.Prefix)), 4000);
        Should.Throw<SearchException>(() => Find(new Query.Or([.. tags, Word("w1")])))
            .Message.ShouldContain("more than 4000000 terms");
    }

    private static FieldValues One<T>(T value) => new(new[] { value });

    private static Document Article(string key, string title, string body) =>
        new(key, [One(title), One(body), default, default]);

    private static Query.Word Word(string text) => new([Title, Body], new(text), IsStemmed: true);

    private void Fill(int count) => _index.Apply([.. Enumerable.Range(0, count)
        .Select(i => new Document($"k{i}", [default, One($"Some w{i}"), One($"all,t{i:D4}"), One<double>(i)]))]);

    private void Remove(IEnumerable<int> keys) => _index.Apply([.. keys.Select(i => new Document($"k{i}", null))]);

    private List<Hit> Find(Query query) => _index.Select(new(query), null, new()).Items;

    private long Steps(Query query)
    {
        var budget = new Budget();
        _index.Select(new(query), null, budget).Total.ShouldBePositive();
        return budget.Steps;
    }
}

using KvStore.Search.Indexing;

namespace KvStore.Search.Tests.Indexing;

public sealed class IndexPropertyTests
{
    [Theory]
    [Trait("Category", FuzzRuns.Category)]
    [InlineData(1)]
    [InlineData(2)]
    public void An_index_finds_what_a_scan_finds_and_scores_like_a_new_index(int seed)
    {
        var random = new Random(seed);
        var documents = new RandomDocuments(random, keys: 100);
        var queries = new RandomQueries(random, documents);
        Dictionary<string, Document> stored = [];
        var index = new DocumentIndex(RandomDocuments.Schema);
        for (var round = 0; round < FuzzRuns.Of(80); round++)
        {
            var removals = round % 3 == 2 ? 9 : 1;
            var changes = documents.Some(
                100, 300, () => random.Next(10) < removals ? new(documents.Key(), null) : documents.Next());
            index.Apply(changes);
            foreach (var change in changes)
                stored[change.Key] = change;
            var fresh = new DocumentIndex(RandomDocuments.Schema);
            fresh.Apply([.. stored.Values.Reverse()]);
            (index.Count, index.Terms).ShouldBe((fresh.Count, fresh.Terms));

            Func<string, bool>? isVisible = round % 2 == 0 ? null : key => key[^1] > '2';
            var visible = stored.Values.Where(d => d.Fields is not null && isVisible?.Invoke(d.Key) != false).ToList();
            var tags = RandomDocuments.Schema.Find("tags")!;
            index.TagValues(tags, isVisible, new())
                .ShouldBe(visible.SelectMany(d => PlainScan.TagsOf(d, tags)).Distinct().Order(StringComparer.Ordinal));
            foreach (var selection in documents.Some(60, 60, queries.NextSelection))
            {
                var found = index.Select(selection with { NeedsScores = false }, isVisible, new());
                ShouldAgree(found, PlainScan.Select(visible, selection), selection);
                var scored = selection with { Order = Order.ByScore };
                ShouldAgree(index.Select(scored, isVisible, new()), fresh.Select(scored, isVisible, new()), scored);
            }
        }
    }

    [Theory]
    [Trait("Category", FuzzRuns.Category)]
    [InlineData(1)]
    [InlineData(3)]
    public void Pages_and_sorted_reads_agree_with_a_full_query_and_a_scan(int maxValues)
    {
        var random = new Random(maxValues);
        var documents = new RandomDocuments(random, keys: 600, maxValues);
        var queries = new RandomQueries(random, documents);
        var (index, stored) = (new DocumentIndex(RandomDocuments.Schema), new Dictionary<string, Document>());
        for (var round = 0; round < FuzzRuns.Of(150); round++)
        {
            foreach (var change in documents.Some(20, 60, documents.Next))
                index.Apply([stored[change.Key] = random.Next(4) > 0 ? change : new(change.Key, null)]);
            Func<string, bool>? isVisible = round % 3 > 0 ? null : key => key[^1] > '2';
            var visible = stored.Values.Where(d => d.Fields is not null && isVisible?.Invoke(d.Key) != false);
            var order = new Order(OrderKind.Field, round % 2 == 0, RandomDocuments.Schema.Fields[random.Next(4, 6)]);
            var selection = queries.NextSelection() with { Nearest = null, Order = order, Limit = int.MaxValue };
            var all = index.Select(selection, isVisible, new());
            var unscored = all with { Items = all.Items.ConvertAll(hit => hit with { Score = 0 }) };
            ShouldAgree(unscored, PlainScan.Select(visible, selection), selection);

            List<Hit> paged = [];
            for (int? from = 0; from is not null;)
            {
                var count = random.Next(1, 100);
                (var page, from) = index.Page(selection, from.Value, count, isVisible, new());
                page.Count.ShouldBeInRange(from is null ? 0 : count, count);
                paged.AddRange(page);
            }

            ShouldAgree(new(paged.Count, [.. paged.Order(order)]), all, selection);
            var limit = random.Next(1, 20);
            var first = index.Select(selection with { Limit = limit, NeedsTotal = false }, isVisible, new());
            first.Items.ShouldBe(all.Items.Take(limit), selection.ToString());
            first.Total.ShouldBeInRange(first.Items.Count, all.Total);
        }
    }

    [Fact]
    public void A_clause_scores_alike_whether_it_lists_or_tests_documents()
    {
        var random = new Random(1);
        var documents = new RandomDocuments(random, keys: 100);
        var (queries, index) = (new RandomQueries(random, documents), new DocumentIndex(RandomDocuments.Schema));
        index.Apply(documents.Some(200, 200, documents.Next));
        foreach (var query in documents.Some(500, 500, () => queries.Next(random.Next(3))))
        {
            var listed = new Selection(query) { Scoring = documents.Pick([Scoring.Bm25, Scoring.DisMax]) };
            var tested = listed with { Query = new Query.Optional(query) };
            Assert.True(Scored(listed).SequenceEqual(Scored(tested)), query.ToString());
        }

        List<Hit> Scored(Selection selection) => index.Select(selection, null, new()).Items.FindAll(h => h.Score > 0);
    }

    [Fact]
    public void An_extended_index_has_the_new_fields_of_the_documents_that_were_applied_again()
    {
        var (random, schema) = (new Random(1), RandomDocuments.Schema);
        var documents = new RandomDocuments(random, keys: 60);
        var queries = new RandomQueries(random, documents);
        for (var known = 0; known < schema.Fields.Count; known++)
        {
            Document[] stored = [.. documents.Some(80, 80, documents.Next).DistinctBy(d => d.Key)];
            var index = new DocumentIndex(schema with { Fields = [.. schema.Fields.Take(known)] });
            index.Apply([.. stored.Select(d => d with { Fields = d.Fields![..known] })]);
            index.Extend(schema);
            index.Apply(stored.AsSpan(20));
            // Neither present nor missing.
            var unread = schema.Fields.Skip(known).Select(_ => new FieldValues(Array.Empty<string>()));
            for (var i = 0; i < 20; i++)
                stored[i] = stored[i] with { Fields = [.. stored[i].Fields![..known], .. unread] };
            var fresh = new DocumentIndex(schema);
            fresh.Apply(stored);
            foreach (var selection in documents.Some(50, 50, queries.NextSelection))
            {
                var found = index.Select(selection with { NeedsScores = false }, null, new());
                ShouldAgree(found, PlainScan.Select(stored, selection), selection);
                ShouldAgree(index.Select(selection, null, new()), fresh.Select(selection, null, new()), selection);
            }
        }
    }

    private static void ShouldAgree(Hits actual, Hits expected, Selection selection)
    {
        if (actual.Total == expected.Total && actual.Items.SequenceEqual(expected.Items))
            return;
        actual.Total.ShouldBe(expected.Total, selection.ToString());
        actual.Items.ShouldBe(expected.Items, selection.ToString());
    }
}

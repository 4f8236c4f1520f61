using KvStore.Search.Indexing;
using KvStore.Search.Indexing.Storage;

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

    [Fact]
    public void A_tree_agrees_with_a_sorted_set_as_it_grows_and_shrinks()
    {
        const int range = 16_000;
        var (random, tree, set) = (new Random(1), new BTree<int>(), new SortedSet<int>());
        foreach (var additions in (int[])[9, 0, 5, 1])
        {
            for (var i = 0; i < 3 * range; i++)
            {
                var item = random.Next(range) - 100;
                Assert.True(tree.Contains(item) == set.Contains(item));
                var isAdded = random.Next(10) < additions;
                Assert.True(isAdded ? tree.Add(item) == set.Add(item) : tree.Remove(item) == set.Remove(item));
            }

            List<int> items = [];
            var from = random.Next(range / 2);
            tree.Visit(from, item =>
            {
                items.Add(item);
                return true;
            });
            items.SequenceEqual(set.GetViewBetween(from, range)).ShouldBeTrue();
            tree.Estimate(from, range).ShouldBeInRange(items.Count / 2, items.Count * 2);
            tree.Bytes.ShouldBeLessThan(set.Count * 16);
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

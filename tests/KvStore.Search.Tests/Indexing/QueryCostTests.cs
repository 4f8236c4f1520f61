using KvStore.Search.Indexing;
using KvStore.Search.Language;

namespace KvStore.Search.Tests.Indexing;

public sealed class QueryCostTests
{
    private static readonly IndexSchema Schema = new("i", [
        new(0, "body", "body", FieldType.Text),
        new(1, "n", "n", FieldType.Numeric),
        new(2, "ties", "ties", FieldType.Numeric),
    ]);

    private static readonly Document[] Documents =
    [
        .. Enumerable.Range(0, 9_000).Select(i => new Document($"k{i}",
        [
            new(new[] { $"w{i % 40} w{i % 23} x{i % 2}" }), new(new double[] { i }), new(new double[] { i % 3 }),
        ])),
    ];

    private static readonly DocumentIndex Index = new(Schema);

    static QueryCostTests() => Index.Apply(Documents);

    [Theory]
    [InlineData("*", "SORTBY n", 9_000)]
    [InlineData("*", "SORTBY n DESC WITHOUTCOUNT", 9_000)]
    [InlineData("*", "SORTBY ties", 9_000)]
    [InlineData("*", "SORTBY ties DESC", 9_000)]
    [InlineData("x1", "SORTBY n DESC WITHOUTCOUNT VERBATIM", 10)]
    [InlineData("@n:[-inf (4000]", "SORTBY n DESC WITHOUTCOUNT", 10)]
    public void The_first_page_by_a_number_reads_few_documents(string query, string options, int total)
    {
        var selection = Parse(query, options);
        var hits = Index.Select(selection, null, new(maxSteps: 1_000));
        hits.Items.ShouldBe(PlainScan.Select(Documents, selection).Items);
        hits.Total.ShouldBe(total);
    }

    [Fact]
    public void A_union_costs_at_most_the_sum_of_its_words()
    {
        var words = Enumerable.Range(0, 20).Select(i => $"w{i}").ToList();
        var sum = new Budget();
        words.ForEach(word => Index.Select(Parse(word), null, sum));
        Index.Select(Parse(string.Join('|', words)), null, new(sum.Steps))
            .Total.ShouldBe(Enumerable.Range(0, Documents.Length).Count(i => i % 40 < 20 || i % 23 < 20));
    }

    [Theory]
    [InlineData("*")]
    [InlineData("w30 x0")]
    [InlineData("w1*")]
    [InlineData("@ties:[1 1]")]
    [InlineData("@n:[8900 8920]")]
    public void A_page_does_not_read_the_other_pages(string query) =>
        Index.Page(Parse(query), 5_000, 10, null, new(maxSteps: 1_000)).Hits.Count.ShouldBe(10);

    [Fact]
    public void Unchanged_text_is_not_split_again()
    {
        var index = new DocumentIndex(Schema);
        Document[] document = [new("k", [new(new[] { string.Join(' ', Enumerable.Range(0, 500)) }), default, default])];
        index.Apply(document);
        var before = GC.GetAllocatedBytesForCurrentThread();
        index.Apply(document);
        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(500);
    }

    private static Selection Parse(string query, string options = "NOCONTENT") =>
        SearchRequest.Parse(Schema, ["FT.SEARCH", "i", query, .. options.Split(' ')]).Selection;
}

using KvStore.Search.Indexing;
using KvStore.Search.Indexing.Clauses;
using KvStore.Search.Indexing.Postings;
using KvStore.Search.Indexing.Storage;
using KvStore.Search.Indexing.Tables;
using KvStore.Search.Tests.Language;
using KvStore.Search.Vectors;

namespace KvStore.Search.Tests.Indexing;

/// <summary>Work and memory with long values, many fields and sparse ids.</summary>
public sealed class IndexBoundsTests
{
    private static readonly string LongText = new('x', 60_000);

    private IndexSchema _schema = Sample.Schema;

    [Fact]
    public void Hits_do_not_copy_long_keys_and_sort_texts()
    {
        var index = Build("t TEXT SORTABLE NOINDEX", 20, i => new(i + LongText, [Text(i + LongText)]));
        var selection = Parse("*", "SORTBY t LIMIT 0 15");
        Allocated(() => index.Select(selection, null, new())).ShouldBeLessThan(200_000);
    }

    [Theory]
    [InlineData("SORTBY t")]
    [InlineData("SORTBY t DESC")]
    public void Shared_and_copied_texts_sort_alike_and_outlive_their_documents(string order)
    {
        var random = new Random(1);
        var documents = Enumerable.Range(0, 60)
            .Select(i => new Document(Name() + i, [i % 4 == 0 ? default : Text(Name())])).ToArray();
        var index = Build("t TAG SORTABLE", documents.Length, i => documents[i]);
        var selection = Parse("*", $"{order} LIMIT 0 50");
        var hits = index.Select(selection, null, new());
        index.Apply([.. documents.Select(document => new Document(document.Key, null))]);
        hits.Items.ShouldBe(PlainScan.Select(documents, selection).Items);

        string Name() => random.GetString("ab", 2) + LongText[..random.Next(252, 258)];
    }

    [Theory]
    [InlineData("tags")]
    [InlineData("keys of tags")]
    [InlineData("keys")]
    [InlineData("hits")]
    public void Long_texts_are_charged(string read)
    {
        var (index, budget) = (Build("t TAG", 1, _ => new(LongText, [Text(LongText)])), new Budget());
        Func<string, bool>? isVisible = read is "tags" or "hits" ? null : _ => false;
        if (read is "keys" or "hits")
            index.Select(Parse("*"), isVisible, budget);
        else
            index.TagValues(_schema.Fields[0], isVisible, budget);
        budget.Steps.ShouldBeGreaterThan(LongText.Length / 50);
    }

    [Fact]
    public void A_page_of_long_keys_is_short()
    {
        var index = Build("t TAG", 80, i => new(i + LongText, [default]));
        var (hits, next) = index.Page(Parse("*"), 0, 100, null, new());
        (hits.Count, next).ShouldBe((70, 70));
    }

    [Fact]
    public void A_page_with_few_matches_ends_after_its_quota()
    {
        var index = Build("n NUMERIC", 5_000, i => new($"{i}", [new(new double[] { i })]));
        var selection = Parse(string.Join('|', Enumerable.Range(1, 100).Select(i => $"(-@n:[-{i} 4998])")));
        List<Hit> found = [];
        for (int? from = 0; from is not null;)
        {
            (var hits, from) = index.Page(selection, from.Value, 10, null, new(maxSteps: 250_000));
            found.AddRange(hits);
        }

        found.ShouldHaveSingleItem().Key.ShouldBe("4999");
    }

    [Fact]
    public void A_column_needs_little_room_for_the_ids_before_its_values()
    {
        const int id = 10_000_000;
        var column = new Column();
        column.SetText(9_000, "old");
        column.SetText(id, "new");
        column.Bytes.ShouldBeLessThan(40_000);
        column.Remove(id);
        (column.End, column.TextOf(id)).ShouldBe((9_001, null));
        Allocated(() => column.SetText(id, "again")).ShouldBeLessThan(10_000);
        column.Remove(9_000);
        (column.End, column.TextOf(id), column.TextOf(9_000)).ShouldBe((id + 1, "again", null));
    }

    [Fact]
    public void A_vector_index_frees_the_room_of_former_ids()
    {
        const int last = 1_000_000;
        var index = VectorIndex.Create(_schema.Fields[^1].Vector! with { IsHnsw = false });
        for (var id = 0; id <= last; id += 1_000)
            index.Set(id, [new byte[4]]);
        for (var id = 0; id < last; id += 1_000)
            index.Set(id, []);
        index.Bytes.ShouldBeLessThan(30_000);
        index.Nearest(new byte[4], 2, 10, [0, last], null, new()).ShouldHaveSingleItem().Id.ShouldBe(last);
    }

    [Fact]
    public void The_ranges_of_a_union_share_an_allowance_of_ids()
    {
        var (corpus, budget) = (new Corpus(_schema = Sample.Create("SCHEMA n NUMERIC")), new Budget());
        for (var i = 0; i < 4_000; i++)
            corpus.Set($"{i}", [new(new double[] { i })], 1);
        var scope = new Scope(corpus, new(Scoring.Document, corpus, corpus, budget), budget) { SpareIds = 2_000 };
        var query = Parse(string.Join('|', Enumerable.Range(0, 50).Select(i => $"@n:[{i} {i + 500}]"))).Query;
        var union = new Planner(scope, corpus).Plan(query);
        using var window = new Window(int.MaxValue);
        window.Move(0, corpus.End);
        Allocated(() => union.Fill(window)).ShouldBeLessThan(30_000);
        Enumerable.Range(0, corpus.End).Count(i => window.TryTake(out var id, out _) && id == i).ShouldBe(550);
    }

    [Fact]
    public void A_word_keeps_little_for_the_fields_that_it_does_not_search()
    {
        var index = BuildWide();
        var selection = Parse(string.Join(' ', Enumerable.Range(0, 200).Select(i => $"@f{i}:x")), "VERBATIM");
        Allocated(() => index.Select(selection, null, new()).Total.ShouldBe(1)).ShouldBeLessThan(600_000);
    }

    [Fact]
    public void Each_posting_is_charged()
    {
        var budget = new Budget();
        BuildWide().Select(Parse("@f0:x", "VERBATIM"), null, budget);
        budget.Steps.ShouldBeGreaterThan(1_000);
    }

    [Fact]
    public void Locations_that_are_not_indexed_have_no_tree()
    {
        (BytesOf("g GEO SORTABLE") - BytesOf("g GEO SORTABLE NOINDEX")).ShouldBeGreaterThan(5_000);

        long BytesOf(string field) => Build(field, 1_000, i => new($"{i}", [new(new Location[] { new(1, 2) })])).Bytes;
    }

    [Fact]
    public void A_frequency_has_the_same_cap_in_the_postings_and_the_forward_index()
    {
        var text = "xx1 xx2 xx3 xx4 xx5 xx6 xx7 xx8"
            + string.Concat(Enumerable.Repeat(" xx", BlockFormat.MaxCount + 1));
        var index = Build("t TEXT NOSTEM", 1, _ => new("k", [Text(text)]));
        index.Select(Parse("~xx*", "SCORER DISMAX"), null, new()).Items[0].Score.ShouldBe(BlockFormat.MaxCount);
    }

    [Fact]
    public void The_first_keys_of_all_documents_take_less_than_a_step_for_each()
    {
        var index = Build("t TAG", 2_000, i => new($"{i}", [default]));
        var hits = index.Select(Parse("*", "LIMIT 0 3"), null, new(maxSteps: 2_000));
        (hits.Total, string.Join(' ', hits.Items.Select(hit => hit.Key))).ShouldBe((2_000, "0 1 10"));
    }

    private static FieldValues Text(string text) => new(new[] { text });

    private static long Allocated(Action action)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        action();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private Selection Parse(string query, string options = "") => Sample.Request(query, options, _schema).Selection;

    private DocumentIndex BuildWide() => Build(
        string.Join(' ', Enumerable.Range(0, 1_000).Select(i => $"f{i} TEXT")), 1,
        _ => new("k", [.. Enumerable.Repeat(Text("x"), 1_000)]));

    private DocumentIndex Build(string fields, int count, Func<int, Document> document)
    {
        var index = new DocumentIndex(_schema = Sample.Create($"SCHEMA {fields}"));
        index.Apply([.. Enumerable.Range(0, count).Select(document)]);
        return index;
    }
}

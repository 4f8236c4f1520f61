using KvStore.Search.Vectors;

namespace KvStore.Search.Tests.Vectors;

public sealed class GraphTests
{
    private const int Size = 800;

    [Theory]
    [InlineData(nameof(Metric.L2))]
    [InlineData(nameof(Metric.InnerProduct))]
    [InlineData(nameof(Metric.Cosine))]
    public void Recall_holds_after_half_of_the_vectors_are_replaced(string metric)
    {
        var twins = new TwinIndexes(Size, Enum.Parse<Metric>(metric));
        ShouldBeAccurateAndCheap(twins.CompareNearest());
        var bytes = twins.Graph.Bytes;

        for (var id = 0; id < Size; id += 2)
            twins.Set(id, twins.Next());

        ShouldBeAccurateAndCheap(twins.CompareNearest());
        twins.Graph.Bytes.ShouldBeLessThan(bytes * 11 / 10);
    }

    [Fact]
    public void Removals_free_memory_and_leave_the_rest_reachable()
    {
        var twins = new TwinIndexes(2 * Size);
        var bytes = twins.Graph.Bytes;
        for (var id = Size / 2; id < 2 * Size; id++)
            twins.Set(id);
        ShouldBeAccurateAndCheap(twins.CompareNearest());
        twins.Graph.Bytes.ShouldBeLessThan(bytes / 2);

        for (var id = 0; id < Size / 2; id++)
            twins.Set(id);
        twins.Graph.Bytes.ShouldBeLessThan(bytes / 20);
        twins.Graph.Nearest(twins.Next(), 1, 1, null, null, new Budget()).ShouldBeEmpty();
    }

    [Fact]
    public void A_small_index_has_no_graph()
    {
        var twins = new TwinIndexes(VectorIndex.ScanSize);

        twins.Graph.Bytes.ShouldBe(twins.Flat.Bytes);
        twins.CompareNearest().ShouldBe((1, 1));
    }

    [Fact]
    public void A_broad_filter_uses_the_graph_and_a_selective_one_is_exact()
    {
        var twins = new TwinIndexes(Size);

        ShouldBeAccurateAndCheap(twins.CompareNearest([.. Enumerable.Range(200, Size)], static id => id % 5 > 0));
        twins.CompareNearest([.. Enumerable.Range(0, 100)]).ShouldBe((1, 1));
        twins.CompareNearest(accepts: static id => id < 10).Recall.ShouldBe(1);
    }

    [Fact]
    public void A_range_query_finds_more_than_its_candidate_list_holds() => ShouldBeAccurateAndCheap(
        new TwinIndexes(Size).Compare(static (index, target, budget) => index.Within(target, 0.16, 0.01, budget)));

    [Fact]
    public void Identical_vectors_are_all_found_and_hide_no_others()
    {
        var twins = new TwinIndexes(0);
        var same = Blobs.Of(0, 0, 0, 0);
        for (var id = 0; id < 2 * Size; id++)
            twins.Set(id, id < Size ? [.. same] : twins.Next());
        twins.Set(0);

        twins.Graph.Nearest(same, 1, 10, null, null, new Budget()).Select(static hit => hit.Id)
            .ShouldBe(Enumerable.Range(1, Size - 1));
        ShouldBeAccurateAndCheap(twins.CompareNearest(accepts: static id => id >= Size));
    }

    [Fact]
    public void Parallel_and_zero_vectors_hide_no_others_under_the_cosine()
    {
        var twins = new TwinIndexes(0, Metric.Cosine);
        for (var id = 0; id < Size; id++)
            twins.Set(id, id % 2 == 0 ? Blobs.Of(id, id, id, id) : twins.Next());

        ShouldBeAccurateAndCheap(twins.CompareNearest(accepts: static id => id % 2 == 1));
    }

    [Fact]
    public void A_document_with_many_near_vectors_takes_one_place()
    {
        var twins = new TwinIndexes(Size);
        twins.Set(0, [.. Enumerable.Range(0, 30).Select(static i => Blobs.Of(i / 1000d, 0, 0, 0))]);

        twins.Graph.Nearest(Blobs.Of(0, 0, 0, 0), 10, 10, null, null, new Budget())
            .ShouldBe(twins.Flat.Nearest(Blobs.Of(0, 0, 0, 0), 10, 10, null, null, new Budget()));
    }

    [Fact]
    public void Concurrent_and_abandoned_searches_do_not_affect_others()
    {
        var twins = new TwinIndexes(Size);
        var targets = Enumerable.Range(0, 100).Select(_ => twins.Next()).ToArray();
        List<(int, double)> Search(int i, Budget budget) => twins.Graph.Nearest(targets[i], 5, i, null, null, budget);
        var alone = targets.Select((_, i) => Search(i, new Budget())).ToArray();

        Parallel.For(0, targets.Length, i =>
        {
            Should.Throw<TimeoutException>(() => Search(i, new Budget(50)));
            Search(i, new Budget()).ShouldBe(alone[i]);
        });
    }

    [Fact]
    public void Overflowing_distances_and_the_smallest_options_still_give_enough_hits()
    {
        var random = new Random(1);
        byte[] Next() => Blobs.Of(random.Next(-999, 999) * 3e35, random.Next(-9, 9) * 3e37);
        foreach (var metric in Enum.GetValues<Metric>())
        {
            var index = VectorIndex.Create(new(true, VectorType.Float32, 2, metric) { M = 1, EfConstruction = 1 });
            for (var i = 0; i < Size; i++)
            {
                index.Set(i % (Size / 2), [Next()]);
                index.Linker!.Link();
            }

            index.Nearest(Next(), 20, 0, null, null, new Budget()).Count.ShouldBeGreaterThanOrEqualTo(20);
        }
    }

    private static void ShouldBeAccurateAndCheap((double Recall, double Work) result)
    {
        result.Recall.ShouldBeGreaterThan(0.95);
        result.Work.ShouldBeLessThan(0.4);
    }
}

using KvStore.Core.Memory;

namespace KvStore.Core.Tests.Collections;

public sealed class CountedTreeTests
{
    public enum Place
    {
        Anywhere,
        Queue,
        Stack,
        Middle,
    }

    [Theory]
    [InlineData(Place.Anywhere)]
    [InlineData(Place.Queue)]
    [InlineData(Place.Stack)]
    [InlineData(Place.Middle)]
    public void It_behaves_as_a_list_while_it_grows_and_drains_and_wastes_little_memory(Place place)
    {
        using var arena = new Arena();
        var (tree, model, random) = (default(CountedTree), new List<nint>(), new Random(1));
        for (var step = 1; step <= 30_000 || model.Count > 0; step++)
        {
            var inserts = model.Count == 0 || random.Next(10) < (step <= 30_000 ? 8 : 2);
            var ranks = inserts ? model.Count + 1 : model.Count;
            var rank = place switch
            {
                Place.Queue => inserts ? ranks - 1 : 0,
                Place.Stack => 0,
                Place.Middle => Math.Max(ranks - 5, 0),
                _ => random.Next(ranks),
            };
            if (inserts)
            {
                tree.InsertAt(rank, step, arena);
                model.Insert(rank, step);
            }
            else
            {
                tree.RemoveAt(rank, arena);
                model.RemoveAt(rank);
            }
            if (step % 2_000 != 0)
                continue;
            Enumerable.Range(0, tree.Count).Select(i => tree[i]).SequenceEqual(model).ShouldBeTrue($"step {step}");
            arena.UsedBytes.ShouldBeLessThan(2_000 + (model.Count * (place == Place.Queue ? 9 : 28)));
        }
        (tree.Count, arena.UsedBytes).ShouldBe((0, 0));
    }

    [Fact]
    public void A_search_gives_the_rank_of_every_position_in_logarithmic_time()
    {
        using var arena = new Arena();
        var tree = default(CountedTree);
        var items = Enumerable.Range(0, 20_000).Select(static i => 2 * i).ToArray();
        new Random(2).Shuffle(items);
        foreach (var item in items)
        {
            var probe = new Number(item);
            tree.InsertAt(tree.LowerBound(ref probe), item, arena);
        }

        for (var number = 0; number <= 40_000; number += 7)
        {
            var probe = new Number(number);
            tree.LowerBound(ref probe).ShouldBe((number + 1) / 2);
            probe.Comparisons.ShouldBeLessThan(20);
        }
    }

    private struct Number(nint value) : ITreeProbe
    {
        public int Comparisons { get; private set; }

        public bool IsAfter(nint item)
        {
            Comparisons++;
            return item < value;
        }
    }
}

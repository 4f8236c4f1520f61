using KvStore.Search.Aggregation;

namespace KvStore.Search.Tests.Aggregation;

public sealed class KeySorterTests
{
    [Fact]
    public void It_gives_each_key_once_in_the_order_of_the_index_and_keeps_at_most_twice_the_limit()
    {
        var (random, price) = (new Random(1), new Shop().Schema.Find("price"));
        double[] numbers = [double.NaN, double.NegativeInfinity, -0.0, 0, 1, 2.5];
        for (var run = 0; run < 300; run++)
        {
            var order = new Order(run % 3 == 0 ? OrderKind.Score : OrderKind.Field, run % 2 == 0, price);
            var (offset, limit) = (random.Next(5), random.Next(5, 50));
            var hits = new int[random.Next(99)].Select(_ => random.GetString("aB\u00ff", random.Next(5))).Distinct()
                .Select(key => new Hit(key) { Score = random.Next(3), SortNumber = numbers[random.Next(6)] }).ToList();
            var sorter = new KeySorter(new(new Query.All()) { Order = order, Offset = offset, Limit = limit });
            foreach (var page in hits.Concat(hits.Take(3)).Chunk(7))
            {
                sorter.Add([.. page], new());
                sorter.Bytes.ShouldBeLessThanOrEqualTo(2 * limit * 28);
            }

            var (keys, _) = sorter.Finish(new());
            Enumerable.Range(0, keys.Count).Select(i => (keys[i], keys.Restore(i, default).Score))
                .ShouldBe(hits.Order(order).Take(limit).Skip(offset).Select(hit => (hit.Key, hit.Score)));
        }
    }
}

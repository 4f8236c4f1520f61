using KvStore.Search.Vectors;

namespace KvStore.Search.Tests.Vectors;

public sealed class ExactSearchTests
{
    [Theory]
    [InlineData(3)]
    [InlineData(256)]
    [InlineData(601)]
    public void Distances_follow_their_formulas_for_every_element_type(int dimensions)
    {
        var random = new Random(dimensions);
        foreach (var type in Enum.GetValues<VectorType>())
        {
            var least = type == VectorType.UInt8 ? 0 : -128;
            double[] Next() => [.. Enumerable.Range(0, dimensions).Select(_ => least + random.Next(256))];
            static double Dot(double[] x, double[] y) => x.Zip(y, static (a, b) => a * b).Sum();
            double[] x = Next(), y = Next();

            Distance(type, Metric.L2, x, y).ShouldBe(Dot(x, x) + Dot(y, y) - (2 * Dot(x, y)));
            Distance(type, Metric.InnerProduct, x, y).ShouldBe(1 - Dot(x, y));
            Distance(type, Metric.Cosine, x, y).ShouldBe(1 - (Dot(x, y) / Math.Sqrt(Dot(x, x) * Dot(y, y))), 1e-12);
            Distance(type, Metric.Cosine, x, x).ShouldBe(0);
        }
    }

    [Fact]
    public void Doubles_keep_their_precision() =>
        Distance(VectorType.Float64, Metric.L2, [1e12], [1e12 + 3]).ShouldBe(9);

    [Fact]
    public void A_zero_vector_has_a_cosine_distance_of_one() =>
        Distance(VectorType.Float32, Metric.Cosine, [0, 0], [1, 2]).ShouldBe(1);

    [Fact]
    public void An_undefined_distance_is_infinite() =>
        Distance(VectorType.Float32, Metric.Cosine, [3e38, 3e38], [3e38, -3e38]).ShouldBe(double.PositiveInfinity);

    [Fact]
    public void Ties_for_the_last_place_are_all_returned() =>
        OnLine(9, 2, -2, 7, 1, 8, 2).Nearest(Blobs.Of(0), 2, 10, null, null, new Budget())
            .ShouldBe([(4, 1), (1, 4), (2, 4), (6, 4)]);

    [Fact]
    public void A_hit_passes_both_filters() =>
        OnLine(0, 1, 2, 3).Nearest(Blobs.Of(0), int.MaxValue, 10, [3, 1, 2, 99], static id => id != 2, new Budget())
            .ShouldBe([(1, 1), (3, 9)]);

    [Fact]
    public void A_document_is_found_once_by_its_nearest_vector()
    {
        var index = OnLine(5, 2);
        index.Set(0, [Blobs.Of(2), Blobs.Of(1), Blobs.Of(1)]);
        index.Within(Blobs.Of(0), 4, 0, new Budget()).ShouldBe([(0, 1), (1, 4)]);

        index.Set(0, []);
        index.Within(Blobs.Of(0), 100, 0, new Budget()).ShouldBe([(1, 4)]);
    }

    [Fact]
    public void A_long_vector_whose_first_elements_just_reach_the_radius_is_outside_it()
    {
        var index = VectorIndex.Create(new VectorOptions(false, VectorType.Float32, 300, Metric.L2));
        index.Set(0, [Blobs.Of([2, .. new double[298], 1])]);

        index.Within(Blobs.Of(new double[300]), 4, 0, new Budget()).ShouldBeEmpty();
    }

    [Fact]
    public void A_scan_stops_when_its_budget_is_spent() => Should.Throw<TimeoutException>(
        static () => OnLine(1, 2, 3, 4).Nearest(Blobs.Of(0), 1, 10, null, null, new Budget(10)));

    private static VectorIndex OnLine(params double[] positions)
    {
        var index = VectorIndex.Create(new VectorOptions(false, VectorType.Float32, 1, Metric.L2));
        foreach (var (id, position) in positions.Index())
            index.Set(id, [Blobs.Of(position)]);
        return index;
    }

    private static double Distance(VectorType type, Metric metric, double[] x, double[] y)
    {
        var space = new VectorSpace(new VectorOptions(false, type, x.Length, metric));
        return space.Distance(space.PointAt(Blobs.Of(type, x)), space.PointAt(Blobs.Of(type, y)));
    }
}

using KvStore.DataTypes.Geo;

namespace KvStore.Commands.Tests.SortedSets;

public sealed class GeoAreaTests
{
    [Fact]
    public void The_ranges_of_an_area_cover_each_of_its_points_once_also_near_the_poles_and_the_date_line()
    {
        var (random, inside) = (new Random(1), 0);
        double Within(double max) => ((2 * random.NextDouble()) - 1) * max;
        double Coordinate(double max) => Math.Clamp(Within(1.2 * max), -max, max);
        for (var i = 0; i < 5_000; i++)
        {
            var centre = new GeoPoint(Coordinate(GeoPoint.MaxLongitude), Coordinate(GeoPoint.MaxLatitude));
            var (meters, isBox) = (Math.Pow(10, 7.5 * random.NextDouble()), i % 2 == 0);
            var area = new GeoArea(centre, meters, isBox ? 2 * meters * random.NextDouble() : meters, isBox);
            var ranges = area.ScoreRanges();
            for (var j = 1; j <= 40; j++)
            {
                var score = new GeoPoint(
                    Math.IEEERemainder(centre.Longitude + Within(j * meters / 2e5), 360),
                    Math.Clamp(centre.Latitude + Within(meters / 1e5), -85, GeoPoint.MaxLatitude)).Score;
                if (!area.Contains(GeoPoint.OfScore(score), out _))
                    continue;
                ranges.Count(range => range.Start <= score && score < range.End).ShouldBe(1, $"{score} in {area}");
                inside++;
            }
        }

        inside.ShouldBeGreaterThan(20_000);
    }
}

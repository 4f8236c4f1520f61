using System.Linq.Expressions;
using Redis.OM;
using Redis.OM.Aggregation;
using Redis.OM.Aggregation.AggregationPredicates;
using Redis.OM.Searching;

namespace SearchClients;

/// <summary>Compares Redis.OM's aggregations with results computed from a list.</summary>
internal sealed class LinqAggregations<T>(RedisConnectionProvider reader, List<T> all) where T : Product
{
    private RedisAggregationSet<T> Rows => reader.AggregationSet<T>();

    private RedisAggregationSet<T> SecondRow => Rows.Where(r => r.RecordShell!.Number == 1);

    public void Check()
    {
        Reduce();
        Group();
        Compute();
        ComputeDates();
        LoadAndPage();
    }

    private void Reduce()
    {
        var prices = all.Select(p => p.Price).Order().ToList();
        var mean = prices.Average();
        var deviation = Math.Sqrt(prices.Sum(price => Math.Pow(price - mean, 2)) / (prices.Count - 1));
        Assert.Equal(all.Count, Rows.Count());
        Assert.Equal(all.Sum(p => p.SoldAt), Rows.Sum(r => r.RecordShell!.SoldAt));
        Assert.Equal(mean, Rows.Average(r => r.RecordShell!.Price), 1e-6);
        Assert.Equal(prices[0], Rows.Min(r => r.RecordShell!.Price));
        Assert.Equal(prices[^1], Rows.Max(r => r.RecordShell!.Price));
        Assert.Equal(prices[prices.Count / 2], Rows.Quantile(r => r.RecordShell!.Price, 0.5));
        Assert.Equal(deviation, Rows.StandardDeviation(r => r.RecordShell!.Price), 1e-6);
        Assert.Equal(3, Rows.CountDistinct(r => r.RecordShell!.Brand));
        Assert.Equal(4, Rows.CountDistinctish(r => r.RecordShell!.Name));
        var dearest = Rows.FirstValue(r => r.RecordShell!.Number, "Price", SortDirection.Descending);
        Assert.Equal(all.MaxBy(p => p.Price)!.Number, (int)dearest);
    }

    private void Group()
    {
        var brands = Rows.Where(r => r.RecordShell!.Price > 5).GroupBy(r => r.RecordShell!.Brand)
            .CountGroupMembers().Sum(r => r.RecordShell!.Price).Max(r => r.RecordShell!.Rating)
            .Distinct(r => r.RecordShell!.Name).RandomSample(r => r.RecordShell!.Number, 5)
            .OrderByDescending(r => r["Price_SUM"]).ToList();
        var expected = all.Where(p => p.Price > 5).GroupBy(p => p.Brand, StringComparer.Ordinal)
            .OrderByDescending(brand => brand.Sum(p => p.Price)).ToList();
        Assert.Equal(expected.Select(brand => brand.Key), brands.Select(row => (string)row["Brand"]));
        foreach (var (brand, row) in expected.Zip(brands))
        {
            Assert.Equal(brand.Count(), (int)row["COUNT"]);
            Assert.Equal(brand.Sum(p => p.Price), (double)row["Price_SUM"]);
            Assert.Equal(brand.Max(p => p.Rating), (int)row["Rating_MAX"]);
            Assert.Equal(4, row["Name_TOLIST"].ToArray().Length);
            var sample = row["Number_RANDOM_SAMPLE_5"].ToArray().Select(number => all[number]);
            Assert.Equal(5, sample.Intersect(brand).Count());
        }

        var largest = Rows.GroupBy(r => new { r.RecordShell!.Brand, r.RecordShell.Name }).CountGroupMembers()
            .CloseGroup().Filter(r => r["COUNT"] > 10).ToList();
        Assert.Equal(all.CountBy(p => (p.Brand, p.Name)).Count(pair => pair.Value > 10), largest.Count);

        // Products without a rating form a group too.
        Assert.Equal(6, Rows.GroupBy(r => r.RecordShell!.Rating).ToList().Count);
    }

    private void Compute()
    {
        Assert.Equal("21.5", Apply(r => (r.RecordShell!.Price * 2) + r.RecordShell.Number));
        Assert.Equal("9.25", Apply(r => Math.Abs(r.RecordShell!.Number - r.RecordShell.Price)));
        Assert.Equal("11", Apply(r => Math.Ceiling(r.RecordShell!.Price)));
        Assert.Equal("3", Apply(r => Math.Floor(Math.Sqrt(r.RecordShell!.Price))));
        Assert.Equal("30", Apply(r => r.RecordShell!.SoldAt % 60));
        Assert.Equal(Math.E, Apply(r => Math.Exp(r.RecordShell!.Number)), 1e-6);
        Assert.Equal("BLUE RAIN COAT", Apply(r => r.RecordShell!.Name.ToUpper()));
        Assert.Equal("rain", Apply(r => r.RecordShell!.Name.Substring(5, 4)));
        Assert.Equal("1", Apply(r => r.RecordShell!.Name.StartsWith("blue")));
        Assert.Equal("müller & co.: 10.25", Apply(r => $"{r.RecordShell!.Brand}: {r.RecordShell.Price}"));
        Assert.Equal(1_341_000, Apply(r => ApplyFunctions.GeoDistance(r.RecordShell!.Depot, 10.75, 59.91)), 2000.0);

        var rated = Rows.Filter(r => ApplyFunctions.Exists(r.RecordShell!.Rating!));
        Assert.Equal(all.Count(p => p.Rating is not null), rated.ToList().Count);
        var coats = Rows.Filter(r => r.RecordShell!.Brand == "acme").Filter(r => r.RecordShell!.Name.Contains("coat"));
        Assert.Equal(all.Count(p => p.Brand == "acme" && p.Name.Contains("coat")), coats.ToList().Count);
    }

    private void ComputeDates()
    {
        Assert.Equal("2024-02-28T13:45:30Z", Apply(r => ApplyFunctions.FormatTimestamp(r.RecordShell!.SoldAt)));
        Assert.Equal("28.02.24", Apply(r => ApplyFunctions.FormatTimestamp(r.RecordShell!.SoldAt, "%d.%m.%y")));
        Assert.Equal("2024", Apply(r => ApplyFunctions.Year(r.RecordShell!.SoldAt)));
        Assert.Equal("1", Apply(r => ApplyFunctions.MonthOfYear(r.RecordShell!.SoldAt)));
        Assert.Equal("58", Apply(r => ApplyFunctions.DayOfYear(r.RecordShell!.SoldAt)));
        Assert.Equal("28", Apply(r => ApplyFunctions.DayOfMonth(r.RecordShell!.SoldAt)));
        Assert.Equal("3", Apply(r => ApplyFunctions.DayOfWeek(r.RecordShell!.SoldAt)));
        Assert.Equal(all[1].SoldAt / 3600 * 3600, (long)Apply(r => ApplyFunctions.Hour(r.RecordShell!.SoldAt)));

        var months = Rows.Apply(r => ApplyFunctions.Month(r.RecordShell!.SoldAt), "Month")
            .GroupBy(r => r["Month"]).CountGroupMembers().OrderBy(r => r["Month"]).ToList();
        Assert.Equal([3, 31, 30, 31, 30], months.Select(row => (int)row["COUNT"]));
    }

    private void LoadAndPage()
    {
        Assert.Equal("shelf 1", SecondRow.LoadAll().ToList().Single().Hydrate().Shelf);
        var loaded = SecondRow.Load(r => new { r.RecordShell!.Code, r.RecordShell.Price }).ToList().Single();
        Assert.Equal(("A/1", 10.25), ((string)loaded["Code"], (double)loaded["Price"]));

        var page = Rows.OrderBy(r => r.RecordShell!.Brand).OrderByDescending(r => r.RecordShell!.Number)
            .Skip(2).Take(3).ToList();
        Assert.Equal([117, 114, 111], page.Select(row => (int)row["Number"]));

        var cursor = new RedisAggregationSet<T>(reader.Connection, useCursor: true, chunkSize: 25);
        var numbers = cursor.Load(r => r.RecordShell!.Number).ToList().Select(row => (int)row["Number"]);
        Assert.Equal(all.Select(p => p.Number), numbers.Order());
    }

    private RedisReply Apply<TValue>(Expression<Func<AggregationResult<T>, TValue>> expression)
        => SecondRow.Apply(expression, "Value").ToList().Single()["Value"];
}

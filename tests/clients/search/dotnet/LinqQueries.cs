using System.Linq.Expressions;
using Redis.OM;
using Redis.OM.Searching;

namespace SearchClients;

/// <summary>Compares Redis.OM's LINQ queries with the same queries on a list.</summary>
internal sealed class LinqQueries<T>(RedisConnectionProvider writer, RedisConnectionProvider reader)
    where T : Product, new()
{
    private readonly List<T> _all = Product.Samples<T>();

    private IRedisCollection<T> Products => reader.RedisCollection<T>();

    public void Check()
    {
        Assert.Null(reader.Connection.GetIndexInfo(typeof(T)));
        Assert.False(writer.Connection.DropIndex(typeof(T)));
        var keys = _all[..20].ConvertAll(writer.RedisCollection<T>().Insert);
        Assert.True(writer.Connection.CreateIndex(typeof(T)));
        Assert.False(writer.Connection.CreateIndex(typeof(T)));
        keys.AddRange(_all[20..].ConvertAll(writer.RedisCollection<T>().Insert));

        Filter();
        SearchText();
        SortAndProject();
        new LinqAggregations<T>(reader, _all).Check();
        Change();

        var info = reader.Connection.GetIndexInfo(typeof(T))!;
        Assert.Equal($"{_all.Count}", info.NumDocs);
        Assert.True(info.Attributes!.Single(field => field.Attribute == "Price").Sortable);
        Assert.True(writer.Connection.DropIndexAndAssociatedRecords(typeof(T)));
        Assert.All(keys, key => Assert.Equal(0, (int)reader.Connection.Execute("EXISTS", key)));
    }

    private void Filter()
    {
        var (id, day) = (_all[17].Id, Product.Opening.AddDays(100));
        List<string> brands = ["acme", "north-west"];
        List<int> numbers = [3, 50, 124, 999];
        Finds(p => p.Number >= 0);
        Finds(p => p.Id == id);
        Finds(p => p.Brand == "müller & co.");
        Finds(p => p.Brand == "MÜLLER & CO.", p => p.Brand == "müller & co.");
        Finds(p => p.Code == "A/1");
        Finds(p => p.Brand != "acme" && p.Price < 10.25);
        Finds(p => p.Price <= 3.5 || p.Price > 30);
        Finds(p => p.Number < 40 && (p.Brand == "acme" || p.Rating >= 4));
        Finds(p => !(p.Number < 100));
        Finds(p => p.Rating != 3);
        Finds(p => p.IsOnSale);
        Finds(p => !p.IsOnSale);
        Finds(p => !p.Name.Contains("red") || p.Brand == "acme");
        Finds(p => p.Added > day);
        Finds(p => brands.Contains(p.Brand));
        Finds(p => numbers.Contains(p.Number));

        var nearOslo = Products.Where(p => p.Brand == "acme")
            .GeoFilter(p => p.Depot, 10.7, 59.9, 10, GeoLocDistanceUnit.Kilometers);
        Assert.Equal([0, 21, 42, 63, 84, 105], Numbers(nearOslo).Order());
        Assert.False(Products.Any(p => p.Price > 1000));
        Assert.Null(Products.FirstOrDefault(p => p.Brand == "nobody"));
        Assert.Equal("shelf 17", Products.Single(p => p.Number == 17).Shelf);
    }

    private void SearchText()
    {
        List<string> words = ["hose", "wool"];
        Finds(p => p.Name == "blue rain coat");
        Finds(p => p.Name == "coat of red wool");
        Finds(p => p.Name != "garden hose");
        Finds(p => p.Name.Contains("coat") && p.Price > 20);
        Finds(p => !p.Name.Contains("red") && p.Name.Contains("coat"));
        Finds(p => !p.Name.Contains("red") && !p.Name.Contains("coat"));
        Finds(p => p.Name.Contains("shoe runs"), p => p.Name == "red running shoes");
        Finds(p => p.Name.Contains("gard*"), p => p.Name == "garden hose");
        Finds(p => words.Contains(p.Name), p => words.Exists(p.Name.Contains));
    }

    private void SortAndProject()
    {
        Assert.Equal(Numbers(_all.OrderBy(p => p.Price)), Numbers(Products.OrderBy(p => p.Price)));
        Assert.Equal([114, 113, 112], Numbers(Products.OrderByDescending(p => p.Added).Skip(10).Take(3)));
        Assert.Equal("blue rain coat", Products.OrderBy(p => p.Name).First().Name);
        Assert.Equal(_all.Select(p => p.Price), Products.OrderBy(p => p.Number).Select(p => p.Price).ToList());
        var projected = Products.Where(p => p.Number == 1).Select(p => new { p.Brand, p.Price }).ToList();
        Assert.Equal(new { _all[1].Brand, _all[1].Price }, Assert.Single(projected));
    }

    private void Change()
    {
        var tracked = writer.RedisCollection<T>();
        foreach (var product in tracked.Where(p => p.Number < 5).ToList().Concat(_all[..5]))
            product.Price += 100;
        tracked.Save();
        Finds(p => p.Price > 100);

        _all[9].Brand = "nova";
        writer.RedisCollection<T>().Update(_all[9]);
        writer.RedisCollection<T>().Delete(_all[12]);
        _all.RemoveAt(12);
        Finds(p => p.Brand == "nova");
        Finds(p => p.Brand == "acme");
    }

    private void Finds(Expression<Func<T, bool>> query, Func<T, bool>? meaning = null)
    {
        var expected = Numbers(_all.Where(meaning ?? query.Compile()));
        Assert.NotEmpty(expected);
        Assert.Equal(expected, Numbers(Products.Where(query)).Order());
        Assert.Equal(expected.Count, Products.Count(query));
    }

    private static List<int> Numbers(IEnumerable<T> products) => [.. products.Select(product => product.Number)];
}

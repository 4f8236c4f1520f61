using System.Runtime.InteropServices;
using NRedisStack;
using NRedisStack.RedisStackCommands;
using NRedisStack.Search;
using NRedisStack.Search.Aggregation;
using NRedisStack.Search.Literals.Enums;
using StackExchange.Redis;
using static NRedisStack.Search.Schema.VectorField;

namespace SearchClients;

/// <summary>The search commands of NRedisStack, on a list of hotels.</summary>
internal sealed class StackCommands(IDatabase writer, SearchCommands reader)
{
    private const string Index = "hotels";

    public void Check()
    {
        var schema = new Schema().AddTextField("name", weight: 5).AddTextField("review").AddTagField("features")
            .AddNumericField("price", sortable: true).AddGeoField("place")
            .AddHnswVectorField("style", VectorType.FLOAT32, 2, VectorDistanceMetric.EuclideanDistance);
        Assert.True(writer.FT().Create(Index, new FTCreateParams().Prefix("hotel:").Filter("@price > 0"), schema));
        Add(1, "Harbour Inn", "Quiet rooms facing a garden", "wifi,free parking", 80, "oslo");
        Add(2, "Garden House", "Friendly staff and quiet nights", "wifi,pool", 120, "oslo");
        Add(3, "Grand Palace", "Large rooms with river views", "pool,spa", 300, "paris");
        Add(4, "Station Lodge", "Small room near the trains", "wifi", 50, "paris");
        Add(5, "Closed Garden", "Excluded by the filter", "sauna", 0, "paris");

        Search();
        Aggregate();
        Administer();
        SearchJson();
    }

    private void Search()
    {
        var ranked = reader.Search(Index, new Query("gardens").SetWithScores()).Documents;
        Assert.Equal(["Garden House", "Harbour Inn"], ranked.Select(hotel => (string?)hotel["name"]));
        Assert.True(ranked[0].Score > ranked[1].Score);

        Assert.Equal("4 1 3", ByPrice(new Query("room")));
        Assert.Equal("4", ByPrice(new Query("room").SetVerbatim()));
        Assert.Equal("1", ByPrice(new Query("garden").LimitFields("review")));
        Assert.Equal("1 3", ByPrice(new Query("\"quiet rooms\" | pal*")));
        Assert.Equal("1 2", ByPrice(new Query("@features:{free parking | pool} -@features:{spa}")));
        Assert.Equal("1 2", ByPrice(new Query().Limit(1, 2)));
        Assert.Equal("4 2", ByPrice(new Query().LimitKeys("hotel:2", "hotel:4")));
        Assert.Equal("2 3", ByPrice(new Query().AddFilter(new Query.NumericFilter("price", 80, true, 300, false))));
        Assert.Equal("4 3", ByPrice(new Query().AddFilter(new Query.GeoFilter("place", 2.3, 48.9, 20, "km"))));
        Assert.Equal("4 1", ByPrice(new Query("@price <= $most").AddParam("most", 80)));

        var similar = new Query("@features:{wifi}=>[KNN 2 @style $style]").AddParam("style", Blob(3.5f, 0))
            .ReturnFields("__style_score").SetSortBy("__style_score");
        Assert.Equal([("hotel:4", 0.25), ("hotel:2", 2.25)],
            reader.Search(Index, similar).Documents.Select(hotel => (hotel.Id, (double)hotel["__style_score"])));

        var refusal = Assert.Throws<RedisServerException>(() => ByPrice(new Query("room").SetExpander("synonyms")));
        Assert.Contains("EXPANDER", refusal.Message, StringComparison.Ordinal);
    }

    private void Aggregate()
    {
        var cities = new AggregationRequest().Load(new FieldName("@city"))
            .GroupBy("@city", Reducers.Avg("@price").As("mean"), Reducers.Min("@price").As("least"))
            .SortBy(SortedField.Desc("@mean"));
        var rows = reader.Aggregate(Index, cities);
        Assert.Equal(2, rows.TotalResults);
        Assert.Equal((175, 50), (rows.GetRow(0).GetLong("mean"), rows.GetRow(0).GetLong("least")));

        var features = new AggregationRequest().Load(new FieldName("@features")).Apply("split(@features)", "feature")
            .GroupBy("@feature", Reducers.Count().As("hotels")).Filter("@hotels > 1").SortBy("@hotels").Cursor(1);
        Assert.Equal(["pool 2", "wifi 3"],
            reader.AggregateEnumerable(Index, features).Select(row => $"{row["feature"]} {row["hotels"]}").ToList());
    }

    private void Administer()
    {
        Assert.True(writer.FT().Alter(Index, new Schema().AddTagField("city")));
        Assert.Equal("1 2", ByPrice(new Query("@city:{oslo}")));
        Assert.Equal(["oslo", "paris"],
            reader.TagVals(Index, "city").Select(tag => tag.ToString()).Order(StringComparer.Ordinal));

        Assert.True(writer.FT().AliasUpdate("stays", Index));
        var info = reader.Info("stays");
        Assert.Equal((Index, 4, 1.0), (info.IndexName, info.NumDocs, info.PercentIndexed));
        Assert.Equal("price", info.Attributes.Single(field => field.ContainsKey("SORTABLE"))["attribute"].ToString());

        Assert.True(writer.FT().DropIndex(Index, dd: true));
        Assert.Throws<RedisServerException>(() => reader.Info("stays"));
        Assert.Equal([5], Enumerable.Range(1, 5).Where(id => writer.KeyDelete($"hotel:{id}")).ToList());
    }

    private void SearchJson()
    {
        var schema = new Schema().AddNumericField(new FieldName("$.stays[*].nights", "nights"));
        writer.FT().Create("guests", new FTCreateParams().On(IndexDataType.JSON).Prefix("guest:"), schema);
        const string ann = """{"name":"Ann","stays":[{"nights":2},{"nights":9}]}""";
        writer.JSON().Set("guest:1", "$", ann);
        writer.JSON().Set("guest:2", "$", """{"name":"Bob","stays":[{"nights":3}]}""");

        var longStays = new Query("@nights:[7 +inf]");
        Assert.Equal([ann], reader.Search("guests", longStays).ToJson());
        longStays.ReturnFields(new FieldName("$..nights", "all")).Dialect(3);
        Assert.Equal("[2,9]", reader.Search("guests", longStays).Documents.Single()["all"]);
        writer.FT().DropIndex("guests", dd: true);
    }

    private void Add(int id, string name, string review, string features, int price, string city)
        => writer.HashSet($"hotel:{id}",
        [
            new("name", name), new("review", review), new("features", features), new("price", price),
            new("city", city), new("place", city == "oslo" ? "10.75,59.91" : "2.35,48.86"), new("style", Blob(id, 0)),
        ]);

    private string ByPrice(Query query) => string.Join(' ',
        reader.Search(Index, query.SetSortBy("price").SetNoContent()).Documents.Select(hotel => hotel.Id[^1]));

    private static byte[] Blob(params ReadOnlySpan<float> elements) => MemoryMarshal.AsBytes(elements).ToArray();
}

using System.Linq.Expressions;
using System.Text.Json.Serialization;
using Redis.OM;
using Redis.OM.Modeling;

namespace SearchClients;

/// <summary>Redis.OM's queries on the objects, lists and enums in a JSON document.</summary>
internal static class NestedQueries
{
    public static void Check(RedisConnectionProvider writer, RedisConnectionProvider reader)
    {
        Address york = new("New York", 10001), lima = new("Lima", 15001);
        Customer[] customers =
        [
            new("ann", york, [lima], ["ann@example.com", "sales@example.com"], DayOfWeek.Monday),
            new("bob", lima, [york, lima], ["sales@example.com"], DayOfWeek.Friday),
            new("eve", null, [], [], DayOfWeek.Friday),
        ];
        Assert.True(writer.Connection.CreateIndex(typeof(Customer)));
        foreach (var customer in customers)
            writer.RedisCollection<Customer>().Insert(customer);

        string Find(Expression<Func<Customer, bool>> query) => string.Join(' ',
            reader.RedisCollection<Customer>().Where(query).ToList().Select(c => c.Id).Order(StringComparer.Ordinal));

        Assert.Equal("ann", Find(c => c.Home!.City == "New York"));
        Assert.Equal("bob", Find(c => c.Home!.Zip > 10001));
        Assert.Equal("ann bob", Find(c => c.Offices.Any(office => office.City == "Lima")));
        Assert.Equal("ann bob", Find(c => c.Emails.Contains("sales@example.com")));
        Assert.Equal("bob eve", Find(c => c.Delivery == DayOfWeek.Friday));
        Assert.Equal(15001, reader.AggregationSet<Customer>().Max(r => r.RecordShell!.Home!.Zip));

        var tracked = writer.RedisCollection<Customer>();
        tracked.First(c => c.Home!.City == "Lima").Emails.Add("bob@example.com");
        tracked.Save();
        Assert.Equal("bob", Find(c => c.Emails.Contains("bob@example.com")));
        Assert.True(writer.Connection.DropIndexAndAssociatedRecords(typeof(Customer)));
    }

    private sealed record Address([property: Indexed] string City, [property: Indexed(Sortable = true)] int Zip);

    [Document(StorageType = StorageType.Json, Prefixes = ["customer"])]
    private sealed record Customer(
        [property: RedisIdField] string Id,
        [property: Indexed(CascadeDepth = 1)] Address? Home,
        [property: Indexed(JsonPath = "$.City")] List<Address> Offices,
        [property: Indexed] List<string> Emails,
        [property: Indexed, JsonConverter(typeof(JsonStringEnumConverter))] DayOfWeek Delivery);
}

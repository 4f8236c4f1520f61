using Redis.OM.Modeling;

namespace SearchClients;

[Document(StorageType = StorageType.Hash)]
internal sealed record HashProduct : Product;

[Document(StorageType = StorageType.Json)]
internal sealed record JsonProduct : Product;

internal abstract record Product
{
    public static readonly GeoLoc Oslo = new(10.75, 59.91), Paris = new(2.35, 48.86);
    public static readonly DateTime Opening = new(2024, 2, 27, 13, 45, 30, DateTimeKind.Utc);

    private static readonly string[] Names = ["red running shoes", "blue rain coat", "coat of red wool", "garden hose"];
    private static readonly string[] Brands = ["acme", "müller & co.", "north-west"];

    [RedisIdField]
    [Indexed]
    public Guid Id { get; set; }

    [Indexed(Sortable = true)]
    public int Number { get; set; }

    [Searchable(Sortable = true)]
    public string Name { get; set; } = "";

    [Indexed(Aggregatable = true)]
    public string Brand { get; set; } = "";

    [Indexed(CaseSensitive = true)]
    public string Code { get; set; } = "";

    [Indexed(Sortable = true)]
    public double Price { get; set; }

    [Indexed(Aggregatable = true)]
    public int? Rating { get; set; }

    [Indexed]
    public bool IsOnSale { get; set; }

    [Indexed]
    public DateTime Added { get; set; }

    [Indexed(Aggregatable = true)]
    public long SoldAt { get; set; }

    [Indexed(Aggregatable = true)]
    public GeoLoc Depot { get; set; }

    public string Shelf { get; set; } = "";

    /// <summary>More products than the library reads in one page. Their prices differ.</summary>
    public static List<T> Samples<T>() where T : Product, new() =>
    [
        .. Enumerable.Range(0, 125).Select(number => new T
        {
            Id = new Guid(number + 1, 2, 3, new byte[8]),
            Number = number,
            Name = Names[number % 4],
            Brand = Brands[number % 3],
            Code = number % 2 == 0 ? "a/1" : "A/1",
            Price = 1 + (number * 37 % 125 / 4.0),
            Rating = number % 6 == 0 ? null : number % 6,
            IsOnSale = number % 5 == 0,
            Added = Opening.AddDays(number),
            SoldAt = new DateTimeOffset(Opening.AddDays(number)).ToUnixTimeSeconds(),
            Depot = number % 7 == 0 ? Oslo : Paris,
            Shelf = $"shelf {number}",
        }),
    ];
}

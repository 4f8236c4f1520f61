namespace KvStore.Commands.Tests.Differential;

internal sealed class GeoGenerator(Random random) : CommandGenerator(random)
{
    public override Step Next() => Random.Next(12) switch
    {
        < 4 => new(
            ["GEOADD", Key(), .. Maybe(OneOf("NX", "XX", "CH")), .. SeveralGroups(4, () => [.. Point(), Word()])]),
        4 => new([OneOf("GEOPOS", "GEOHASH"), Key(), .. Several(3, Word)]),
        5 => new(["GEODIST", Key(), Word(), Word(), .. Maybe(Unit())]),
        6 => new Step(["GEOSEARCH", Key(), .. Area(), .. Options()]).Unordered(),
        7 => new(["GEOSEARCH", Key(), .. Area(), OneOf("ASC", "DESC"), "WITHDIST"]) { KeepsArguments = true },
        8 => new(["GEOSEARCHSTORE", Key(), Key(), .. Area(), .. Maybe("COUNT", "2")]),
        9 => new Step([OneOf("GEORADIUS", "GEORADIUS_RO"), Key(), .. Point(), Length(), Unit(), .. Options()])
            .Unordered(),
        // Distances are no places, so they go under another key.
        10 => new Step(["GEORADIUSBYMEMBER", Key(), Word(), Length(), Unit(), .. Maybe("STOREDIST", "far")])
            .Unordered(),
        _ => ReadAll(OneOf(Key(), "far")),
    };

    public override Step ReadAll(string key) => new("ZRANGE", key, "0", "-1", "WITHSCORES");

    private string[] Point() => [Degrees(OneOf("13", "14", "179", "-179", "-0")), Degrees(OneOf("38", "-0", "60"))];

    private string Degrees(string whole) => $"{whole}.{Number(0, 999_999)}";

    private string Length() => OneOf("0", Number(1, 300), Number(300, 1_500));

    private string Unit() => OneOf("km", "KM", "mi", "mi", "m", "ft");

    private string[] Area() =>
    [
        .. OneOf<string[]>(["FROMMEMBER", Word()], ["FROMLONLAT", .. Point()]),
        .. OneOf<string[]>(["BYRADIUS", Length(), Unit()], ["BYBOX", Length(), Length(), Unit()]),
    ];

    private string[] Options() =>
        [.. Maybe("WITHCOORD"), .. Maybe("WITHDIST"), .. Maybe("WITHHASH"), .. Maybe("COUNT", Number(0, 3))];
}

using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.DataTypes.Geo;

/// <summary>The geospatial commands.</summary>
internal static class GeoTable
{
    private static readonly CommandGroup Group = CommandGroup.Geo;
    private const CommandFlags Stores = Write | DenyOom | Ordered;
    private const string PerPlace = "O(log N) for each place named.";
    private const string PerSearch = "O(log N + M log M) for M places in and near the area.";
    private const string Unit = "<M | KM | FT | MI>";
    private const string Order = "[ASC | DESC] [COUNT count [ANY]]";
    private const string Details = "[WITHCOORD] [WITHDIST] [WITHHASH]";

    private const string Area = "[FROMMEMBER member | FROMLONLAT longitude latitude] "
        + $"<BYRADIUS radius {Unit} | BYBOX width height {Unit} "
        + "| BYPOLYGON count [longitude latitude [longitude latitude ...]]>";

    public static CommandSpec[] Commands { get; } = [.. Places(), .. Searches()];

    private static CommandSpec[] Places() =>
    [
        new(Group, "geoadd", -5, Stores, OneKey, GeoCommands.Add)
        {
            KeyUses = [KeyUse.Changes],
            Syntax = "key [NX | XX] [CH] longitude latitude member [longitude latitude member ...]",
            Summary = "Add places to a sorted set",
            Since = "3.2.0",
            Complexity = PerPlace,
        },
        new(Group, "geopos", -2, ReadOnly, OneKey, GeoCommands.Positions)
        {
            Syntax = "key [member [member ...]]",
            Summary = "Get the longitude and latitude of places",
            Since = "3.2.0",
            Complexity = PerPlace,
        },
        new(Group, "geohash", -2, ReadOnly, OneKey, GeoCommands.Hashes)
        {
            Syntax = "key [member [member ...]]",
            Summary = "Get the standard geohash of places",
            Since = "3.2.0",
            Complexity = PerPlace,
        },
        new(Group, "geodist", -4, ReadOnly, OneKey, GeoCommands.Distance)
        {
            Syntax = "key member1 member2 [M | KM | FT | MI]",
            Summary = "Get the distance between two places",
            Since = "3.2.0",
            Complexity = PerPlace,
        },
    ];

    private static CommandSpec[] Searches() =>
    [
        new(Group, "geosearch", -7, ReadOnly, OneKey, GeoSearch.Of(GeoForm.Search))
        {
            Difference = "Without ASC or DESC, this and the other searches return places in the order of their scores.",
            Syntax = $"key {Area} {Order} {Details}",
            Summary = "Find the places in a circle or box",
            Since = "6.2.0",
            Complexity = PerSearch,
        },
        new(Group, "geosearchstore", -8, Stores, new(1, 2, 1), GeoSearch.Of(GeoForm.SearchAndStore))
        {
            KeyUses = [KeyUse.Replaces, KeyUse.Reads],
            Syntax = $"destination source {Area} {Order} [STOREDIST]",
            Summary = "Store the places in a circle or box",
            Since = "6.2.0",
            Complexity = PerSearch,
        },
        new(Group, "georadius", -6, Stores, OneKey, GeoSearch.Of(GeoForm.Radius))
        {
            KeyUses = [KeyUse.Reads, KeyUse.Replaces, KeyUse.Replaces],
            KeySearches = [new("STORE", From: 6), new("STOREDIST", From: 6)],
            MovableKeys = GeoQuery.FindDestination,
            Syntax = $"key longitude latitude radius {Unit} {Details} {Order} [STORE key] [STOREDIST key]",
            Summary = "Find or store the places around a point",
            Since = "3.2.0",
            Complexity = PerSearch,
        },
        new(Group, "georadius_ro", -6, ReadOnly, OneKey, GeoSearch.Of(GeoForm.Radius))
        {
            Syntax = $"key longitude latitude radius {Unit} {Details} {Order}",
            Summary = "Find the places around a point",
            Since = "3.2.10",
            Complexity = PerSearch,
        },
        new(Group, "georadiusbymember", -5, Stores, OneKey, GeoSearch.Of(GeoForm.RadiusByMember))
        {
            KeyUses = [KeyUse.Reads, KeyUse.Replaces, KeyUse.Replaces],
            KeySearches = [new("STORE", From: 5), new("STOREDIST", From: 5)],
            MovableKeys = GeoQuery.FindDestination,
            Syntax = $"key member radius {Unit} {Details} {Order} [STORE key] [STOREDIST key]",
            Summary = "Find or store the places around another",
            Since = "3.2.0",
            Complexity = PerSearch,
        },
        new(Group, "georadiusbymember_ro", -5, ReadOnly, OneKey, GeoSearch.Of(GeoForm.RadiusByMember))
        {
            Syntax = $"key member radius {Unit} {Details} {Order}",
            Summary = "Find the places around another",
            Since = "3.2.10",
            Complexity = PerSearch,
        },
    ];
}

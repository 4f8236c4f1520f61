using System.Runtime.InteropServices;
using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>A position in degrees.</summary>
[StructLayout(LayoutKind.Auto)]
public readonly record struct KvGeoPoint(double Longitude, double Latitude);

/// <summary>A member that a search found, with its distance from the center.</summary>
public readonly record struct KvGeoHit(KvValue Member, double DistanceMeters, KvGeoPoint Position);

/// <summary>Positions on the Earth. They are stored in a sorted set, whose methods remove and count them.</summary>
public static class KvGeoCommands
{
    /// <summary>Adds or moves a member; true if it is new.</summary>
    public static Task<bool> GeoAddAsync(
        this KvCommands kv, KvValue key, KvValue member, KvGeoPoint position,
        CancellationToken cancellation = default) =>
        kv.Write(["GEOADD", key, .. Words(position), member], IsOne, cancellation);

    /// <summary>Adds or moves members, and returns how many are new.</summary>
    public static Task<long> GeoAddManyAsync(
        this KvCommands kv, KvValue key, Dictionary<KvValue, KvGeoPoint> members,
        CancellationToken cancellation = default) =>
        kv.Write(
            ["GEOADD", key, .. members.SelectMany(static m => Words(m.Value).Append(m.Key))],
            Integer,
            cancellation);

    /// <summary>Returns the positions of members, with null for one that does not exist.</summary>
    public static Task<KvGeoPoint?[]> GeoPositionsAsync(
        this KvCommands kv, KvValue key, KvValue[] members, CancellationToken cancellation = default) =>
        kv.Read(["GEOPOS", key, .. members], static reply => Each(reply, PointOrNull), cancellation);

    /// <summary>Returns the geohashes of members, with null for one that does not exist.</summary>
    public static Task<KvValue[]> GeoHashesAsync(
        this KvCommands kv, KvValue key, KvValue[] members, CancellationToken cancellation = default) =>
        kv.Read(["GEOHASH", key, .. members], Values, cancellation);

    /// <summary>Returns the distance between two members in meters; null if either does not exist.</summary>
    public static Task<double?> GeoDistanceAsync(
        this KvCommands kv, KvValue key, KvValue from, KvValue to, CancellationToken cancellation = default) =>
        kv.Read(["GEODIST", key, from, to], NumberOrNull, cancellation);

    /// <summary>Returns the members in a circle, nearest first; all unless a count is given.</summary>
    public static Task<KvGeoHit[]> GeoSearchAsync(
        this KvCommands kv, KvValue key, KvGeoPoint center, double radiusMeters, long? count = null,
        CancellationToken cancellation = default) =>
        SearchAsync(kv, key, [.. Words(center), "BYRADIUS", radiusMeters], count, cancellation);

    /// <summary>Returns the members in a rectangle, nearest first; all unless a count is given.</summary>
    public static Task<KvGeoHit[]> GeoSearchBoxAsync(
        this KvCommands kv, KvValue key, KvGeoPoint center, double widthMeters, double heightMeters, long? count = null,
        CancellationToken cancellation = default) =>
        SearchAsync(kv, key, [.. Words(center), "BYBOX", widthMeters, heightMeters], count, cancellation);

    private static Task<KvGeoHit[]> SearchAsync(
        KvCommands kv, KvValue key, KvValue[] area, long? count, CancellationToken cancellation)
    {
        KvValue[] limit = count is { } most ? ["COUNT", most] : [];
        return kv.Read(
            ["GEOSEARCH", key, "FROMLONLAT", .. area, "M", "ASC", .. limit, "WITHDIST", "WITHCOORD"],
            static reply => Each(reply, Hit),
            cancellation);
    }

    private static KvValue[] Words(KvGeoPoint point) => [point.Longitude, point.Latitude];

    private static KvGeoPoint Point(Reply reply) => new(Number(Item(reply, 0)), Number(Item(reply, 1)));

    private static KvGeoPoint? PointOrNull(Reply reply) => reply.Kind == ReplyKind.Null ? null : Point(reply);

    private static KvGeoHit Hit(Reply reply) =>
        new(Item(reply, 0).Value, Number(Item(reply, 1)), Point(Item(reply, 2)));
}

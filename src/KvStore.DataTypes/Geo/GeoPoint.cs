using System.Runtime.InteropServices;

namespace KvStore.DataTypes.Geo;

/// <summary>
/// A place on the earth, in degrees. Its score in a sorted set is that of Redis: the map is a grid of 2^26 by 2^26
/// cells, and the score is the cell's number in Z-order, with the column in the odd bits.
/// </summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct GeoPoint(double Longitude, double Latitude)
{
    public const int GridBits = 26;
    public const double MaxLongitude = 180;

    /// <summary>The edge of the Web Mercator map.</summary>
    public const double MaxLatitude = 85.05112878;

    /// <summary>The radius that Redis uses, so that distances are the same.</summary>
    public const double EarthRadiusMeters = 6372797.560856;

    public const double RadiansPerDegree = Math.PI / 180;

    private const double Cells = 1 << GridBits;

    public bool IsOnMap => Math.Abs(Longitude) <= MaxLongitude && Math.Abs(Latitude) <= MaxLatitude;

    public double Score => Interleave(CellOf(Longitude, MaxLongitude), CellOf(Latitude, MaxLatitude));

    /// <summary>The centre of the cell of a score.</summary>
    public static GeoPoint OfScore(double score)
    {
        var bits = score < 0 ? (ulong)(long)score : (ulong)score;
        return new(CentreOf(EvenBits(bits >> 1), MaxLongitude), CentreOf(EvenBits(bits), MaxLatitude));
    }

    /// <summary>The column or row of an angle from -max to max. The upper edge has a cell of its own.</summary>
    public static uint CellOf(double degrees, double max) => (uint)((degrees + max) / (2 * max) * Cells);

    public static ulong Interleave(uint column, uint row) => (Spread(column) << 1) | Spread(row);

    /// <summary>The distance on a sphere, by the haversine formula.</summary>
    public double MetersTo(GeoPoint other)
    {
        var across = Math.Sin(((other.Longitude * RadiansPerDegree) - (Longitude * RadiansPerDegree)) / 2);
        if (across == 0)
            return MetersToLatitude(other.Latitude);
        var (from, to) = (Latitude * RadiansPerDegree, other.Latitude * RadiansPerDegree);
        var along = Math.Sin((to - from) / 2);
        var haversine = (along * along) + (Math.Cos(from) * Math.Cos(to) * across * across);
        return 2 * EarthRadiusMeters * Math.Asin(Math.Sqrt(Math.Min(haversine, 1)));
    }

    public double MetersToLatitude(double latitude) =>
        EarthRadiusMeters * Math.Abs((latitude * RadiansPerDegree) - (Latitude * RadiansPerDegree));

    /// <summary>The standard geohash, whose grid reaches the poles: ten digits, and a zero as in Redis.</summary>
    public string Geohash()
    {
        const string digits = "0123456789bcdefghjkmnpqrstuvwxyz";
        var bits = Interleave(CellOf(Longitude, MaxLongitude), CellOf(Latitude, 90));
        return string.Concat(Enumerable.Range(1, 10).Select(i => digits[(int)(bits >> (52 - (5 * i))) & 31])) + '0';
    }

    private static double CentreOf(uint cell, double max)
    {
        var (low, high) = (-max + (cell / Cells * (2 * max)), -max + ((cell + 1) / Cells * (2 * max)));
        return Math.Clamp((low + high) / 2, -max, max);
    }

    private static ulong Spread(ulong bits)
    {
        bits = (bits | (bits << 16)) & 0x0000FFFF0000FFFF;
        bits = (bits | (bits << 8)) & 0x00FF00FF00FF00FF;
        bits = (bits | (bits << 4)) & 0x0F0F0F0F0F0F0F0F;
        bits = (bits | (bits << 2)) & 0x3333333333333333;
        return (bits | (bits << 1)) & 0x5555555555555555;
    }

    private static uint EvenBits(ulong bits)
    {
        bits &= 0x5555555555555555;
        bits = (bits | (bits >> 1)) & 0x3333333333333333;
        bits = (bits | (bits >> 2)) & 0x0F0F0F0F0F0F0F0F;
        bits = (bits | (bits >> 4)) & 0x00FF00FF00FF00FF;
        bits = (bits | (bits >> 8)) & 0x0000FFFF0000FFFF;
        return (uint)(bits | (bits >> 16));
    }
}

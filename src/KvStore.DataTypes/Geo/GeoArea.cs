using System.Numerics;
using System.Runtime.InteropServices;
using static KvStore.DataTypes.Geo.GeoPoint;

namespace KvStore.DataTypes.Geo;

/// <summary>A circle, a box or a polygon around a point.</summary>
/// <param name="Centre">The point.</param>
/// <param name="EastMeters">The radius, or half of the width, which is measured at each place's own latitude.</param>
/// <param name="NorthMeters">The radius, or half of the height.</param>
/// <param name="IsBox">False for a circle.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct GeoArea(GeoPoint Centre, double EastMeters, double NorthMeters, bool IsBox)
{
    /// <summary>About a metre, which covers the rounding of the bounds.</summary>
    private const double MarginDegrees = 1e-5;

    /// <summary>Replaces the circle or box.</summary>
    public GeoPolygon? Polygon { get; init; }

    public bool Contains(GeoPoint point, out double meters)
    {
        meters = Polygon is null ? 0 : Centre.MetersTo(point);
        if (Polygon is not null)
            return Polygon.Contains(point);
        // The latitude alone needs no trigonometry. A circle has a metre to spare for rounding.
        if (Centre.MetersToLatitude(point.Latitude) > NorthMeters + (IsBox ? 0 : 1)
            || (IsBox && point.MetersTo(point with { Longitude = Centre.Longitude }) > EastMeters))
            return false;
        meters = Centre.MetersTo(point);
        return IsBox || meters <= EastMeters;
    }

    /// <summary>Ascending ranges of scores that cover the area, each without its end.</summary>
    public List<(ulong Start, ulong End)> ScoreRanges()
    {
        List<(ulong Start, ulong End)> ranges = [];
        if (Polygon is not null)
        {
            Cover(ranges, Polygon.SouthWest, Polygon.NorthEast);
            return Merge(ranges);
        }

        var height = (NorthMeters / EarthRadiusMeters / RadiansPerDegree) + MarginDegrees;
        var south = Math.Max(Centre.Latitude - height, -MaxLatitude);
        var north = Math.Min(Centre.Latitude + height, MaxLatitude);

        // By the haversine formula, a distance spans most longitudes at the latitude nearest to a pole.
        var sine = Math.Sin(Math.Min(EastMeters / EarthRadiusMeters, Math.PI) / 2)
            / Math.Cos(Math.Max(north, -south) * RadiansPerDegree);
        var width = (2 * Math.Asin(Math.Min(sine, 1)) / RadiansPerDegree) + MarginDegrees;

        // An area that crosses the date line goes on at the other edge of the map.
        for (var turn = -360; turn <= 360; turn += 360)
        {
            var west = Math.Max(Centre.Longitude + turn - width, -MaxLongitude);
            var east = Math.Min(Centre.Longitude + turn + width, MaxLongitude);
            if (west <= east)
                Cover(ranges, new(west, south), new(east, north));
        }

        return Merge(ranges);
    }

    // An aligned square of cells is one range in Z-order. At most three by three of this size are needed.
    private static void Cover(List<(ulong Start, ulong End)> ranges, GeoPoint low, GeoPoint high)
    {
        var (left, right) = (CellOf(low.Longitude, MaxLongitude), CellOf(high.Longitude, MaxLongitude));
        var (bottom, top) = (CellOf(low.Latitude, MaxLatitude), CellOf(high.Latitude, MaxLatitude));
        var shift = BitOperations.Log2(Math.Max(right - left, top - bottom));
        for (var column = left >> shift; column <= right >> shift; column++)
        {
            for (var row = bottom >> shift; row <= top >> shift; row++)
            {
                var square = Interleave(column, row);
                ranges.Add((square << (2 * shift), (square + 1) << (2 * shift)));
            }
        }
    }

    private static List<(ulong Start, ulong End)> Merge(List<(ulong Start, ulong End)> ranges)
    {
        ranges.Sort();
        var merged = new List<(ulong Start, ulong End)>(ranges.Count);
        foreach (var range in ranges)
        {
            if (merged is [.., var last] && last.End >= range.Start)
                merged[^1] = (last.Start, Math.Max(last.End, range.End));
            else
                merged.Add(range);
        }

        return merged;
    }
}

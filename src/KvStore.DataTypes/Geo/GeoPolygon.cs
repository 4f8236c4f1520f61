using KvStore.Commands.Views;
using static KvStore.DataTypes.Geo.GeoPoint;

namespace KvStore.DataTypes.Geo;

/// <summary>A polygon whose edges are straight in longitude and latitude, and do not cross the date line.</summary>
internal sealed class GeoPolygon(GeoPoint[] vertices)
{
    /// <summary>Each place within the bounds is compared with every edge.</summary>
    public const int MaxVertices = 4096;

    private const int EdgesPerStep = 128;

    private long _steps;

    public GeoPoint SouthWest { get; } =
        new(vertices.Min(static v => v.Longitude), vertices.Min(static v => v.Latitude));

    public GeoPoint NorthEast { get; } =
        new(vertices.Max(static v => v.Longitude), vertices.Max(static v => v.Latitude));

    /// <summary>The mean direction of the vertices, from which Valkey measures distances.</summary>
    public GeoPoint FindCentre()
    {
        double x = 0, y = 0, z = 0;
        foreach (var vertex in vertices)
        {
            var east = Math.SinCos(vertex.Longitude * RadiansPerDegree);
            var north = Math.SinCos(vertex.Latitude * RadiansPerDegree);
            (x, y, z) = (x + (north.Cos * east.Cos), y + (north.Cos * east.Sin), z + north.Sin);
        }
        return new(Math.Atan2(y, x) / RadiansPerDegree, Math.Atan2(z, double.Hypot(x, y)) / RadiansPerDegree);
    }

    /// <summary>The even-odd rule: a ray to the east from a point inside crosses an odd number of edges.</summary>
    public bool Contains(GeoPoint point)
    {
        var (x, y) = point;
        if (x < SouthWest.Longitude || x > NorthEast.Longitude || y < SouthWest.Latitude || y > NorthEast.Latitude)
            return false;
        WorkLimit.Check(_steps += (vertices.Length - 1) / EdgesPerStep);
        var isInside = false;
        var (fromX, fromY) = vertices[^1];
        foreach (var (toX, toY) in vertices)
        {
            if ((fromY > y) != (toY > y) && x < toX + ((fromX - toX) * (y - toY) / (fromY - toY)))
                isInside = !isInside;
            (fromX, fromY) = (toX, toY);
        }
        return isInside;
    }
}

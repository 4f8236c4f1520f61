using System.Globalization;
using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Geo;

/// <summary>Reads and writes points and distances. A method that returns false has replied with the error.</summary>
internal static class GeoText
{
    private const int MaxNumberBytes = 32;

    public static bool TryPoint(this ref CommandContext context, int index, out GeoPoint point)
    {
        point = default;
        if (!DoubleText.TryParse(context[index], out var longitude)
            || !DoubleText.TryParse(context[index + 1], out var latitude))
            return context.Refuse(Errors.NotAFloat);
        point = new(longitude, latitude);
        return point.IsOnMap
            || context.Refuse($"ERR invalid longitude,latitude pair {Shown(longitude)},{Shown(latitude)}");
    }

    public static bool TryUnit(this ref CommandContext context, int index, out double meters)
    {
        meters = context.Is(index, "M"u8) ? 1
            : context.Is(index, "KM"u8) ? 1000
            : context.Is(index, "FT"u8) ? 0.3048
            : context.Is(index, "MI"u8) ? 1609.34
            : 0;
        return meters > 0 || context.Refuse("ERR unsupported unit provided. please use M, KM, FT, MI"u8);
    }

    public static void Distance(this ReplyWriter reply, double distance)
    {
        // Integers are printed several times as fast as fractions.
        var (whole, fraction) = Math.DivRem((long)Math.Round(distance * 10_000, MidpointRounding.ToEven), 10_000);
        Span<byte> text = stackalloc byte[MaxNumberBytes];
        var point = AsciiInteger.Write(text, whole);
        var length = point + AsciiInteger.Write(text[point..], 10_000 + fraction);
        text[point] = (byte)'.';
        reply.Bulk(text[..length]);
    }

    public static void Point(this ReplyWriter reply, GeoPoint point)
    {
        reply.Array(2);
        Span<byte> text = stackalloc byte[MaxNumberBytes];
        foreach (var degrees in (ReadOnlySpan<double>)[point.Longitude, point.Latitude])
        {
            degrees.TryFormat(text, out var length, "F17", CultureInfo.InvariantCulture);
            reply.Double(text[..length].TrimEnd((byte)'0').TrimEnd((byte)'.'));
        }
    }

    private static string Shown(double degrees) => double.IsInfinity(degrees)
        ? degrees > 0 ? "inf" : "-inf"
        : degrees.ToString("F6", CultureInfo.InvariantCulture);
}

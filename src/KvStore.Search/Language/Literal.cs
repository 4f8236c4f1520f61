using System.Globalization;
using KvStore.DataTypes.Geo;
using KvStore.Search.Model;

namespace KvStore.Search.Language;

/// <summary>Parses the values that occur both in a query and in a command's options.</summary>
internal static class Literal
{
    /// <summary>Far beyond any useful weight of a field or clause.</summary>
    public const double MaxWeight = 1e9;

    private const int MaxExcerptLength = 64;

    /// <summary>As much of a client's text as an error repeats.</summary>
    public static string Excerpt(ReadOnlySpan<char> text) => new(text[..Math.Min(text.Length, MaxExcerptLength)]);

    public static SearchException Bad(string option, string reason) => new($"Bad arguments for {option}: {reason}");

    public static int Integer(string text, string option, int min, int max) =>
        int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value)
        && value >= min && value <= max
            ? value
            : throw Bad(option, $"expected an integer from {min} to {max}");

    public static double Number(string text, string option, double min, double max) =>
        Number(text) is { } value && value >= min && value <= max
            ? value
            : throw Bad(option, $"expected a number from {min} to {max}");

    /// <summary>A number or an infinity; otherwise null.</summary>
    private static double? Number(ReadOnlySpan<char> text)
    {
        if (double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var value))
            return double.IsNaN(value) ? null : value;
        if (!(text is ['+' or '-', .. var rest] ? rest : text).Equals("inf", StringComparison.OrdinalIgnoreCase))
            return null;
        return text[0] == '-' ? double.NegativeInfinity : double.PositiveInfinity;
    }

    /// <summary>A range with inclusive bounds; null if one is no number. A parenthesis excludes a bound.</summary>
    public static (double Min, double Max)? Range(string lower, string upper)
    {
        if (Number(lower.TrimStart('(')) is not { } min || Number(upper.TrimStart('(')) is not { } max)
            return null;
        var (excludesMin, excludesMax) = (lower[0] == '(', upper[0] == '(');
        if (min == max && (excludesMin || excludesMax))
            return (1, 0); // Empty, even at an infinity, which has no next double.
        return (excludesMin ? Math.BitIncrement(min) : min, excludesMax ? Math.BitDecrement(max) : max);
    }

    /// <summary>Reads <c>longitude latitude radius unit</c>.</summary>
    public static (Location Center, double RadiusMeters) Circle(ArgumentReader reader)
    {
        // As in GEOSEARCH: the cells around a centre outside the map would not cover its circle.
        var center = new Location(
            reader.Number("longitude", -GeoPoint.MaxLongitude, GeoPoint.MaxLongitude),
            reader.Number("latitude", -GeoPoint.MaxLatitude, GeoPoint.MaxLatitude));
        var radius = reader.Number("radius", 0, double.PositiveInfinity);
        return (center, radius * reader.Next("unit").ToUpperInvariant() switch
        {
            "M" => 1,
            "KM" => 1000,
            "MI" => 1609.34,
            "FT" => 0.3048,
            _ => throw Bad("unit", "expected m, km, mi or ft"),
        });
    }
}

using KvStore.Commands.Values;
using KvStore.Commands.Values.Json;
using KvStore.DataTypes.Geo;
using KvStore.Search.Model;

namespace KvStore.Search.Documents;

/// <summary>
/// Converts the values of one attribute of the open key. Its methods return why they cannot be indexed, or null. The
/// reason never quotes a value, since FT.INFO shows it to users who may not read the key.
/// </summary>
internal sealed class FieldReader(Field field, ValuePath path, StoredKey stored)
{
    private const int ParsedBytesPerStep = 4;

    /// <summary>Queries wait while a document is indexed, and an insertion takes up to a millisecond.</summary>
    private const int MaxGraphVectors = 4096;

    public string? ReadHash(out FieldValues values)
    {
        values = default;
        if (!stored.TryGet(path.Bytes, out var entry))
            return null;
        var array = NewArray(1);
        values = new(array);
        return Convert(entry.Value, array, 0);
    }

    /// <summary>Takes several matches, or the elements of a single array. A null is present, but empty.</summary>
    public string? ReadJson(out FieldValues values)
    {
        values = default;
        var items = stored.Find(path);
        if (items.Count == 0)
            return null;
        var isBooleanTag = field.Type == FieldType.Tag && items is [{ Kind: JsonKind.Boolean }];
        if (items is [{ Kind: JsonKind.Array } only] && (field.Vector is null || only.Text.Span[1] == '['))
        {
            stored.Budget.Spend(only.Text.Length / ParsedBytesPerStep);
            items = only.Children;
        }
        var (kind, expected) = field.Type switch
        {
            FieldType.Numeric => (JsonKind.Number, "numbers"),
            FieldType.Vector => (JsonKind.Array, "arrays of numbers"),
            _ => (isBooleanTag ? JsonKind.Boolean : JsonKind.String, "strings"),
        };
        items = items.FindAll(static item => item.Kind != JsonKind.Null);
        if (field.Vector is { IsHnsw: true } && items.Count > MaxGraphVectors)
            return $"More than {MaxGraphVectors} vectors";
        var array = NewArray(items.Count);
        for (var i = 0; i < items.Count; i++)
        {
            // Before protocol 19, KvClient's exact numbers were stored as strings with this ending.
            var isExact = kind == JsonKind.Number && items[i].Text.Span.EndsWith("E-0\""u8);
            var failure = items[i].Kind != kind && !isExact ? $"Invalid JSON type: expected {expected} or nulls"
                : kind == JsonKind.Array ? ConvertVector(items[i].Text.Span, out ((byte[][])array)[i])
                : Convert(items[i].Kind == JsonKind.String ? items[i].Unquote() : items[i].Text.Span, array, i);
            if (failure is not null)
                return failure;
        }
        values = new(array);
        return null;
    }

    // location = longitude ( "," | " " ) latitude
    private static string? ConvertLocation(ReadOnlySpan<byte> text, out Location location)
    {
        location = default;
        text = text.Trim((byte)' ');
        var gap = text.IndexOf((byte)',') is >= 0 and var comma ? comma : text.IndexOf((byte)' ');
        if (gap < 0 || !DoubleText.TryParse(text[..gap].TrimEnd((byte)' '), out var longitude)
            || !DoubleText.TryParse(text[(gap + 1)..].TrimStart((byte)' '), out var latitude))
            return "Invalid geo string";
        location = new(longitude, latitude);
        return Math.Abs(longitude) <= GeoPoint.MaxLongitude && Math.Abs(latitude) <= GeoPoint.MaxLatitude
            ? null
            : "Invalid geo coordinates";
    }

    private Array NewArray(int count) => field.Type switch
    {
        FieldType.Numeric => new double[count],
        FieldType.Geo => new Location[count],
        FieldType.Vector => new byte[count][],
        _ => new string[count],
    };

    private string? Convert(ReadOnlySpan<byte> value, Array values, int index)
    {
        if (field.Type is FieldType.Text or FieldType.Tag)
        {
            ((string[])values)[index] = stored.Copy(value);
            return null;
        }
        stored.Count(value.Length);
        return field.Type switch
        {
            FieldType.Geo => ConvertLocation(value, out ((Location[])values)[index]),
            FieldType.Vector => VectorBlob.Copy(field.Vector!, value, out ((byte[][])values)[index]),
            _ => DoubleText.TryParse(value, out ((double[])values)[index]) ? null : "Invalid numeric value",
        };
    }

    private string? ConvertVector(ReadOnlySpan<byte> array, out byte[] blob)
    {
        stored.Count(field.Vector!.BlobBytes);
        stored.Budget.Spend(array.Length / ParsedBytesPerStep);
        return VectorBlob.Parse(field.Vector, array, out blob);
    }
}

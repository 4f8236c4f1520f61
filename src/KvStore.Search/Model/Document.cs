using System.Runtime.InteropServices;
using KvStore.Core.Storage.Cold;

namespace KvStore.Search.Model;

/// <summary>A copy of the indexed values of one key, which any thread may read.</summary>
/// <param name="Key">The key.</param>
/// <param name="Fields">The values by <see cref="Field.Ordinal"/>; null if the key is not in the index.</param>
internal readonly record struct Document(string Key, FieldValues[]? Fields)
{
    public double Score { get; init; } = 1;

    /// <summary>Null for the schema's language.</summary>
    public string? Language { get; init; }

    /// <summary>Why a key that belongs in the index has no <see cref="Fields"/>.</summary>
    public string? Failure { get; init; }

    /// <summary>Set if the cause is a cold value that can't be read. The key must then not look absent.</summary>
    public UnreadableValueException? Unreadable { get; init; }

    /// <summary>The first Unix time at which expiry has changed the document; 0 for never.</summary>
    public long ChangesAtMs { get; init; }
}

/// <summary>The valid values of one field. A JSON path may give several. The default is a missing field.</summary>
internal readonly struct FieldValues(Array values)
{
    public bool IsMissing => values is null;

    /// <summary>Text or tags as they are stored, neither split nor folded.</summary>
    public string[] Texts => values as string[] ?? [];

    public double[] Numbers => values as double[] ?? [];

    public Location[] Locations => values as Location[] ?? [];

    /// <summary>Blobs of the field's type and size, with finite elements.</summary>
    public byte[][] Vectors => values as byte[][] ?? [];
}

[StructLayout(LayoutKind.Auto)]
internal readonly record struct Location(double Longitude, double Latitude);

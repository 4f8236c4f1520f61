namespace KvStore.Scripting.Json;

/// <summary>
/// What scripts may change of <c>cjson</c>. As in Redis, a change lasts for the scripts that come after.
/// </summary>
internal sealed class JsonSettings
{
    /// <summary>Tables within tables that are encoded.</summary>
    public int EncodeMaxDepth { get; set; } = 1000;

    /// <summary>Values within values that are decoded.</summary>
    public int DecodeMaxDepth { get; set; } = 1000;

    /// <summary>Digits of a number.</summary>
    public int NumberPrecision { get; set; } = 14;

    /// <summary>True to write a list with many holes as an object, where otherwise it is an error.</summary>
    public bool ConvertsSparseLists { get; set; }

    /// <summary>A list is sparse when it is more than so many times as long as it has values; 0 for never.</summary>
    public int SparseRatio { get; set; } = 2;

    /// <summary>Up to this length no list is sparse.</summary>
    public int SparseSafeLength { get; set; } = 10;

    /// <summary>What becomes of numbers that JSON does not have.</summary>
    public InvalidNumbers EncodeInvalidNumbers { get; set; }

    /// <summary>True to read hexadecimal numbers, infinity, NaN and leading zeros.</summary>
    public bool DecodesInvalidNumbers { get; set; } = true;

    /// <summary>The mark that decoded arrays get; null for none.</summary>
    public ArrayMark? DecodedArrayMark { get; set; }

    /// <summary>Of no effect here; kept for scripts that ask for it.</summary>
    public bool KeepsBuffer { get; set; } = true;
}

/// <summary>What becomes of numbers that JSON does not have.</summary>
internal enum InvalidNumbers
{
    /// <summary>An error.</summary>
    Off,

    /// <summary>They are written all the same.</summary>
    On,

    /// <summary><c>null</c> is written.</summary>
    Null,
}

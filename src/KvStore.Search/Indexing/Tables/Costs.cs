using System.Runtime.CompilerServices;

namespace KvStore.Search.Indexing.Tables;

/// <summary>The sizes of objects on a 64-bit runtime, and the steps of a budget that operations take.</summary>
internal static class Costs
{
    /// <summary>A lookup in a large tree or dictionary.</summary>
    public const int SeekSteps = 10;

    public const int StemSteps = 50;

    /// <summary>A call of the function that says whether a key is visible.</summary>
    public const int VisibilitySteps = 2;

    public const int DecodedBytesPerStep = 32;

    /// <summary>An object with a few fields.</summary>
    public const int ObjectBytes = 48;

    /// <summary>Without the objects that it refers to. Empty arrays are shared.</summary>
    public static long BytesOf<T>(T[]? array) =>
        array is null or [] ? 0 : (((long)array.Length * Unsafe.SizeOf<T>()) + 31) & ~7;
}

namespace KvStore.Search.Indexing.Storage;

/// <summary>The sizes of objects on a 64-bit runtime, and the steps of a budget that operations take.</summary>
internal static class Costs
{
    /// <summary>A lookup in a large tree or dictionary.</summary>
    public const int SeekSteps = 10;

    public const int StemSteps = 50;

    /// <summary>A call of the function that says whether a key is visible.</summary>
    public const int VisibilitySteps = 2;

    public static long ArrayBytes(long contentBytes) => (contentBytes + 31) & ~7;

    public static long StringBytes(string? text) => text is null ? 0 : ((2L * text.Length) + 29) & ~7;
}

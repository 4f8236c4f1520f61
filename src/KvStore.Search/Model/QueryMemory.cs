namespace KvStore.Search.Model;

/// <summary>The memory of queries. No use takes more than an eighth of a small heap.</summary>
internal static class QueryMemory
{
    private static readonly long HeapShareBytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8;

    /// <summary>The groups and rows that queries keep, with their loaded values: a few million rows.</summary>
    public static long RowsBytes { get; } = Math.Min(512 << 20, HeapShareBytes);

    /// <summary>The values of one computation. Nested calls of format() could otherwise fill any memory.</summary>
    public static long ValuesBytes { get; } = Math.Min(256 << 20, HeapShareBytes);

    /// <summary>The rows and keys of all cursors.</summary>
    public static long CursorsBytes => ValuesBytes;
}

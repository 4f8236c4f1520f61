namespace KvStore.AkkaPersistence;

/// <summary>The result of one read. The next read continues after the position <c>Through</c>.</summary>
internal sealed record Page<T>(IReadOnlyList<T> Items, long Through);

/// <summary>The bounds of one script, during which the leader serves nobody else.</summary>
internal static class Page
{
    public const int MaxItems = 256;

    /// <summary>A page ends with the item that reaches this size.</summary>
    public const int MaxBytes = 256 * 1024;
}

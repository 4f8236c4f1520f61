namespace KvStore.Commands.Execution;

/// <summary>A filter or sketch takes memory as items arrive, so its full size is checked at the start.</summary>
internal static class SketchRoom
{
    /// <summary>The error for a structure that could never be filled; null for any other.</summary>
    public static string? RefusalOf(long fullBytes, ref readonly CommandContext context) =>
        context.Facts.MemoryLimitBytes is > 0 and var limit && fullBytes > limit
            ? $"OOM its full size of {fullBytes} bytes exceeds the memory limit of {limit} bytes"
            : null;

    /// <summary>False if the command has got that error.</summary>
    public static bool Admits(long fullBytes, ref readonly CommandContext context) =>
        RefusalOf(fullBytes, in context) is not { } error || context.Refuse(error);
}

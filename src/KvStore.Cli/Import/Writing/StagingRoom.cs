using System.Globalization;

namespace KvStore.Cli.Import.Writing;

/// <summary>Estimates from a key's old value whether its replacement can be built aside and renamed.</summary>
internal static class StagingRoom
{
    /// <summary>Above level <c>leader</c>, a node refuses to rename a larger key.</summary>
    private const long MaxRenameBytes = 256 * 1024 * 1024;

    /// <summary>Returns why it cannot, or null. A number that the user may not ask for counts as zero.</summary>
    public static string? FindObstacle(CommandPipeline pipeline, byte[] key)
    {
        var size = 0L;
        pipeline.Begin("MEMORY"u8, "USAGE"u8, 1, (_, reply) => size = reply.IsError ? 0 : reply.Integer);
        pipeline.Add(key);
        var info = pipeline.Ask("INFO"u8, "memory"u8).ToString().Split('\n');
        if (size >= MaxRenameBytes)
            return "it is too large to rename";
        var (limit, name) = NumberOf(info, "maxmemory:") is > 0 and var configured
            ? (configured, "maxmemory")
            : (NumberOf(info, "dataset_ceiling_bytes:"), "the ceiling");
        return limit > 0 && NumberOf(info, "used_memory:") + (2 * size) > limit
            ? $"{name} leaves no room for two more copies"
            : null;
    }

    private static long NumberOf(string[] info, string prefix) =>
        Array.Find(info, line => line.StartsWith(prefix, StringComparison.Ordinal)) is { } found
        && long.TryParse(found.AsSpan(prefix.Length), CultureInfo.InvariantCulture, out var number)
            ? number
            : 0;
}

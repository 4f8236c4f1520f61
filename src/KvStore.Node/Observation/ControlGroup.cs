using System.Globalization;

namespace KvStore.Node.Observation;

/// <summary>Reads the limit of Linux's control groups that .NET ignores.</summary>
internal static class ControlGroup
{
    private const string Unified = "0::";

    /// <summary>
    /// The lowest <c>memory.high</c> (systemd's <c>MemoryHigh</c>) of this process's group and its parents, above which
    /// the kernel slows the process almost to a halt; <see cref="long.MaxValue"/> for none.
    /// </summary>
    /// <param name="root">The folder that has <c>proc</c> and <c>sys</c>.</param>
    public static long MemoryHigh(string root = "/")
    {
        var line = Array.Find(
            Read(Path.Combine(root, "proc/self/cgroup")),
            static line => line.StartsWith(Unified, StringComparison.Ordinal));
        var names = line?[Unified.Length..].Split('/', StringSplitOptions.RemoveEmptyEntries);
        return names is null ? long.MaxValue : Enumerable.Range(0, names.Length + 1)
            .Min(depth => ReadBytes(Path.Combine([root, "sys/fs/cgroup", .. names[..depth], "memory.high"])));
    }

    private static long ReadBytes(string path) =>
        Read(path) is [var text] && long.TryParse(text, CultureInfo.InvariantCulture, out var bytes) && bytes > 0
            ? bytes
            : long.MaxValue;

    private static string[] Read(string path)
    {
        try
        {
            return File.Exists(path) ? File.ReadAllLines(path) : [];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}

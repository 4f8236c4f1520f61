using System.Runtime.CompilerServices;

namespace KvStore.Tests;

/// <summary>Reads the lists in <c>tests/Released</c>: names that a release has published and users depend on.</summary>
internal static class ReleasedList
{
    /// <summary>The entries of a list, without comments and empty lines.</summary>
    public static IReadOnlyList<string> Read(string file)
    {
        var entries = File.ReadLines(Path.Combine(Folder(), "../Released", file))
            .Where(static line => line.Length > 0 && !line.StartsWith('#'))
            .ToList();
        entries.ShouldNotBeEmpty();
        return entries;
    }

    /// <summary>Fails with every entry of the list that the product lacks. The product may have more.</summary>
    public static void ShouldBeKept(string file, IEnumerable<string> current) =>
        ShouldBeKept(file, current.ToHashSet(StringComparer.Ordinal).Contains);

    /// <summary>Fails with every entry of the list for which <paramref name="isKept"/> is false.</summary>
    public static void ShouldBeKept(string file, Func<string, bool> isKept) =>
        Read(file).Where(entry => !isKept(entry)).ToList()
            .ShouldBeEmpty($"These entries of tests/Released/{file} are released. Restore them in the product.");

    private static string Folder([CallerFilePath] string here = "") => Path.GetDirectoryName(here)!;
}

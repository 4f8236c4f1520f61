namespace KvStore.Tests;

/// <summary>Reads the lists in <c>tests/Released</c>: names that a release has published and users depend on.</summary>
internal static class ReleasedList
{
    /// <summary>The entries of a list, without comments and empty lines.</summary>
    public static IReadOnlyList<string> Read(string file)
    {
        var entries = File.ReadLines(PathOf(file))
            .Where(static line => line.Length > 0 && !line.StartsWith('#'))
            .ToList();
        entries.ShouldNotBeEmpty();
        return entries;
    }

    /// <summary>
    /// Fails with every entry of the list that the product lacks. The product may have more, which are appended to the
    /// list if <c>KV_RELEASE</c> names a commit.
    /// </summary>
    public static void ShouldBeKept(string file, IEnumerable<string> current)
    {
        var names = current.ToList();
        if (Environment.GetEnvironmentVariable("KV_RELEASE") is { Length: > 0 } release
            && names.Except(File.ReadAllLines(PathOf(file)), StringComparer.Ordinal).ToList() is [_, ..] added)
            File.AppendAllLines(PathOf(file), ["", $"# Released in {release}", .. added]);
        ShouldBeKept(file, names.ToHashSet(StringComparer.Ordinal).Contains);
    }

    /// <summary>Fails with every entry of the list for which <paramref name="isKept"/> is false.</summary>
    public static void ShouldBeKept(string file, Func<string, bool> isKept) =>
        Read(file).Where(entry => !isKept(entry)).ToList()
            .ShouldBeEmpty($"These entries of tests/Released/{file} are released. See the README beside it.");

    private static string PathOf(string file) => Path.Combine(Repository.Root, "tests", "Released", file);
}

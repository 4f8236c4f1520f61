namespace KvStore.Node;

/// <summary>
/// Keeps what was changed at run time in the node's configuration file: CONFIG REWRITE. A block at the end of the file
/// has it, where it wins over what stands above, and what people have written stays as it is.
/// </summary>
internal static class ConfigurationFile
{
    private const string Begin = "# Kept by CONFIG REWRITE; it wins over what stands above.";
    private const string End = "# End of what CONFIG REWRITE keeps.";

    private static readonly Lock Gate = new();

    /// <summary>Puts settings into the block, beside those that it has and that have other paths.</summary>
    /// <param name="path">The file.</param>
    /// <param name="settings">A line for each, <c>path = value</c> or a directive of Redis.</param>
    /// <exception cref="IOException">The file can't be read or written, and is as it was.</exception>
    /// <exception cref="UnauthorizedAccessException">As above.</exception>
    public static void Keep(string path, IReadOnlyList<string> settings)
    {
        lock (Gate)
        {
            var text = UserFile.ReadLines(path).ToList();
            if (text[^1].Length == 0)
                text.RemoveAt(text.Count - 1);
            if (text.Exists(static l => l.TrimStart().StartsWith('{')))
                throw new IOException("cannot rewrite a file whose root object is in braces");
            TextFile.Replace(path, Merge(text, settings));
        }
    }

    private static IEnumerable<string> Merge(List<string> lines, IReadOnlyList<string> settings)
    {
        var (begin, end) = (lines.IndexOf(Begin), lines.IndexOf(End));
        var kept = new SortedDictionary<string, string>(StringComparer.Ordinal);
        if (begin >= 0 && end > begin)
        {
            foreach (var line in lines[(begin + 1)..end])
                kept[PathOf(line)] = line;
            lines.RemoveRange(begin, end - begin + 1);
        }
        foreach (var line in settings)
            kept[PathOf(line)] = line;
        return [.. lines, Begin, .. kept.Values, End];
    }

    private static string PathOf(string line) => line.Split('=', 2) is [var path, _]
        ? path.Trim()
        : line.Trim().Split(' ')[0];
}

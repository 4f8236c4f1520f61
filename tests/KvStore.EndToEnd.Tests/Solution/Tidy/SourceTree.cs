namespace KvStore.EndToEnd.Tests.Solution.Tidy;

/// <summary>All source of the repository, parsed once for all rules.</summary>
internal static class SourceTree
{
    private static readonly string[] Roots = ["src", "sim", "tests", "bench"];

    public static IReadOnlyList<SourceFile> Files { get; } = [.. Roots.SelectMany(static root => Parse(root))];

    /// <summary>The folders, from the root, that hold a project.</summary>
    public static IReadOnlyList<string> Projects { get; } =
    [
        .. Roots
            .SelectMany(static root => Directory.EnumerateFiles(Full(root), "*.csproj", SearchOption.AllDirectories))
            .Select(static file => Relative(Path.GetDirectoryName(file)!))
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>The pages that people read, from the root.</summary>
    public static IReadOnlyList<string> Pages { get; } =
    [
        .. Directory.EnumerateFiles(Repository.Root, "*.md")
            .Concat(Directory.EnumerateFiles(Full("docs"), "*.md", SearchOption.AllDirectories))
            .Select(Relative)
            .Order(StringComparer.Ordinal),
    ];

    public static string Full(string path) => Path.Combine(Repository.Root, path);

    private static string Relative(string path) => Path.GetRelativePath(Repository.Root, path).Replace('\\', '/');

    private static IEnumerable<SourceFile> Parse(string root) =>
        Repository.SourceFiles(Full(root))
            .Select(static file => SourceFile.Parse(Relative(file), File.ReadAllText(file)))
            .OrderBy(static file => file.Path, StringComparer.Ordinal);
}

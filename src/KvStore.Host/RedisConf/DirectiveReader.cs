using System.Text;
using KvStore.Commands.Values;
using KvStore.Hocon;
using KvStore.Hosting.Configuration;
using KvStore.Serving.Views.Settings;

namespace KvStore.Host.RedisConf;

/// <summary>
/// Collects directives in Redis's order, and follows <c>include</c> and <c>dir</c>.
/// <code>
/// line = { blank } [ "#" comment | name { blank value } ]
/// </code>
/// </summary>
/// <param name="imageFolder">The volume, which is the working directory of Redis's image; null outside it.</param>
internal sealed class DirectiveReader(string? imageFolder = null)
{
    // Ends a cycle of includes, and bounds the recursion.
    private const int MaxIncludes = 256;

    // Far more than any configuration has. Translating them takes quadratic time.
    private const int MaxDirectives = 10_000;

    private readonly List<Directive> _directives = [];
    private int _includes;
    private long _includedChars;

    public IReadOnlyList<Directive> Directives => _directives;

    /// <summary>Redis's working directory, against which it resolves every relative path.</summary>
    public string Folder { get; private set; } = imageFolder ?? Environment.CurrentDirectory;

    /// <summary>True if the node replaces an image in which protected mode is off by default.</summary>
    public bool IsOpenImage { get; init; }

    /// <summary>The lines that are neither blank nor comments, with their numbers.</summary>
    public static IEnumerable<(string Text, int Number)> Statements(string text) => text
        .Split(["\r\n", "\n", "\r"], StringSplitOptions.None)
        .Select(static (line, index) => (Text: line.TrimStart('\uFEFF').TrimStart(), Number: index + 1))
        .Where(static line => line.Text is not ("" or ['#', ..]));

    /// <summary>Reads a file, and reports a failure at the place that names it.</summary>
    public static string ReadFile(string path, SourcePosition namedAt)
    {
        try
        {
            return UserFile.ReadText(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // After a lost line end, a directive's path may contain the next line's secret.
            var isMissing = e is FileNotFoundException or DirectoryNotFoundException && namedAt.Source != path;
            var why = isMissing ? "it does not exist (a relative path starts at dir)" : e.Message;
            throw new HoconException(namedAt, $"the file cannot be read: {why}", e);
        }
    }

    public void AddFile(string path, string text)
    {
        foreach (var (line, number) in Statements(text))
        {
            var position = new SourcePosition(path, number, 1);
            if (Directive.Split(line, position) is [var name, .. var values])
                Add(new Directive(name, values, position));
        }
    }

    public void Add(Directive directive)
    {
        // The word is not shown: it may be a password that an editor has wrapped onto its own line.
        if (!RedisDirectives.IsKnown(directive.Name))
        {
            throw new HoconException(directive.Position, directive.Name.Any(char.IsWhiteSpace)
                ? "the line contains an unusual space, such as a no-break space; use plain spaces"
                : "unknown directive; correct or remove the line. Give KvStore's own settings with --set");
        }
        if (RedisDirectives.Find(directive.Name) is { IsSecret: true } && directive.Values.Any(SecretSettings.IsLossy))
            throw directive.Error(SecretSettings.LossyText);
        if (directive.Name == "include")
        {
            Include(directive);
            return;
        }
        if (directive.Name == "dir")
        {
            Folder = Directory.Exists(Path.Combine(Folder, directive.Text))
                ? Path.GetFullPath(directive.Text, Folder)
                : throw directive.Error("names a folder that does not exist, or that this user cannot reach");
        }
        if (_directives.Count == MaxDirectives)
            throw new HoconException(directive.Position, $"more than {MaxDirectives} directives; check the file");
        _directives.Add(directive);
    }

    private void Include(Directive include)
    {
        try
        {
            var pattern = Path.GetFullPath(include.Text, Folder);
            foreach (var path in HasWildcard(include.Text) ? Matches(pattern).Where(File.Exists) : [pattern])
            {
                if (++_includes > MaxIncludes)
                    throw include.Error($"reads more than {MaxIncludes} files; check whether a file includes itself");
                var text = ReadFile(path, include.Position);
                if ((_includedChars += text.Length) > UserFile.MaxBytes)
                    throw include.Error($"reads more than {UserFile.MaxBytes >> 20} MiB; check which files it names");
                AddFile(path, text);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw include.Error($"cannot list a folder: {error.Message}");
        }
    }

    private static bool HasWildcard(string path) => path.AsSpan().ContainsAny("*?[");

    // As in glob(3), the result is sorted and a wildcard does not match a leading dot.
    private static IEnumerable<string> Matches(string pattern)
    {
        if (!HasWildcard(pattern) || Path.Exists(pattern) || Path.GetDirectoryName(pattern) is not { } parent)
            return [pattern];
        var wanted = Encoding.UTF8.GetBytes(Path.GetFileName(pattern).Replace("[!", "[^", StringComparison.Ordinal));
        return from folder in Matches(parent).Where(Directory.Exists)
            from path in Directory.GetFileSystemEntries(folder).Order(StringComparer.Ordinal)
            let name = Encoding.UTF8.GetBytes(Path.GetFileName(path))
            where (name[0] != '.' || wanted is [(byte)'.', ..]) && GlobPattern.IsMatch(wanted, name)
            select path;
    }
}

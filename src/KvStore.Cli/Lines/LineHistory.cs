namespace KvStore.Cli.Lines;

/// <summary>
/// The lines that were typed, of earlier sessions too. They are kept in a file that only its owner may read,
/// since they hold data. A file that can't be read or written is none: the session goes on with what was typed in it.
/// </summary>
internal sealed class LineHistory
{
    /// <summary>What a search finds in a moment, and more than a person remembers.</summary>
    private const int MaxLines = 1000;

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly List<string> _lines = [];
    private readonly string _path;

    /// <summary>Takes up what earlier sessions have left.</summary>
    public LineHistory(string path)
    {
        _path = path;
        Try(Load);
    }

    /// <summary>The lines, the last one last.</summary>
    public IReadOnlyList<string> Lines => _lines;

    /// <summary>The file in the user's folder for what programs remember.</summary>
    /// <param name="variable">Reads a variable of the environment.</param>
    public static string DefaultPath(Func<string, string?> variable)
    {
        if (variable("XDG_STATE_HOME") is not { Length: > 0 } state)
            state = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".local", "state");
        return Path.Combine(state, "kvstore", "kv-history");
    }

    /// <summary>
    /// Keeps a line, unless it is the one before again, begins with a space, as in a shell, or holds a password.
    /// </summary>
    public void Add(string line)
    {
        if (line.Length == 0 || line[0] == ' ' || HasPassword(line) || (_lines.Count > 0 && _lines[^1] == line))
            return;
        _lines.Add(line);
        Try(() => Append([line]));
    }

    private static bool HasPassword(string line)
    {
        // Any word may be quoted, including the command's name.
        var words = line.ToUpperInvariant().Split([' ', '"', '\''], StringSplitOptions.RemoveEmptyEntries);
        return words.FirstOrDefault() switch
        {
            "AUTH" => true,
            "ACL" => words is [_, "SETUSER", ..],
            "HELLO" or "MIGRATE" => words.Any(static word => word.StartsWith("AUTH", StringComparison.Ordinal)),
            // Only the server knows which of its settings are secrets.
            "CONFIG" => words is [_, "SET", ..],
            _ => false,
        };
    }

    private static void Try(Action action)
    {
        try
        {
            action();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // What can't be kept is forgotten with the session: no reason to bother a person who has other work.
        }
    }

    private void Load()
    {
        if (!File.Exists(_path))
            return;
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(_path, OwnerOnly);
        var lines = File.ReadAllLines(_path);
        _lines.AddRange(lines.TakeLast(MaxLines));
        if (lines.Length < 2 * MaxLines)
            return;
        File.Delete(_path);
        Append(_lines);
    }

    // Sessions that run at the same time each add their own lines.
    private void Append(IEnumerable<string> lines)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_path)!);
        var options = new FileStreamOptions
        {
            Mode = FileMode.Append,
            Access = FileAccess.Write,
            Share = FileShare.ReadWrite,
        };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = OwnerOnly;
        using var file = new StreamWriter(_path, options);
        foreach (var line in lines)
            file.WriteLine(line);
    }
}

using System.Globalization;

namespace KvStore.Node;

/// <summary>The RDB file that a server in a Redis's place saves. From <c>kv.rdb</c>.</summary>
public sealed record RdbSettings
{
    /// <summary>Its full path; empty for none.</summary>
    public string File { get; init; } = "";

    /// <summary>When it is saved unasked; see <see cref="ParsePoints"/>.</summary>
    public string SavePoints { get; init; } = "";

    /// <summary>Whether the deadlines of hash fields get Valkey's encoding; null to follow the old files.</summary>
    public bool? IsForValkey { get; init; }

    /// <summary>The full path of Redis's folder of append-only files; empty for none.</summary>
    public string AofFolder { get; init; } = "";

    /// <summary>The full path of its single append-only file; empty for none.</summary>
    public string AofFile { get; init; } = "";

    /// <summary>Parses pairs of seconds and changes, as in Redis's directive <c>save</c>; null if invalid.</summary>
    public static IReadOnlyList<(double Seconds, double Changes)>? ParsePoints(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var words = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return words.Length % 2 == 0 && string.Concat(words).All(char.IsAsciiDigit)
            ? [.. words.Chunk(2).Select(static pair => (Number(pair[0]), Number(pair[1])))]
            : null;

        static double Number(string word) => double.Parse(word, CultureInfo.InvariantCulture);
    }

    internal static RdbSettings From(Config config) => new()
    {
        File = FullPath(config, "kv.rdb.file"),
        SavePoints = (config.GetString("kv.rdb.save") ?? "") is var points && ParsePoints(points) is not null
            ? points
            : throw new NodeSettingsException($"kv.rdb.save is '{points}'; it takes pairs of seconds and changes."),
        IsForValkey = config.GetString("kv.rdb.dialect") switch
        {
            null or "auto" => null,
            "redis" => false,
            "valkey" => true,
            var other => throw new NodeSettingsException(
                $"kv.rdb.dialect is '{other}'; it must be auto, redis or valkey."),
        },
        AofFolder = FullPath(config, "kv.rdb.aof-folder"),
        AofFile = FullPath(config, "kv.rdb.aof-file"),
    };

    private static string FullPath(Config config, string setting) => config.GetString(setting) switch
    {
        null or "" => "",
        var path when path.Contains('\0', StringComparison.Ordinal) =>
            throw new NodeSettingsException($"{setting} is not a valid path."),
        var path => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)),
    };
}

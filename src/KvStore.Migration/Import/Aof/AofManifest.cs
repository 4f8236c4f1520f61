using System.Globalization;
using System.Text;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;
using KvStore.Protocol.Text;

namespace KvStore.Migration.Import.Aof;

/// <summary>
/// The list of the parts of an AOF, since Redis 7.0. The pairs come in any order, and unknown ones are ignored.
/// <code>
/// line = "#" comment | "file" name "seq" number "type" ( "b" base | "i" increment | "h" obsolete )
/// </code>
/// </summary>
internal static class AofManifest
{
    private const string Extension = ".manifest";

    /// <summary>The manifest that a path names or contains; null if there is none.</summary>
    public static string? Find(string path)
    {
        if (!Directory.Exists(path))
            return Path.GetExtension(path) == Extension && File.Exists(path) ? path : null;
        // A crash may leave the next manifest under a temporary name, and macOS adds hidden files to archives.
        var found = Array.FindAll(Directory.GetFiles(path, $"*{Extension}"), static file =>
            Path.GetFileName(file) is not ['.', ..] and var name
            && !name.StartsWith("temp-", StringComparison.Ordinal));
        return found.Length > 1
            ? throw new FailedException($"{path} has several manifests; name one, such as {found[0]}")
            : found.FirstOrDefault();
    }

    /// <summary>The names of the parts, in the order of their writes.</summary>
    /// <exception cref="DamagedInputException">A line is invalid.</exception>
    public static List<string> Parse(string[] lines)
    {
        List<string> parts = [];
        var (hasBase, last) = (false, 0UL);
        foreach (var (index, line) in lines.Index().Where(static l => l.Item.TrimStart() is not ([] or ['#', ..])))
        {
            var (name, number, type) = ParseLine(line)
                ?? throw DamagedInputException.AtLine(index + 1, "expected: file NAME seq NUMBER type b|i|h");
            if (type == "h")
                continue;
            if ((type == "b" ? hasBase : number <= last) || parts.Contains(name, StringComparer.Ordinal))
                throw DamagedInputException.AtLine(index + 1, "this part is repeated or out of order");
            parts.Insert(type == "b" ? 0 : parts.Count, name);
            (hasBase, last) = type == "b" ? (true, last) : (hasBase, number);
        }
        return parts.Count > 0 ? parts : throw DamagedInputException.AtLine(1, "the manifest lists no file");
    }

    private static (string Name, ulong Number, string Type)? ParseLine(string line)
    {
        if (!TextLine.TrySplit(Encoding.UTF8.GetBytes(line), out var split))
            return null;
        string[] words = [.. split.Select(Encoding.UTF8.GetString)];
        string? Value(string key) => words.Chunk(2)
            .LastOrDefault(pair => pair[0].Equals(key, StringComparison.OrdinalIgnoreCase))?[1];
        return words.Length % 2 == 0
            && Value("file") is { Length: > 0 } name && name == Path.GetFileName(name)
            && ulong.TryParse(Value("seq"), CultureInfo.InvariantCulture, out var number)
            && Value("type") is ("b" or "i" or "h") and var type
                ? (name, number, type)
                : null;
    }
}

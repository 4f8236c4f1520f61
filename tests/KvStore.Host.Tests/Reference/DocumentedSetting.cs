using KvStore.Hocon;

namespace KvStore.Host.Tests.Reference;

/// <summary>A setting of <c>hocon/kvstore.conf</c>, with the comments that describe it.</summary>
/// <param name="Path">Its full name.</param>
/// <param name="Value">Its value as the file spells it.</param>
/// <param name="Comment">The comment directly above it; empty if there is none.</param>
/// <param name="Block">The path of the braces around it.</param>
/// <param name="BlockComment">The comment directly above those braces; empty if there is none.</param>
internal sealed record DocumentedSetting(string Path, string Value, string Comment, string Block, string BlockComment)
{
    private static readonly string FilePath = System.IO.Path.Combine(ReferencePage.Root, "hocon", "kvstore.conf");
    private static readonly string[] Lines = File.ReadAllLines(FilePath);

    /// <summary>The parsed file.</summary>
    public static HoconObject Document { get; } = HoconDocument.Load(FilePath);

    /// <summary>Every setting of the file.</summary>
    public static IReadOnlyList<DocumentedSetting> All { get; } = [.. Read(Document, "", "", "")];

    /// <summary>The full names of all values in a configuration.</summary>
    public static IEnumerable<string> PathsOf(HoconObject parent, string prefix = "") =>
        parent.Entries.SelectMany(entry =>
            entry.Value is HoconObject child ? PathsOf(child, $"{prefix}{entry.Key}.") : [prefix + entry.Key]);

    private static IEnumerable<DocumentedSetting> Read(HoconObject parent, string prefix, string block, string comment)
    {
        foreach (var (key, value) in parent.Entries)
        {
            var path = prefix + key;
            var index = parent.KeyPosition(key)!.Value.Line - 1;
            var line = Lines[index].Trim();
            IEnumerable<DocumentedSetting> found = value switch
            {
                HoconObject child when line.EndsWith('{') => Read(child, path + ".", path, CommentAbove(index)),
                HoconObject child => Read(child, path + ".", block, comment),
                _ => [new(path, line.Split('=', 2)[1].Trim(), CommentAbove(index), block, comment)],
            };
            foreach (var setting in found)
                yield return setting;
        }
    }

    private static string CommentAbove(int index) =>
        string.Join(
            ' ',
            Lines.Take(index).Reverse().Select(static line => line.Trim())
                .TakeWhile(static line => line.StartsWith('#'))
                .Reverse().Select(static line => line[1..].Trim()));
}

using System.Text.RegularExpressions;

namespace KvStore.EndToEnd.Tests.Documentation;

/// <summary>The code blocks of a page of the guide.</summary>
internal sealed partial record GuidePage(string Name, IReadOnlyList<GuideBlock> Blocks)
{
    /// <summary>All commands of the page with their output, as one session in a terminal.</summary>
    public string Transcript =>
        string.Concat(Blocks.Where(static block => block.IsTranscript).Select(static block => block.Text));

    /// <summary>The commands without their prompt. One goes on in the next line if it ends with a backslash.</summary>
    public IEnumerable<string> Commands => Command().Matches(Transcript).Select(static match => match.Value);

    public static GuidePage Read(string path) => new(
        Path.GetRelativePath(Repository.Root, path),
        [
            .. Fence().Matches(File.ReadAllText(path))
                .Select(static match => new GuideBlock(match.Groups["language"].Value, match.Groups["text"].Value)),
        ]);

    [GeneratedRegex(@"^ *```(?<language>.*)\n(?<text>(?:.*\n)*?) *```", RegexOptions.Multiline, 5000)]
    private static partial Regex Fence();

    [GeneratedRegex(@"(?<=^\$ )(?:.*\\\n)*.*", RegexOptions.Multiline, 5000)]
    private static partial Regex Command();
}

/// <summary>A fenced block. Its language is empty if it has no tag.</summary>
internal sealed record GuideBlock(string Language, string Text)
{
    public bool IsTranscript => Language == "console" && Text.StartsWith("$ ", StringComparison.Ordinal);
}

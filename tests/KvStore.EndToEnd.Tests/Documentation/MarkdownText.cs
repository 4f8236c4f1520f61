using System.Text.RegularExpressions;

namespace KvStore.EndToEnd.Tests.Documentation;

/// <summary>Finds the links and anchors of a Markdown page, as GitHub renders it.</summary>
internal static partial class MarkdownText
{
    /// <summary>The targets of links and images that have no URL scheme. Code is ignored.</summary>
    public static IEnumerable<string> RelativeLinks(string page) =>
        Link().Matches(CodeSpan().Replace(WithoutCodeBlocks(page), "code"))
            .Select(static match => match.Groups["target"].Value)
            .Where(static target => !Scheme().IsMatch(target));

    /// <summary>The anchors of the headings. A repeated heading gets the suffix -1, -2 and so on.</summary>
    public static IEnumerable<string> Anchors(string page) =>
        Heading().Matches(WithoutCodeBlocks(page))
            .Select(static match => Slug(match.Groups["title"].Value))
            .GroupBy(static slug => slug, StringComparer.Ordinal)
            .SelectMany(static same => same.Select(static (slug, index) => index == 0 ? slug : $"{slug}-{index}"));

    private static string WithoutCodeBlocks(string page) => CodeBlock().Replace(page, "");

    private static string Slug(string title) =>
        string.Concat(
            Link().Replace(title, "").Trim().ToLowerInvariant().Replace(' ', '-')
                .Where(static c => char.IsLetterOrDigit(c) || c is '-' or '_'));

    // An inline link, a link definition, or an HTML attribute.
    [GeneratedRegex(
        """\]\((?<target>[^)\s]+)[^)]*\)|^\[[^\]^]+\]: +(?<target>\S+)|\b(?:src|href)="(?<target>[^"]+)" *""",
        RegexOptions.Multiline,
        5000)]
    private static partial Regex Link();

    [GeneratedRegex("^#{1,6} (?<title>.+)$", RegexOptions.Multiline, 5000)]
    private static partial Regex Heading();

    [GeneratedRegex("^ *```.*?^ *```", RegexOptions.Multiline | RegexOptions.Singleline, 5000)]
    private static partial Regex CodeBlock();

    [GeneratedRegex("`[^`]+`", RegexOptions.None, 5000)]
    private static partial Regex CodeSpan();

    [GeneratedRegex("^[a-z][a-z0-9+.-]*:", RegexOptions.None, 5000)]
    private static partial Regex Scheme();
}

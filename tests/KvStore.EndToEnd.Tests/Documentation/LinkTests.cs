using System.Text.RegularExpressions;

namespace KvStore.EndToEnd.Tests.Documentation;

public sealed partial class LinkTests
{
    // The tests also run in a source archive, so they walk these folders instead of asking git.
    private static readonly string[] Folders =
        [".ci", "bench", "build", "docs", "hocon", "ops", "sim", "src", "tests"];
    private static readonly string[] Generated = ["bin", "obj", "node_modules", "TestResults", "__pycache__"];

    private static readonly IReadOnlyList<string> Files =
    [
        .. Directory.EnumerateFiles(Repository.Root),
        .. Folders.SelectMany(static folder => FilesBelow(Path.Combine(Repository.Root, folder))),
    ];

    [Fact]
    public void Every_relative_link_in_a_Markdown_file_resolves() =>
        ShouldResolve(
            from file in Files
            where Path.GetExtension(file) == ".md"
            from link in MarkdownText.RelativeLinks(File.ReadAllText(file))
            select (file, link, link.StartsWith('#') ? file + link : Path.Combine(Path.GetDirectoryName(file)!, link)));

    [Fact]
    public void Every_page_that_a_file_names_by_its_path_exists() =>
        ShouldResolve(
            from file in Files
            where Path.GetExtension(file) is not (".png" or ".gz")
            from Match match in PagePath().Matches(File.ReadAllText(file))
            let page = match.Groups["page"].Value
            select (file, page, Path.Combine(Repository.Root, page)));

    [Fact]
    public void Links_in_code_and_links_to_other_sites_are_ignored() =>
        MarkdownText.RelativeLinks(
            """
            [a](a.md#x), ![b](b.png "title"), [`c`](../c), `[d](d.md)`, [e](https://example.com/e.md)
            ```
            ` [f](f.md)
            ```
            [g]: g.md
            """).ShouldBe(["a.md#x", "b.png", "../c", "g.md"]);

    [Fact]
    public void Headings_get_the_anchors_that_GitHub_gives_them() =>
        MarkdownText.Anchors(
            """
            # The node's `kv.log`, set-aside
            ```sh
            # a comment
            ```
            ## [Limits](limits.md)
            ## Limits
            """).ShouldBe(["the-nodes-kvlog-set-aside", "limits", "limits-1"]);

    private static void ShouldResolve(IEnumerable<(string File, string Link, string Target)> links)
    {
        var all = links.ToList();
        all.ShouldNotBeEmpty();
        var broken = all.Where(static link => !Exists(link.Target))
            .Select(static link => $"{Path.GetRelativePath(Repository.Root, link.File)}: {link.Link}")
            .ToList();
        // Shouldly would shorten a long list.
        Assert.True(broken.Count == 0, "These files or headings do not exist:\n" + string.Join('\n', broken));
    }

    private static bool Exists(string target)
    {
        var parts = Uri.UnescapeDataString(target).Split('#', 2);
        return Path.Exists(parts[0])
            && (parts is not [var page, var anchor]
                || Path.GetExtension(page) != ".md"
                || MarkdownText.Anchors(File.ReadAllText(page)).Contains(anchor, StringComparer.Ordinal));
    }

    private static IEnumerable<string> FilesBelow(string folder) =>
        Directory.EnumerateDirectories(folder)
            .Where(static child => !Generated.Contains(Path.GetFileName(child), StringComparer.Ordinal))
            .SelectMany(FilesBelow)
            .Concat(Directory.EnumerateFiles(folder));

    // A path from the root of this repository. After a slash or a letter it is part of a URL or of another path.
    [GeneratedRegex(@"(?<![\w/.-])(?:\.\./)*(?<page>docs/[\w/-]+\.md(?:#[\w-]+)?)", RegexOptions.None, 5000)]
    private static partial Regex PagePath();
}

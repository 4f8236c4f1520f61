using System.Text.RegularExpressions;

namespace KvStore.Architecture.Tests;

/// <summary>Size limits that no analyzer checks. Method length and naming are in <c>.editorconfig</c>.</summary>
public sealed partial class SizeTests
{
    private const int MaxColumns = 120;

    /// <summary>To add to a full manual, cut something, or move a mechanism to the head of its file.</summary>
    private const int MaxManualWords = 65_000;

    /// <summary>A literal of this length is not counted: a message in one piece can be searched for.</summary>
    private const int LongLiteralColumns = 30;

    private static readonly string[] Roots = ["src", "sim", "tests", "bench"];

    /// <summary>Paths from the root of the repository.</summary>
    private static readonly string[] Sources =
    [
        .. from root in Roots
           from file in Repository.SourceFiles(Path.Combine(Repository.Root, root))
           select Path.GetRelativePath(Repository.Root, file).Replace('\\', '/'),
    ];

    /// <summary>The number of long lines that are older than the rule, by project. Never raise a number.</summary>
    private static readonly Dictionary<string, int> OldLongLines = new()
    {
        ["KvStore.Actors"] = 3,
        ["KvStore.Actors.Cluster"] = 3,
        ["KvStore.Actors.Tests"] = 6,
        ["KvStore.Cli"] = 6,
        ["KvStore.Cli.Tests"] = 3,
        ["KvStore.Commands.Tests"] = 12,
        ["KvStore.Core"] = 4,
        ["KvStore.Core.Tests"] = 4,
        ["KvStore.EndToEnd.Tests"] = 4,
        ["KvStore.Engine"] = 2,
        ["KvStore.Hocon.Tests"] = 3,
        ["KvStore.Hosting"] = 1,
        ["KvStore.Host.Tests"] = 2,
        ["KvStore.Migration"] = 1,
        ["KvStore.MultiNode.Tests"] = 1,
        ["KvStore.Node"] = 5,
        ["KvStore.Node.Tests"] = 6,
        ["KvStore.Protocol.Tests"] = 7,
        ["KvStore.Simulator"] = 16,
        ["KvStore.Simulator.Tests"] = 6,
        ["KvStore.SyncSessions.Bench"] = 3,
    };

    [GeneratedRegex("""
        "(?:[^"\\]|\\.)*"
        """, RegexOptions.None, Timeout.Infinite)]
    private static partial Regex StringLiteral { get; }

    [Fact]
    public void A_line_of_code_has_at_most_120_columns_apart_from_long_string_literals()
    {
        var offenders =
            from file in Sources
            from line in LongLines(file, fence: "\"\"\"")
            where StringLiteral.Replace(line.Text, static m => m.Length < LongLiteralColumns ? m.Value : "").Length
                > MaxColumns
            group $"{file}:{line.Number}" by file.Split('/')[1] into project
            let allowed = OldLongLines.GetValueOrDefault(project.Key)
            where project.Skip(allowed).Any()
            select $"\n{project.Key} may have {allowed} long lines:\n{string.Join('\n', project)}";
        offenders.ShouldBeEmpty();
    }

    [Fact]
    public void A_line_of_prose_has_at_most_120_columns()
    {
        var docs = Directory.GetFiles(Path.Combine(Repository.Root, "docs"), "*.md", SearchOption.AllDirectories);
        var offenders =
            from page in Directory.GetFiles(Repository.Root, "*.md").Concat(docs)
            from line in LongLines(page, fence: "```")
            where !line.Text.TrimStart().StartsWith('|')
            select $"{page}:{line.Number}";
        offenders.ShouldBeEmpty();
    }

    [Fact]
    public void The_manual_has_at_most_65000_words() =>
        Directory.GetFiles(Path.Combine(Repository.Root, "docs"), "*.md", SearchOption.AllDirectories)
            .Sum(static page => File.ReadAllText(page).Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries).Length)
            .ShouldBeInRange(1, MaxManualWords);

    /// <summary>Skips the text between fences, which cannot be wrapped.</summary>
    private static IEnumerable<(int Number, string Text)> LongLines(string file, string fence)
    {
        var isFenced = false;
        foreach (var (index, line) in File.ReadLines(Path.Combine(Repository.Root, file)).Index())
        {
            if (line.AsSpan().Count(fence) % 2 == 1)
                isFenced = !isFenced;
            else if (!isFenced && line.Length > MaxColumns)
                yield return (index + 1, line);
        }
    }
}

using System.Text.RegularExpressions;

namespace KvStore.Architecture.Tests;

/// <summary>
/// The request path reads the traits that a command declares, so a new command needs only its entry in a table. The
/// families may tell their own variants apart by name.
/// </summary>
public sealed partial class CommandNameTests
{
    // A comparison of a spec's text, a property pattern with a literal, or a lookup by its name.
    [GeneratedRegex(
        """
        \b(?:[sS]pec|[cC]ommand|subcommand|c)\)?[?!]?\.(?:Name|Group|Complexity|Syntax|Summary)
            \s*(?:switch\b|(?:==|!=|is\b)[\s(a-z]*"|\.(?:StartsWith|EndsWith|Contains|Equals)\(")
        | switch\ \([\w.]*[sS]pec\.(?:Name|Group)\)
        | \b(?:Name|Group|Complexity)(?::|\ ==|\ !=|\ is)[\s(a-z]*"
        | \.(?:Contains|ContainsKey|TryGetValue)\([\w.]*[sS]pec\.Name\b
        """,
        RegexOptions.IgnorePatternWhitespace, Timeout.Infinite)]
    private static partial Regex TestOfName { get; }

    [Theory]
    [InlineData("KvStore.Commands")]
    [InlineData("KvStore.Serving")]
    public void The_request_path_never_tests_the_name_or_the_help_of_a_command(string project)
    {
        var root = Path.Combine(Repository.Root, "src", project);

        var offenders =
            from file in Repository.SourceFiles(root)
            where !file.StartsWith(Path.Combine(root, "Families"), StringComparison.Ordinal)
            from match in TestOfName.Matches(File.ReadAllText(file))
            select $"{Path.GetRelativePath(root, file)}: {match.Value}";

        offenders.ShouldBeEmpty("declare a trait in the command's CommandSpec instead");
    }

    [Theory]
    [InlineData("""spec.Name == "select" """)]
    [InlineData("""context.Spec.Name is not ("a" or "b")""")]
    [InlineData("spec.Name switch")]
    [InlineData("switch (spec.Name)")]
    [InlineData("""command is CommandSpec { Name: "watch" }""")]
    [InlineData("""spec.Name.StartsWith("kvhistory|")""")]
    [InlineData("""Complexity == "O(1)" """)]
    [InlineData("Allowed.Contains(spec.Name)")]
    public void Each_form_of_such_a_test_is_recognised(string code) => TestOfName.IsMatch(code).ShouldBeTrue();
}

using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace KvStore.Hosting.Tests;

/// <summary>Compiles each C# block of the manual as the program of a new web project.</summary>
public sealed partial class ManualTests
{
    private const string ImplicitUsings = """
        global using System;
        global using System.Collections.Generic;
        global using System.Linq;
        global using System.Threading;
        global using System.Threading.Tasks;
        global using Microsoft.AspNetCore.Builder;
        global using Microsoft.Extensions.DependencyInjection;
        global using Microsoft.Extensions.Hosting;
        """;

    // The blocks about the client continue each other.
    private const string ClientContext = """
        global using KvStore.Client;
        global using static Earlier;
        static class Earlier
        {
            public static KvClient kv => null!;
            public static KvClientOptions options => null!;
            public static WebApplicationBuilder builder => null!;
            public static CancellationToken stopping => default;
        }
        """;

    private static readonly string[] ClientPages =
        ["src/KvStore.Client/README.md", "docs/guide/clients.md", "docs/guide/search.md"];

    private static readonly MetadataReference[] References =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Select(static path => MetadataReference.CreateFromFile(path)),
    ];

    public static TheoryData<string> Pages =>
    [
        .. ((string[])["docs", "src", "samples"]).Select(static folder => Path.Combine(Repository.Root, folder))
            .SelectMany(static folder => Directory.GetFiles(folder, "*.md", SearchOption.AllDirectories))
            .Concat(Directory.GetFiles(Repository.Root, "*.md"))
            .Where(static path => Block.IsMatch(File.ReadAllText(path)))
            .Select(static path => Path.GetRelativePath(Repository.Root, path).Replace('\\', '/')),
    ];

    [GeneratedRegex(@"```(?:csharp|cs|c#)\r?\n(?<code>.*?)```", RegexOptions.Singleline | RegexOptions.NonBacktracking)]
    private static partial Regex Block { get; }

    [Theory]
    [MemberData(nameof(Pages))]
    public void Every_block_compiles_without_a_warning(string page)
    {
        var context = ImplicitUsings + (ClientPages.Contains(page) ? ClientContext : "");
        var text = File.ReadAllText(Path.Combine(Repository.Root, page));

        var problems = Block.Matches(text).Select(static match => match.Groups["code"]).SelectMany(code =>
            Compile(context, $"#line {text.AsSpan(0, code.Index).Count('\n') + 1} \"{page}\"\n{code.Value}"));

        problems.ShouldBeEmpty();
    }

    private static IEnumerable<string> Compile(string context, string code)
    {
        var tree = CSharpSyntaxTree.ParseText(code);
        var isProgram = tree.GetCompilationUnitRoot().Members.Any(SyntaxKind.GlobalStatement);
        var options = new CSharpCompilationOptions(
            isProgram ? OutputKind.ConsoleApplication : OutputKind.DynamicallyLinkedLibrary,
            nullableContextOptions: NullableContextOptions.Enable);
        // The SDK also ignores the two warnings about libraries for an earlier framework.
        return CSharpCompilation.Create("Block", [CSharpSyntaxTree.ParseText(context), tree], References, options)
            .GetDiagnostics()
            .Where(static d => d is { Severity: >= DiagnosticSeverity.Warning, Id: not ("CS1701" or "CS1702") })
            .Select(static d => d.ToString());
    }
}

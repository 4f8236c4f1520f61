using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace KvStore.EndToEnd.Tests.Solution;

/// <summary>The arrows of the architecture point inward, and nothing but this test keeps them so.</summary>
public sealed class LayerTests
{
    private static readonly string[] Roots = ["src", "sim"];

    private static readonly string[] BelowTheNode =
        ["KvStore.Commands", "KvStore.Core", "KvStore.Hocon", "KvStore.Loop", "KvStore.Protocol", "KvStore.Scripting"];

    private static readonly Dictionary<string, string[]> AllowedReferences = new(StringComparer.Ordinal)
    {
        ["KvStore.Client"] = [],
        ["KvStore.Core"] = [],
        ["KvStore.Core.TestKit"] = ["KvStore.Core"],
        ["KvStore.Hocon"] = [],
        ["KvStore.Loop"] = [],
        ["KvStore.Protocol"] = ["KvStore.Core"],
        ["KvStore.Commands"] = ["KvStore.Core", "KvStore.Protocol"],
        ["KvStore.Scripting"] = ["KvStore.Commands", "KvStore.Protocol"],
        ["KvStore.Actors"] = ["KvStore.Hocon", "KvStore.Loop"],
        ["KvStore.Actors.Remoting"] = ["KvStore.Actors"],
        ["KvStore.Actors.Cluster"] = ["KvStore.Actors.Remoting"],
        ["KvStore.Actors.TestKit"] = ["KvStore.Actors"],
        ["KvStore.Engine"] = ["KvStore.Hocon", "KvStore.Loop"],
        ["KvStore.Engine.Embedded"] = ["KvStore.Actors.Cluster"],
        ["KvStore.Node"] = ["KvStore.Engine", .. BelowTheNode],
        ["KvStore.Node.Simulated"] = ["KvStore.Engine.Embedded", .. BelowTheNode],
        ["KvStore.Host"] = ["KvStore.Engine", "KvStore.Node", "KvStore.Hocon"],
        ["KvStore.Simulator"] =
            ["KvStore.Engine.Embedded", "KvStore.Client", "KvStore.Core.TestKit", "KvStore.Node.Simulated"],
        ["KvStore.Cli"] = ["KvStore.Client", "KvStore.Commands", "KvStore.Protocol"],
    };

    public static TheoryData<string> Projects()
    {
        var data = new TheoryData<string>();
        var roots = Roots.Select(static root => Path.Combine(Repository.Root, root));
        foreach (var folder in roots.SelectMany(Directory.GetDirectories))
        {
            if (Directory.GetFiles(folder, "*.csproj") is [var file])
                data.Add(Path.GetFileNameWithoutExtension(file));
        }
        return data;
    }

    [Theory]
    [MemberData(nameof(Projects))]
    public void A_project_references_only_the_layers_below_it(string project)
    {
        AllowedReferences.ShouldContainKey(project, "a new project needs its place in the layers");
        References(project).Except(AllowedReferences[project], StringComparer.Ordinal).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("KvStore.Core")]
    [InlineData("KvStore.Hocon")]
    [InlineData("KvStore.Loop")]
    [InlineData("KvStore.Protocol")]
    [InlineData("KvStore.Commands")]
    [InlineData("KvStore.Actors")]
    [InlineData("KvStore.Actors.Remoting")]
    [InlineData("KvStore.Actors.Cluster")]
    public void An_inner_layer_depends_on_no_package_and_no_framework_but_the_base_one(string project)
    {
        var root = XDocument.Load(ProjectFile(project)).Root!;
        root.Descendants("PackageReference").ShouldBeEmpty();
        root.Descendants("FrameworkReference").ShouldBeEmpty();
    }

    [Fact]
    public void The_store_names_no_engine_in_its_source_and_compiles_unconditionally()
    {
        string[] folders = [
            "src/KvStore.Node",
            "src/KvStore.Host",
            "tests/KvStore.Node.Tests",
            "tests/KvStore.Host.Tests",
            "tests/KvStore.MultiNode.Tests",
            "tests/KvStore.Conformance.Tests",
        ];
        var offenders =
            from folder in folders
            let path = Path.Combine(Repository.Root, folder)
            where Directory.Exists(path)
            from file in Repository.SourceFiles(path)
            where Path.GetFileName(Path.GetDirectoryName(file)) is not ("Akka" or "Embedded")
            from line in File.ReadLines(file)
            where line.StartsWith("#if", StringComparison.Ordinal)
                || line.Contains("using KvStore.Actors", StringComparison.Ordinal)
                || line.Contains("using Akka", StringComparison.Ordinal)
            select $"{file}: {line}";
        offenders.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("src/KvStore.Core")]
    [InlineData("src/KvStore.Protocol")]
    [InlineData("src/KvStore.Commands")]
    public void The_pure_layers_know_no_tasks_sockets_or_files(string folder)
    {
        string[] banned = ["System.Threading.Tasks", "System.Net.Sockets", "System.IO;", "await ", "File.Open"];
        var offenders =
            from file in Repository.SourceFiles(Path.Combine(Repository.Root, folder))
            from line in File.ReadLines(file)
            where banned.Any(word => line.Contains(word, StringComparison.Ordinal))
            select $"{file}: {line}";
        offenders.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("KvStore.Protocol")]
    [InlineData("KvStore.Commands")]
    [InlineData("KvStore.Simulator")]
    public void The_folders_of_a_project_use_each_other_in_one_direction(string project)
    {
        var uses = FolderUses(project);
        uses.ShouldNotBeEmpty();
        // Folders that use none of the rest are taken away until none is left; what stays is in a circle, or uses one.
        while (uses.Keys.FirstOrDefault(folder => !uses[folder].Any(uses.ContainsKey)) is { } lowest)
            uses.Remove(lowest);
        uses.Select(static u => $"{u.Key} → {string.Join(", ", u.Value)}").ShouldBeEmpty();
    }

    [Fact]
    public void Commands_know_a_replica_through_their_own_interfaces_only()
    {
        var offenders =
            from file in Repository.SourceFiles(Path.Combine(Repository.Root, "src/KvStore.Commands"))
            where Path.GetFileName(Path.GetDirectoryName(file)) != "Replicas"
            from line in File.ReadLines(file)
            where !line.TrimStart().StartsWith("//", StringComparison.Ordinal)
            where Regex.IsMatch(line, @"(?<![\w.""])Replica\b", RegexOptions.None, TimeSpan.FromSeconds(1))
            select $"{file}: {line}";
        offenders.ShouldBeEmpty();
    }

    /// <summary>
    /// The folders of a project, each with those of the same project whose namespaces its files name.
    /// </summary>
    private static Dictionary<string, HashSet<string>> FolderUses(string project)
    {
        var root = Path.GetDirectoryName(ProjectFile(project))!;
        var pattern = $@"^using (?:static )?{Regex.Escape(project)}\.(\w+)";
        var uses = new Dictionary<string, HashSet<string>>(StringComparer.Ordinal);
        foreach (var file in Repository.SourceFiles(root))
        {
            var folder = Path.GetRelativePath(root, Path.GetDirectoryName(file)!);
            if (!uses.TryGetValue(folder, out var used))
                uses[folder] = used = new HashSet<string>(StringComparer.Ordinal);
            foreach (var line in File.ReadLines(file))
            {
                var match = Regex.Match(line, pattern, RegexOptions.None, TimeSpan.FromSeconds(1));
                if (match.Success && match.Groups[1].Value != folder)
                    used.Add(match.Groups[1].Value);
            }
        }
        return uses;
    }

    private static string ProjectFile(string project) =>
        Roots.Select(root => Path.Combine(Repository.Root, root, project, project + ".csproj")).Single(File.Exists);

    private static IEnumerable<string> References(string project)
    {
        var file = ProjectFile(project);
        var root = XDocument.Load(file).Root!;
        var imports = root.Descendants("Import")
            .Select(import => Path.GetFullPath((string)import.Attribute("Project")!, Path.GetDirectoryName(file)!))
            .Select(static path => XDocument.Load(path).Root!);
        // One without its assembly only has the other project built as well.
        var references = imports.Append(root).Descendants("ProjectReference")
            .Where(static r => (string?)r.Attribute("ReferenceOutputAssembly") != "false");
        foreach (var reference in references)
            yield return Path.GetFileNameWithoutExtension((string)reference.Attribute("Include")!);
        if (root.Descendants("UsesActors").SingleOrDefault() is { } engine)
            yield return engine.Value == "Embedded" ? "KvStore.Engine.Embedded" : "KvStore.Engine";
    }
}

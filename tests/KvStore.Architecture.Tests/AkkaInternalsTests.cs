using System.Text.Json;
using System.Text.RegularExpressions;

namespace KvStore.Architecture.Tests;

/// <summary>A node uses internals of Akka.NET, so it allows only the tested version, and lists those uses.</summary>
public sealed partial class AkkaInternalsTests
{
    [Theory]
    [InlineData("Akka")]
    [InlineData("Akka.Remote")]
    [InlineData("Akka.Cluster")]
    [InlineData("Akka.Cluster.Tools")]
    public void The_package_of_a_node_allows_only_the_version_that_it_is_built_with(string package)
    {
        // Packing takes the dependencies from this file: the direct ones, and those that are pinned transitively.
        var path = Path.Combine(Project.Named("KvStore.Hosting").Folder, "obj", "project.assets.json");
        var assets = JsonElement.Parse(File.ReadAllText(path));
        var built = assets.GetProperty("libraries").EnumerateObject()
            .Select(static library => library.Name.Split('/'))
            .Single(parts => parts[0] == package)[1];
        var direct = assets.GetProperty("project").GetProperty("frameworks").EnumerateObject()
            .Select(static framework => framework.Value.GetProperty("dependencies"));
        var pinned = assets.GetProperty("centralTransitiveDependencyGroups").EnumerateObject()
            .Select(static framework => framework.Value);

        direct.Concat(pinned).SelectMany(static group => group.EnumerateObject())
            .Where(dependency => dependency.Name == package)
            .Select(static dependency => dependency.Value.GetProperty("version").GetString())
            .ShouldBe([$"[{built}, {built}]"]);
    }

    [Fact]
    public void The_manual_names_each_file_that_uses_internals()
    {
        var page = File.ReadAllText(Path.Combine(Repository.Root, "docs", "internals", "akka.md"));
        var engine = Project.Named("KvStore.Engine").Folder;
        var users = Directory.GetFiles(engine, "*.cs", SearchOption.AllDirectories)
            .Where(static file => Internals().IsMatch(File.ReadAllText(file)))
            .Select(Path.GetFileNameWithoutExtension)
            .ToList();

        users.ShouldContain("ResolveCache");
        users.Where(name => !page.Contains($"`{name}`", StringComparison.Ordinal)).ShouldBeEmpty();
    }

    // Reflection, types by name, actors' cells and paths, system messages, embedded resources and the wire format.
    [GeneratedRegex(
        """
        BindingFlags|UnsafeAccessor|Assembly\.GetType|GetType\(\)\.Name\ (==|is)|ActorCell|ActorRefWithCell|"/system/
        |using\ Akka[\w.]*\.(Internal|SysMsg)|"Akka\.[\w.]+\.conf"|ProtobufFields[.(]|CodedInputStream
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Internals();
}

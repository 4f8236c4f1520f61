using NetArchTest.Rules;

namespace KvStore.Architecture.Tests;

/// <summary>Dependencies point inward, as docs/internals/architecture.md describes.</summary>
public sealed class LayerTests
{
    private static readonly string[] BelowTheNode =
    [
        "KvStore.Commands", "KvStore.Core", "KvStore.Hocon", "KvStore.Loop", "KvStore.Protocol", "KvStore.Scripting",
        "KvStore.Search", "KvStore.History", "KvStore.Modules", "KvStore.Serving",
    ];

    private static readonly Dictionary<string, string[]> AllowedReferences = new(StringComparer.Ordinal)
    {
        ["KvStore.Client"] = [],
        ["KvStore.Core"] = [],
        ["KvStore.Core.TestKit"] = ["KvStore.Core"],
        ["KvStore.Hocon"] = [],
        ["KvStore.Loop"] = [],
        ["KvStore.Protocol"] = ["KvStore.Core"],
        ["KvStore.Commands"] = ["KvStore.Core", "KvStore.Protocol"],
        ["KvStore.DataTypes"] = ["KvStore.Commands"],
        ["KvStore.Serving"] = ["KvStore.Commands", "KvStore.DataTypes"],
        ["KvStore.Scripting"] = ["KvStore.Commands", "KvStore.Protocol", "KvStore.Serving"],
        ["KvStore.Search"] = ["KvStore.Commands", "KvStore.Protocol", "KvStore.Serving"],
        ["KvStore.Bloom"] = ["KvStore.Commands"],
        ["KvStore.Sketches"] = ["KvStore.Commands"],
        ["KvStore.TimeSeries"] = ["KvStore.Commands"],
        ["KvStore.Modules"] =
            ["KvStore.Bloom", "KvStore.Commands", "KvStore.Serving", "KvStore.Sketches", "KvStore.TimeSeries"],
        ["KvStore.Actors"] = ["KvStore.Hocon"],
        ["KvStore.Actors.Remoting"] = ["KvStore.Actors"],
        ["KvStore.Actors.Cluster"] = ["KvStore.Actors.Remoting"],
        ["KvStore.Actors.TestKit"] = ["KvStore.Actors"],
        ["KvStore.Engine"] = ["KvStore.Hocon", "KvStore.Loop"],
        ["KvStore.Engine.Embedded"] = ["KvStore.Actors.Cluster", "KvStore.Loop"],
        ["KvStore.Node"] = ["KvStore.Engine", .. BelowTheNode],
        ["KvStore.Node.Simulated"] = ["KvStore.Engine.Embedded", .. BelowTheNode],
        ["KvStore.Hosting"] = ["KvStore.Backup", "KvStore.Client", "KvStore.Engine", "KvStore.Node"],
        ["KvStore.Host"] =
        [
            "KvStore.Backup", "KvStore.Cli", "KvStore.Client", "KvStore.Engine", "KvStore.Hosting", "KvStore.Node",
            "KvStore.Migration", "KvStore.S3",
        ],
        ["KvStore.Testing"] = ["KvStore.Engine", "KvStore.Hosting", "KvStore.Node"],
        ["KvStore.AkkaCoordination"] = ["KvStore.Client"],
        ["KvStore.AkkaHosting"] = ["KvStore.Hosting"],
        ["KvStore.AkkaPersistence"] = ["KvStore.Client"],
        ["KvStore.DataProtection"] = ["KvStore.Client"],
        ["KvStore.Aspire"] = ["KvStore.Hosting"],
        ["KvStore.Simulator"] =
            ["KvStore.Engine.Embedded", "KvStore.Client", "KvStore.Core.TestKit", "KvStore.Node.Simulated"],
        ["KvStore.History"] = ["KvStore.Core"],
        ["KvStore.Backup"] = ["KvStore.Client", "KvStore.Commands", "KvStore.History"],
        ["KvStore.S3"] = ["KvStore.Backup"],
        ["KvStore.Migration"] = ["KvStore.Backup", "KvStore.Client", "KvStore.Modules"],
        ["KvStore.Cli"] =
        [
            "KvStore.Backup", "KvStore.Client", "KvStore.Commands", "KvStore.Modules", "KvStore.Protocol", "KvStore.S3",
            "KvStore.Migration",
        ],
    };

    public static TheoryData<string> Projects() => [.. Project.All.Select(static project => project.Name)];

    [Theory]
    [MemberData(nameof(Projects))]
    public void A_project_references_only_the_layers_below_it(string project)
    {
        AllowedReferences.ShouldContainKey(project, "a new project needs its place in the layers");
        References(Project.Named(project)).Except(AllowedReferences[project]).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("KvStore.Core")]
    [InlineData("KvStore.Hocon")]
    [InlineData("KvStore.Loop")]
    [InlineData("KvStore.Protocol")]
    [InlineData("KvStore.Commands")]
    [InlineData("KvStore.DataTypes")]
    [InlineData("KvStore.Serving")]
    [InlineData("KvStore.Actors")]
    [InlineData("KvStore.Actors.Remoting")]
    [InlineData("KvStore.Actors.Cluster")]
    public void An_inner_layer_uses_only_the_base_framework(string project)
    {
        // This part of .NET ships as a package.
        Project.Named(project).Elements("PackageReference").Select(static e => e.Attribute("Include")?.Value)
            .ShouldBe(project == "KvStore.Commands" ? ["System.IO.Hashing"] : []);
        Project.Named(project).Elements("FrameworkReference").ShouldBeEmpty();
    }

    [Theory]
    [InlineData("KvStore.Core")]
    [InlineData("KvStore.Protocol")]
    [InlineData("KvStore.Commands")]
    [InlineData("KvStore.DataTypes")]
    [InlineData("KvStore.Serving")]
    public void A_pure_layer_uses_no_tasks_sockets_or_files(string project)
    {
        var users = Project.Named(project).LoadTypes().That().HaveDependencyOnAny(
            "System.Threading.Tasks",
            "System.Net.Sockets",
            "System.IO.Directory",
            "System.IO.File",
            "System.IO.FileStream",
            "System.IO.RandomAccess");
        Names(users).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("Outbox")]
    [InlineData("Persistence")]
    [InlineData("Returns")]
    public void Commands_leave_the_effects_of_a_replica_to_the_node(string name)
    {
        var type = Project.Named("KvStore.Core").LoadTypes().GetTypes().Single(type => type.Name == name);
        foreach (var project in (string[])["KvStore.Commands", "KvStore.DataTypes", "KvStore.Serving"])
            Names(Project.Named(project).LoadTypes().That().HaveDependencyOnAny(type.FullName)).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("KvStore.DataTypes")]
    [InlineData("KvStore.Bloom")]
    [InlineData("KvStore.Sketches")]
    [InlineData("KvStore.TimeSeries")]
    public void A_data_type_reaches_the_node_only_through_its_context(string project)
    {
        var users = Project.Named(project).LoadTypes().That().HaveDependencyOnAny(
            "KvStore.Core.Replication.Replica", "KvStore.Commands.Execution.CommandHost");
        Names(users).ShouldBeEmpty();
    }

    [Fact]
    public void The_server_uses_no_code_of_kv() =>
        Names(Project.Named("KvStore.Host").LoadTypes().That().HaveDependencyOnAny("KvStore.Cli")).ShouldBeEmpty();

    // Checked in the source, because the compiled code always names one engine.
    [Theory]
    [InlineData("src/KvStore.Node")]
    [InlineData("tests/KvStore.Conformance.Tests")]
    public void Code_for_both_engines_names_neither_and_compiles_unconditionally(string folder)
    {
        string[] banned = ["#if", "using KvStore.Actors", "using Akka"];
        var offenders =
            from file in Repository.SourceFiles(Path.Combine(Repository.Root, folder))
            where Path.GetFileName(file) != "Systems.cs"
            from line in File.ReadLines(file)
            where banned.Any(text => line.Contains(text, StringComparison.Ordinal))
            select $"{file}: {line}";
        offenders.ShouldBeEmpty();
    }

    private static IEnumerable<string> Names(PredicateList types) =>
        types.GetTypes().Select(static type => type.FullName);

    private static IEnumerable<string> References(Project project)
    {
        // A reference without its assembly only orders the build.
        var direct =
            from reference in project.Elements("ProjectReference")
            where reference.Attribute("Include") is not null
            where (string?)reference.Attribute("ReferenceOutputAssembly") != "false"
            select Path.GetFileNameWithoutExtension((string)reference.Attribute("Include")!);
        var engine =
            from uses in project.Elements("UsesActors")
            select uses.Value == "Embedded" ? "KvStore.Engine.Embedded" : "KvStore.Engine";
        return direct.Concat(engine);
    }
}

using System.Text.RegularExpressions;
using NetArchTest.Rules;

namespace KvStore.Architecture.Tests;

/// <summary>
/// The top-level folders of a project depend on each other in one direction. The rule reads compiled code, so it does
/// not see the use of a constant, which the compiler copies.
/// </summary>
public sealed partial class FolderCycleTests
{
    /// <summary>
    /// The embedded engine and HOCON, whose types refer to each other as Akka's do, and the node's second build.
    /// </summary>
    private static readonly string[] Exempt =
    [
        "KvStore.Actors", "KvStore.Actors.Cluster", "KvStore.Actors.TestKit", "KvStore.Engine.Embedded",
        "KvStore.Hocon", "KvStore.Node.Simulated",
    ];

    [GeneratedRegex(@"(?:public|internal) (?:interface|enum) (?<name>\w+)", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex InterfaceOrEnum { get; }

    public static TheoryData<string> Projects() =>
        [.. Project.All.Select(static project => project.Name).Except(Exempt)];

    [Theory]
    [MemberData(nameof(Projects))]
    public void The_top_level_folders_of_a_project_form_no_cycle(string project)
    {
        var uses = UsesBetweenFolders(Project.Named(project));
        // A use is on a cycle only if another one leads to it and another one follows it.
        while (uses.Find(use => !uses.Exists(u => u.To == use.From) || !uses.Exists(u => u.From == use.To)) is { } end)
            uses.Remove(end);
        uses.Select(static use => $"\n{use.From} -> {use.To} in {use.Type}").ShouldBeEmpty();
    }

    private static List<Use> UsesBetweenFolders(Project project)
    {
        var types = project.LoadTypes();
        var declarations = Declarations(project);
        var folders = types.GetTypes()
            .Select(type => (type.FullName, Folder: FolderOf(type, project, declarations)))
            .Where(static type => type.Folder is not null)
            .ToDictionary(static type => type.FullName, static type => type.Folder!);
        folders.ShouldNotBeEmpty();
        return
        [
            .. from target in folders.GroupBy(static type => type.Value, static type => type.Key)
               from user in types.That().HaveDependencyOnAny([.. target]).GetTypes()
               let source = folders.GetValueOrDefault(user.FullName)
               where source is not null && source != target.Key
               select new Use(source, target.Key, user.FullName),
        ];
    }

    /// <summary>Returns null for a type that is generated, linked from elsewhere, or cannot be located.</summary>
    private static string? FolderOf(IType type, Project project, ILookup<string, string> declarations)
    {
        // Debug symbols name no file for a type without code, such as an interface or an enum.
        var file = string.IsNullOrEmpty(type.SourceFilePath)
            ? declarations[type.Name.Split('`')[0]].ToList() is [var only] ? only : null
            : type.SourceFilePath;
        if (file is null)
            return null;
        var folder = Path.GetRelativePath(project.Folder, Path.GetDirectoryName(file)!)
            .Split(Path.DirectorySeparatorChar)[0];
        return folder is ".." or "obj" ? null : folder;
    }

    /// <summary>The files that declare an interface or an enum, by its name.</summary>
    private static ILookup<string, string> Declarations(Project project) =>
        (from file in Repository.SourceFiles(project.Folder)
         from match in InterfaceOrEnum.Matches(File.ReadAllText(file))
         select (Name: match.Groups["name"].Value, File: file))
        .ToLookup(static found => found.Name, static found => found.File);

    private sealed record Use(string From, string To, string Type);
}

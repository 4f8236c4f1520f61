using System.Text.RegularExpressions;
using NetArchTest.Rules;

namespace KvStore.Architecture.Tests;

/// <summary>Finds the uses between the folders of a project in its compiled code.</summary>
internal static partial class FolderUses
{
    [GeneratedRegex(@"(?:public|internal) (?:interface|enum) (?<name>\w+)", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex InterfaceOrEnum { get; }

    /// <summary>Lists each type that uses another folder.</summary>
    /// <param name="project">The project.</param>
    /// <param name="nameOf">Names a folder by the segments of its path; null leaves it out.</param>
    public static List<Use> In(Project project, Func<string[], string?> nameOf)
    {
        var types = project.LoadTypes();
        var declarations = Declarations(project);
        var folders = types.GetTypes()
            .Select(type => (
                type.FullName, Folder: PathOf(type, project, declarations) is { } path ? nameOf(path) : null))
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
    private static string[]? PathOf(IType type, Project project, ILookup<string, string> declarations)
    {
        // Debug symbols name no file for a type without code, such as an interface or an enum.
        var file = string.IsNullOrEmpty(type.SourceFilePath)
            ? declarations[type.Name.Split('`')[0]].ToList() is [var only] ? only : null
            : type.SourceFilePath;
        if (file is null)
            return null;
        var path = Path.GetRelativePath(project.Folder, Path.GetDirectoryName(file)!)
            .Split(Path.DirectorySeparatorChar);
        return path[0] is ".." or "obj" ? null : path;
    }

    /// <summary>The files that declare an interface or an enum, by its name.</summary>
    private static ILookup<string, string> Declarations(Project project) =>
        (from file in Repository.SourceFiles(project.Folder)
         from match in InterfaceOrEnum.Matches(File.ReadAllText(file))
         select (Name: match.Groups["name"].Value, File: file))
        .ToLookup(static found => found.Name, static found => found.File);

    public sealed record Use(string From, string To, string Type);
}

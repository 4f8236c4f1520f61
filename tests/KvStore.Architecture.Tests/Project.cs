using System.Xml.Linq;
using NetArchTest.Rules;

namespace KvStore.Architecture.Tests;

/// <summary>A project in <c>src</c> or <c>sim</c>: its project file and its compiled types.</summary>
internal sealed class Project(string file)
{
    private static readonly string[] Roots = ["src", "sim"];

    /// <summary>Such as <c>bin/Release/net11.0</c>; the same for every project.</summary>
    private static readonly string OutputFolder = Path.GetRelativePath(
        Path.Combine(Repository.Root, "tests", "KvStore.Architecture.Tests"), AppContext.BaseDirectory);

    public static IReadOnlyList<Project> All { get; } =
    [
        .. from root in Roots
           from folder in Directory.GetDirectories(Path.Combine(Repository.Root, root))
           from path in Directory.GetFiles(folder, "*.csproj")
           select new Project(path),
    ];

    public string Name => Path.GetFileNameWithoutExtension(file);

    public string Folder => Path.GetDirectoryName(file)!;

    public string Output => Path.Combine(Folder, OutputFolder);

    public static Project Named(string name) => All.Single(project => project.Name == name);

    /// <summary>Finds elements in the project file and in the files that it imports.</summary>
    public IEnumerable<XElement> Elements(string name)
    {
        var document = XDocument.Load(file);
        return document.Descendants("Import")
            .Select(import => XDocument.Load(Path.GetFullPath((string)import.Attribute("Project")!, Folder)))
            .Append(document)
            .Descendants(name);
    }

    public Types LoadTypes()
    {
        var assembly = Elements("AssemblyName").SingleOrDefault()?.Value ?? Name;
        return Types.FromFile(Path.Combine(Output, assembly + ".dll"));
    }
}

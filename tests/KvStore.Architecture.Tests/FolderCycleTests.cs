namespace KvStore.Architecture.Tests;

/// <summary>
/// The top-level folders of a project depend on each other in one direction. The rule reads compiled code, so it does
/// not see the use of a constant, which the compiler copies.
/// </summary>
public sealed class FolderCycleTests
{
    /// <summary>
    /// The embedded engine and HOCON, whose types refer to each other as Akka's do, and the node's second build.
    /// </summary>
    private static readonly string[] Exempt =
    [
        "KvStore.Actors", "KvStore.Actors.Cluster", "KvStore.Actors.TestKit", "KvStore.Engine.Embedded",
        "KvStore.Hocon", "KvStore.Node.Simulated",
    ];

    public static TheoryData<string> Projects() =>
        [.. Project.All.Select(static project => project.Name).Except(Exempt)];

    [Theory]
    [MemberData(nameof(Projects))]
    public void The_top_level_folders_of_a_project_form_no_cycle(string project)
    {
        var uses = FolderUses.In(Project.Named(project), static folders => folders[0]);
        // A use is on a cycle only if another one leads to it and another one follows it.
        while (uses.Find(use => !uses.Exists(u => u.To == use.From) || !uses.Exists(u => u.From == use.To)) is { } end)
            uses.Remove(end);
        uses.Select(static use => $"\n{use.From} -> {use.To} in {use.Type}").ShouldBeEmpty();
    }
}

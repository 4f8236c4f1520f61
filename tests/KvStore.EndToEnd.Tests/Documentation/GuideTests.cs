namespace KvStore.EndToEnd.Tests.Documentation;

/// <summary>
/// Runs the <c>console</c> blocks of each page in docs/guide, in their order and on an empty database, and compares
/// what a terminal shows with what the page shows.
/// </summary>
[Trait("Category", "Gate")]
public sealed class GuideTests
{
    private const string TwoGroups = "kvstore local 6 --groups 2";

    /// <summary>How the only shell blocks begin that are not run as written. They start or install something.</summary>
    private static readonly string[] Preparations =
    [
        "dotnet run -v m -c Release --project src/KvStore.Host -- local",
        TwoGroups,
        "dotnet pack ",
        // It runs until it is stopped. ResumedClientTests has it.
        "kv proxy --listen ",
        "export KvStore__Seeds=",
    ];

    private static readonly string[] OtherLanguages = ["csharp", "hocon", "nginx"];

    private static readonly GuidePage[] Pages =
    [
        .. Directory.GetFiles(Path.Combine(Repository.Root, "docs", "guide"), "*.md", SearchOption.AllDirectories)
            .Order(StringComparer.Ordinal)
            .Select(GuidePage.Read),
    ];

    [Fact]
    public void Every_shell_block_is_a_transcript_or_a_known_preparation() =>
        (from page in Pages
         from block in page.Blocks
         where !block.IsTranscript && !IsPreparation(block) && !OtherLanguages.Contains(block.Language)
         select $"{page.Name}:\n{block.Text}")
        .ShouldBeEmpty("Write commands as a console block, each after '$ ' and followed by its output.");

    [ProgramsFact("bash", "script", "curl")]
    public Task The_examples_for_three_nodes_print_what_the_pages_show() =>
        RunAsync(Pages.Where(static page => !StartsTwoGroups(page)), nodes: 3, groups: 1);

    // Groups of one node give the same replies as groups of three, and start much sooner.
    [ProgramsFact("bash", "script", "curl")]
    public Task The_examples_for_two_groups_print_what_the_pages_show() =>
        RunAsync(Pages.Where(StartsTwoGroups), nodes: 2, groups: 2);

    private static bool IsPreparation(GuideBlock block) => block.Language == "sh"
        && Array.Exists(Preparations, start => block.Text.StartsWith(start, StringComparison.Ordinal));

    private static bool StartsTwoGroups(GuidePage page) =>
        page.Blocks.Any(static block => block.Text == TwoGroups + "\n");

    private static async Task RunAsync(IEnumerable<GuidePage> pages, int nodes, int groups)
    {
        var examples = pages.Where(static page => page.Transcript.Length > 0).ToList();
        examples.ShouldNotBeEmpty();
        var wrong = new List<string>();
        var cluster = new GuideCluster(nodes, groups);
        try
        {
            await cluster.WaitUntilReadyAsync();
            foreach (var page in examples)
            {
                var shown = await cluster.RunAsync(page);
                if (shown != page.Transcript)
                    wrong.Add($"{page.Name} shows:\n{page.Transcript}\nbut the terminal shows:\n{shown}");
                await cluster.UndoAsync(page);
            }
        }
        finally
        {
            await cluster.StopAsync();
        }
        // Shouldly would shorten the transcripts.
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }
}

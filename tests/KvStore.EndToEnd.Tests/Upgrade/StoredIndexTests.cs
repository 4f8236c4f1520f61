using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Upgrade;

/// <summary>Index definitions in a data folder and in backups.</summary>
[Trait("Category", "Slow")]
public sealed class StoredIndexTests
{
    [Theory]
    [InlineData("protocol16-indexes")]
    [InlineData("protocol17-indexes")]
    public async Task The_indexes_of_a_folder_open_and_are_backed_up_and_restored_in_each_mode(string fixture)
    {
        var folder = await FixtureSpec.ExtractAsync(fixture);
        var data = Path.Combine(folder, "data");
        await using var node = await NodeUnderTest.StartAsync("n1", seeds: [], dataFolder: data);
        await node.WaitUntilWritableAsync();
        await ShouldFindAsync("all");
        (await node.TalkAsync("FT._LIST\n")).ShouldBe("books\n\n");
        await RunAsync("backup");

        (await node.AskAsync("FLUSHALL")).ShouldBe("OK");
        (await RunAsync("restore")).ShouldContain("index books restored");
        await ShouldFindAsync("all");
        (await RunAsync("restore", "--merge")).ShouldNotContain("index books");

        var replies = await node.AskAllAsync(
        [
            "FT.DROPINDEX books", "FT.CREATE books SCHEMA tag TAG", "FT.ALIASADD own books",
            "FT.CREATE other SCHEMA year NUMERIC",
        ]);
        replies.ShouldAllBe(static reply => reply == "OK");
        (await RunAsync("restore", "--newer")).ShouldNotContain("index books");
        await RunAsync("restore", "--replace");
        foreach (var name in (string[])["all", "own", "other"])
            await ShouldFindAsync(name);

        Task ShouldFindAsync(string index) => Eventually.AreTrueAsync(
            async () => (await node.TalkAsync($"FT.SEARCH {index} \"@year:[1965 1965]\" NOCONTENT\n"))
                .Contains("book:1", StringComparison.Ordinal),
            () => $"{index} does not find the book");

        async Task<string> RunAsync(string command, params string[] flags)
        {
            await using var kv = ProductProcess.Start(
                "kv", [command, Path.Combine(folder, "backup"), .. flags, "--at", $"{node.GatewayPort}"]);
            (await kv.WaitForExitAsync()).ShouldBe(0, kv.Output);
            return kv.Output;
        }
    }
}

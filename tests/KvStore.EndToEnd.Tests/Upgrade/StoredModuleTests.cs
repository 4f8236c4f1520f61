using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Upgrade;

/// <summary>Pins the stored members of each module, and the hashes that find them.</summary>
[Trait("Category", "Gate")]
public sealed class StoredModuleTests : FixtureSpec
{
    private const int Additions = 800;
    private const int LastKind = 7;

    [Fact]
    public async Task The_values_in_a_folder_and_its_backup_go_on_like_those_of_this_build()
    {
        var folder = await ExtractAsync("protocol18-modules");
        var data = Path.Combine(folder, "data");
        var samples = ModuleSample.All.Where(static sample => sample.Kind <= LastKind).ToList();
        await using var node = await NodeUnderTest.StartAsync("n1", seeds: [], dataFolder: data);
        await node.WaitUntilWritableAsync();
        await node.TalkAsync(string.Join('\n', samples.SelectMany(static s => s.Fill($"new{s.Kind}", Additions))));
        var expected = await GoOnAsync("new");

        (await GoOnAsync("k")).ShouldBe(expected);

        await node.AskAsync("FLUSHALL");
        await using var kv = ProductProcess.Start(
            "kv", "restore", Path.Combine(folder, "backup"), "--at", $"{node.GatewayPort}");
        (await kv.WaitForExitAsync()).ShouldBe(0, kv.Output);
        (await GoOnAsync("k")).ShouldBe(expected);

        // A filter must know the old items, and take the new one.
        Task<string> GoOnAsync(string prefix) => node.TalkAsync(string.Concat(
            from sample in samples
            let key = $"{prefix}{sample.Kind}"
            select $"{sample.Adding(key, 1)}\n{sample.Adding(key, Additions + 1)}\n{sample.Reading(key)}\n")
            + $"CF.MEXISTS {prefix}3 1 400 800 9999\n");
    }
}

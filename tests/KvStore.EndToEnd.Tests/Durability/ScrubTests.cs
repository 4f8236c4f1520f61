using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Durability;

/// <summary>A node without peers replaces the files that are damaged while it runs.</summary>
[Trait("Category", "Slow")]
public sealed class ScrubTests
{
    [Fact]
    public async Task A_corrupt_snapshot_and_a_deleted_log_lose_nothing()
    {
        await using var node = await NodeUnderTest.StartAsync("n1", more: ["--set", "kv.log.scrub-interval=1s"]);
        await node.WaitUntilWritableAsync();
        await node.AskAllAsync([.. Enumerable.Range(0, 1_000).Select(static i => $"SET k{i} v"), "SAVE", "SET a v"]);
        var folder = Path.Combine(node.DataFolder, node.Name);

        var snapshot = Directory.GetFiles(folder, "*.kvs").Single();
        using (var file = File.OpenHandle(snapshot, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
            await RandomAccess.WriteAsync(file, "damage"u8.ToArray(), fileOffset: 5_000);
        await UntilReplacedAsync(node, findings: "1");
        await node.AskAsync("SET b v");
        Array.ForEach(Directory.GetFiles(folder, "*.kvl"), File.Delete);
        await UntilReplacedAsync(node, findings: "2");
        await node.AskAsync("SET c v");

        await node.UntilLoggedAsync($"a data file is damaged ({Path.GetFileName(snapshot)}, offset");
        await node.KillAsync();
        await using var restarted = await NodeUnderTest.StartAsync("n1", dataFolder: node.DataFolder);
        await restarted.WaitUntilWritableAsync();
        (await restarted.AskAsync("DBSIZE")).ShouldBe("1003");
    }

    private static Task UntilReplacedAsync(NodeUnderTest node, string findings) => Eventually.AreTrueAsync(
        async () => await node.InfoAsync() is var info
            && (info["scrub_findings"], info["scrub_damaged"]) == (findings, "0"),
        () => node.Output);
}

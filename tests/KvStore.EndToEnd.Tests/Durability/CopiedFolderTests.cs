using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Durability;

/// <summary>A node notices by itself that its data folder is a copy.</summary>
[Trait("Category", "Slow")]
public sealed class CopiedFolderTests
{
    [Fact]
    public async Task An_old_copy_and_a_lagging_node_wait_for_the_node_that_has_the_last_write()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3);
        await cluster.Nodes[0].KillAsync();
        var copy = Copy(cluster.Nodes[0]);
        await cluster.RestartAsync(cluster.Nodes[0]);
        await cluster.WaitUntilReadyAsync();
        await cluster.Nodes[2].KillAsync();
        await cluster.Nodes[0].WaitUntilWritableAsync();
        (await cluster.Nodes[0].AskAsync("SET key acknowledged")).ShouldBe("OK");
        await cluster.Nodes[0].KillAsync();
        await cluster.Nodes[1].KillAsync();

        PutBack(cluster.Nodes[0], copy);
        var outdated = await cluster.RestartAsync(cluster.Nodes[0]);
        await cluster.RestartAsync(cluster.Nodes[2]);

        await outdated.UntilLoggedAsync("command leader: ");
        (await outdated.AskAsync("GET key")).ShouldStartWith("ERR", customMessage: outdated.Output);
        (await outdated.TalkAsync("KVDATA VOTERS PENDING\n")).ShouldContain("n1 lost data");
        await cluster.RestartAsync(cluster.Nodes[1]);
        await outdated.WaitUntilWritableAsync();
        (await outdated.AskAsync("GET key")).ShouldBe("acknowledged");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_database_that_was_copied_to_new_disks_serves_without_an_operator(int nodes)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(nodes);
        await cluster.Nodes[0].WaitUntilWritableAsync();
        (await cluster.Nodes[0].AskAsync("SET key kept")).ShouldBe("OK");
        foreach (var node in cluster.Nodes)
            await node.KillAsync();

        foreach (var node in cluster.Nodes.ToList())
        {
            PutBack(node, Copy(node));
            await cluster.RestartAsync(node);
        }

        var first = cluster.Nodes[0];
        await first.WaitUntilWritableAsync();
        (await first.AskAsync("GET key")).ShouldBe("kept");
        first.Output.ShouldContain("is a copy");
        await first.KillAsync();
        first = await cluster.RestartAsync(first);
        await first.WaitUntilWritableAsync();
        first.Output.ShouldNotContain("is a copy");
    }

    private static string Copy(NodeUnderTest node)
    {
        var copy = DataFolders.Next();
        foreach (var file in new DirectoryInfo(Path.Combine(node.DataFolder, node.Name)).EnumerateFiles())
            file.CopyTo(Path.Combine(copy, file.Name));
        return copy;
    }

    private static void PutBack(NodeUnderTest node, string copy)
    {
        var folder = Path.Combine(node.DataFolder, node.Name);
        Directory.Delete(folder, recursive: true);
        Directory.Move(copy, folder);
    }
}

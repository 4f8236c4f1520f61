using System.Net.Sockets;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Scenarios;

/// <summary>Nodes that find their groups from <c>kv.replication-factor</c>.</summary>
[Trait("Category", "Slow")]
public sealed class SpareTests
{
    private static readonly string[] Settings =
    [
        "--set", "kv.replication-factor=2", "--set", "kv.consistency.voters=2",
        "--set", "kv.cluster.wait-for-majority=on", "--set", "kv.rebalance.auto=on",
    ];

    [Fact]
    public async Task Spares_form_groups_and_a_node_returns_to_its_group_with_or_without_its_folder()
    {
        await using var n1 = await NodeUnderTest.StartAsync("n1", more: Settings);
        await using var n2 = await StartAsync("n2", n1);
        await using var n3 = await StartAsync("n3", n1);
        await UntilServingAsync(n1, "g1");
        await UntilServingAsync(n2, "g1");
        (await n3.InfoAsync())["group"].ShouldBe("spare");
        (await n3.AskAsync("GET a")).ShouldContain("LOADING");
        Directory.GetFiles(Path.Combine(n3.DataFolder, "n3")).ShouldHaveSingleItem().ShouldEndWith("LOCK");

        await using var n4 = await StartAsync("n4", n1);
        await UntilServingAsync(n3, "g2");
        await UntilServingAsync(n4, "g2");
        // Slot 15495 is in the half that has moved.
        (await n4.AskAllAsync(["CONSISTENCY all", "SET a kept"])).ShouldBe(["OK", "OK"]);

        await n4.KillAsync();
        await using (var wrong = NodeUnderTest.Launch("n4", dataFolder: n4.DataFolder, more: ["--group", "g1"]))
        {
            (await wrong.WaitForExitAsync()).ShouldBe(4);
            wrong.Output.ShouldContain("belongs to group 'g2'");
        }
        foreach (var folder in (string?[])[n4.DataFolder, null])
        {
            await using var again = await NodeUnderTest.StartAsync(
                "n4", n4.GatewayPort, n4.Remoting, [n1.Remoting], folder, Settings);
            await UntilServingAsync(again, "g2");
            (await again.AskAsync("GET a")).ShouldBe("kept");
            await again.KillAsync();
        }
    }

    private static Task<NodeUnderTest> StartAsync(string name, NodeUnderTest seed) =>
        NodeUnderTest.StartAsync(name, seeds: [seed.Remoting], more: Settings);

    private static Task UntilServingAsync(NodeUnderTest node, string group) => Eventually.AreTrueAsync(
        async () =>
        {
            try
            {
                var info = await node.InfoAsync();
                return info.GetValueOrDefault("group") == group
                    && info["loading"] == "0"
                    && info["group_settled"] == "1";
            }
            catch (Exception error) when (error is SocketException or IOException)
            {
                // A spare closes its port while it restarts.
                return false;
            }
        },
        () => $"{node.Name} does not serve in {group}:\n{node.Output}");
}

namespace KvStore.MultiNode.Tests;

/// <summary>A network split between whole groups stops none of them.</summary>
public sealed class GroupSplitSpecs : StoreSpec
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_group_on_the_smaller_side_keeps_its_quorum_and_the_sides_merge_again()
    {
        const string first = KeepMajority;
        const string second = KeepMajority + "akka.cluster.roles = [kv-group-g2]\n";
        var nodes = await StartStoresAsync([first, first, first, second, second], isDurable: true);
        var (g1, g2) = (nodes[..3], nodes[3..]);
        await AwaitAssertAsync(async () =>
            (await nodes[0].Client.TalkAsync("KVSHARDS START\n")).ShouldNotStartWith("ERR"));
        foreach (var node in nodes)
            await AwaitInfoAsync(node, "group_settled:1");

        var memberships = nodes.Select(static node => node.MemberSystem).ToList();
        Partition(g1, g2);
        await AwaitClusterAsync(g1);
        await AwaitClusterAsync(g2);
        // Key b is in slot 3300, and key a in slot 15495.
        foreach (var node in g1)
            await WriteAtQuorumAsync(node, "b");
        foreach (var node in g2)
            await WriteAtQuorumAsync(node, "a");
        nodes.Select(static node => node.MemberSystem).ShouldBe(memberships);

        Heal(g1, g2);
        await AwaitClusterAsync(nodes);
        await AwaitAssertAsync(async () => await WriteAtQuorumAsync(g2[0], "{a}2"));
        foreach (var node in nodes)
        {
            (await node.Client.TalkAsync($"GET {(g1.Contains(node) ? "b" : "a")}\n")).ShouldBe("split\n");
            await AwaitInfoAsync(node, "clusters_outside:0");
            (await node.Client.TalkAsync("INFO cluster\n")).ShouldMatch(@"other_database_nodes:\s");
        }
    }

    private static async Task WriteAtQuorumAsync(SpecNode node, string key) =>
        (await node.Client.TalkAsync($"CONSISTENCY quorum\nSET {key} split\nCONSISTENCY linearizable\nGET {key}\n"))
            .ShouldBe("OK\nOK\nOK\nsplit\n");

    private Task AwaitInfoAsync(SpecNode node, string line) =>
        AwaitAssertAsync(async () => (await node.Client.TalkAsync("INFO cluster\n")).ShouldContain(line));
}

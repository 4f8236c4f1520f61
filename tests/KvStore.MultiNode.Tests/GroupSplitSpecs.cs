namespace KvStore.MultiNode.Tests;

/// <summary>A network split stops no group that has most of its nodes on one side.</summary>
public sealed class GroupSplitSpecs : StoreSpec
{
    // Each digit is a node of that group. Most of g1 is on the left, and most of g2 on the right.
    [Theory]
    [InlineData("111", "22")]
    [InlineData("112", "122")]
    [Trait("Category", "Slow")]
    public async Task Each_group_keeps_its_quorum_and_the_sides_merge_again(string leftGroups, string rightGroups)
    {
        var groups = leftGroups + rightGroups;
        var nodes = await StartStoresAsync(
            [.. groups.Select(static g => $"{KeepMajority}akka.cluster.roles = [kv-group-g{g}]")], isDurable: true);
        var (left, right) = (nodes[..leftGroups.Length], nodes[leftGroups.Length..]);
        var g1 = left.Where((_, i) => leftGroups[i] == '1').ToList();
        var g2 = right.Where((_, i) => rightGroups[i] == '2').ToList();
        await AwaitAssertAsync(async () =>
            (await nodes[0].Client.TalkAsync("KVSHARDS START\n")).ShouldNotStartWith("ERR"));
        foreach (var node in nodes)
            await AwaitInfoAsync(node, "group_settled:1");

        var memberships = nodes.Select(static node => node.MemberSystem).ToList();
        Partition(left, right);
        await AwaitClusterAsync(left);
        await AwaitClusterAsync(right);
        // Key b is in slot 3300, and key a in slot 15495.
        foreach (var node in g1)
            await WriteAtQuorumAsync(node, "b");
        foreach (var node in g2)
            await WriteAtQuorumAsync(node, "a");
        nodes.Select(static node => node.MemberSystem).ShouldBe(memberships);

        Heal(left, right);
        await AwaitClusterAsync(nodes);
        await AwaitAssertAsync(async () => await WriteAtQuorumAsync(g2[0], "{a}2"));
        foreach (var node in nodes)
        {
            await AwaitAssertAsync(async () =>
                (await node.Client.TalkAsync("GET a\nGET b\n")).ShouldBe("split\nsplit\n"));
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

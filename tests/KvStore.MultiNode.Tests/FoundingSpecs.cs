namespace KvStore.MultiNode.Tests;

/// <summary>A majority of a group's voters ends up in one cluster, without a command and without a resolver.</summary>
[Trait("Category", "Slow")]
public sealed class FoundingSpecs : StoreSpec
{
    // Each digit is a node of that group. The first nodes are the seeds, and the last ones return.
    [Theory]
    [InlineData("111", 3, 2)]
    [InlineData("111", 1, 2)]
    [InlineData("11111", 3, 3)]
    [InlineData("12211", 3, 2)]
    public async Task A_majority_serves_after_a_power_cut_without_the_first_seed(string groups, int seeds, int back)
    {
        string[] settings = [.. groups.Select(static g => g == '1' ? "" : $"akka.cluster.roles = [kv-group-g{g}]")];
        var addresses = ReserveAddresses(groups.Length);
        var nodes = await StartAsync(groups.Length);
        await AwaitClusterAsync(nodes);
        await AwaitVotersAsync([.. nodes.Where((_, i) => groups[i] == '1')]);

        Partition(nodes, nodes);
        await Task.WhenAll(nodes.Select(static node => node.AbortAsync()));
        Heal(nodes[^back..], nodes[^back..]);

        await AwaitQuorumAsync(await StartAsync(back));

        async Task<SpecNode[]> StartAsync(int count)
        {
            List<SpecNode> started = [];
            for (var i = groups.Length - count; i < groups.Length; i++)
                started.Add(await StartStoreAsync($"n{i}", addresses[i], addresses[..seeds], settings[i], true));
            return [.. started];
        }
    }

    [Fact]
    public async Task Two_excluded_voters_form_a_cluster_while_the_first_seed_is_silent()
    {
        var nodes = await StartStoresAsync(3);
        await AwaitVotersAsync(nodes);
        Partition(nodes, nodes);
        var ended = nodes.Select(static node => node.MemberSystem.WhenTerminated).ToList();
        foreach (var node in nodes)
            node.Cluster.Down(node.Address);
        await Task.WhenAll(ended).WaitAsync(SpecNode.Patience);

        Heal(nodes[1..], nodes[1..]);

        await AwaitQuorumAsync(nodes[1..]);
        nodes[0].Reachable().ShouldBeEmpty();
    }

    [Fact]
    public async Task A_voter_joins_another_although_its_own_cluster_has_an_unreachable_member()
    {
        var nodes = await StartStoresAsync(3);
        await AwaitVotersAsync(nodes);
        await SplitAsync(nodes[..1], nodes[1..]);
        await CrashAsync(nodes[2]);
        await AwaitReachableAsync(nodes[1]);

        Heal(nodes, nodes);

        await AwaitQuorumAsync(nodes[..2]);
    }

    [Fact]
    public async Task The_side_with_the_voters_stays_although_it_is_the_smaller()
    {
        var nodes = await StartStoresAsync(3);
        await AwaitVotersAsync(nodes);
        foreach (var name in (string[])["n0", "n1"])
        {
            await AwaitAssertAsync(async () =>
                (await nodes[2].Client.TalkAsync($"KVDATA VOTERS REMOVE {name}\n")).ShouldNotStartWith("ERR"));
        }
        await AwaitVotersAsync(nodes, voters: 1);
        await SplitAsync(nodes[..2], nodes[2..]);
        var membership = nodes[2].Cluster.SelfUniqueAddress;

        Heal(nodes, nodes);

        await AwaitQuorumAsync(nodes);
        nodes[2].Cluster.SelfUniqueAddress.ShouldBe(membership);
    }

    private async Task SplitAsync(SpecNode[] left, SpecNode[] right)
    {
        Partition(left, right);
        foreach (var node in right)
            left[0].Cluster.Down(node.Address);
        foreach (var node in left)
            right[0].Cluster.Down(node.Address);
        await AwaitClusterAsync(left);
        await AwaitClusterAsync(right);
    }

    private Task AwaitVotersAsync(SpecNode[] nodes, int? voters = null) => AwaitAssertAsync(async () =>
    {
        foreach (var node in nodes)
        {
            (await node.Client.TalkAsync("KVDATA VOTERS\n")).Count(char.IsAsciiDigit).ShouldBe(voters ?? nodes.Length);
            (await node.Client.TalkAsync("PING\n")).ShouldBe("PONG\n");
        }
        (await nodes[0].Client.TalkAsync("CONSISTENCY all\nSET key kept\n")).ShouldBe("OK\nOK\n");
    });

    private async Task AwaitQuorumAsync(SpecNode[] nodes)
    {
        await AwaitClusterAsync(nodes);
        foreach (var node in nodes)
        {
            await AwaitAssertAsync(async () =>
                (await node.Client.TalkAsync("CONSISTENCY linearizable\nGETSET key kept\n")).ShouldBe("OK\nkept\n"));
        }
    }
}

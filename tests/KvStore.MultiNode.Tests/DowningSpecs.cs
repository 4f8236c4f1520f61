using Akka.Remote;

namespace KvStore.MultiNode.Tests;

/// <summary>Membership never stops a connected majority of the voters.</summary>
public sealed class DowningSpecs : StoreSpec
{
    // Longer than any spec waits.
    private const string Patient = KeepMajority + "akka.cluster.split-brain-resolver.stable-after = 10m\n";

    [Theory]
    [InlineData(3, false)]
    [InlineData(5, true)]
    [Trait("Category", "Slow")]
    public async Task A_node_that_flaps_and_dies_ends_no_other_membership(int count, bool isMembershipLeader)
    {
        var nodes = await StartVotersAsync(count, KeepMajority + "akka.cluster.split-brain-resolver.stable-after = 8s");
        var sick = nodes.Last(node => node.Address.Equals(node.Cluster.State.Leader) == isMembershipLeader);
        SpecNode[] healthy = [.. nodes.Except([sick])];
        var members = MembersOf(healthy);
        for (var round = 0; round < 7; round++)
        {
            var (next, previous) = (healthy[round % 2], healthy[(round + 1) % 2]);
            Partition([sick], [next]);
            await AwaitAssertAsync(() => (Suspects(next, sick) || !IsMember(next, sick)).ShouldBeTrue());
            Heal([sick], [previous]);
            await AwaitAssertAsync(() => Suspects(previous, sick).ShouldBeFalse());
        }
        await CrashAsync(sick);

        await AwaitClusterAsync(healthy);
        MembersOf(healthy).ShouldBe(members);
        await CommitAsync(healthy);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public Task One_of_three_voters_restarts_while_another_is_dead() => RestartBesideDeadAsync(3);

    [Fact]
    [Trait("Category", "Slow")]
    public Task One_of_five_voters_restarts_while_two_are_dead() => RestartBesideDeadAsync(5);

    [Fact]
    [Trait("Category", "Slow")]
    public Task A_voter_restarts_at_a_new_address_while_another_is_dead() =>
        RestartBesideDeadAsync(3, ReserveAddresses(1)[0]);

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_broken_link_downs_nobody_and_nodes_still_join_and_leave()
    {
        var nodes = await StartClusterAsync(3, KeepMajority);
        var members = MembersOf(nodes);
        Partition([nodes[0]], [nodes[2]]);
        await AwaitReachableAsync(nodes[1]);

        var added = await StartNodeAsync(ReserveAddresses(1)[0], [nodes[1].Proxy], KeepMajority);
        await AwaitAssertAsync(() => added.Cluster.SelfMember.Status.ShouldBe(MemberStatus.Up));
        await AwaitReachableAsync(nodes[1], added);
        added.Cluster.Leave(added.Address);
        await AwaitAssertAsync(() => nodes.ShouldAllBe(node => node.Cluster.State.Members.Count == 3));
        MembersOf(nodes).ShouldBe(members);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_peer_stays_reachable_for_the_store_when_only_a_third_node_suspects_it()
    {
        var nodes = await StartVotersAsync(3, Patient);
        Partition([nodes[0]], [nodes[2]]);
        await AwaitReachableAsync(nodes[1]);
        await AwaitInfoAsync(nodes[1], "kvstore_members_reachable:1");
        await AwaitInfoAsync(nodes[0], "name=n2,state=ready,reachable=no");
        await AwaitInfoAsync(nodes[1], "name=n2,state=ready,reachable=yes");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_quarantine_by_one_node_does_not_end_a_membership_in_the_majority()
    {
        var nodes = await StartClusterAsync(3, KeepMajority);
        var members = MembersOf(nodes[..2]);
        Partition(nodes[..2], nodes[2..]);
        nodes[0].MemberSystem.EventStream.Publish(
            new ThisActorSystemQuarantinedEvent(nodes[0].Address, nodes[2].Address));
        await AwaitClusterAsync(nodes[..2]);
        MembersOf(nodes[..2]).ShouldBe(members);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Two_of_three_voters_stay_although_most_members_are_cut_off()
    {
        var nodes = await StartVotersAsync(5, KeepMajority);
        foreach (var (name, left) in ((string, int)[])[("n4", 4), ("n3", 3)])
        {
            (await nodes[0].Client.TalkAsync($"KVDATA VOTERS REMOVE {name}\n")).ShouldNotStartWith("ERR");
            await AwaitVotersAsync(nodes, left);
        }
        var members = MembersOf(nodes[..2]);
        Partition(nodes[..2], nodes[2..]);
        await AwaitClusterAsync(nodes[..2]);
        MembersOf(nodes[..2]).ShouldBe(members);
        await CommitAsync(nodes[..2]);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_downed_member_whose_connection_lingers_does_not_count_for_a_minority()
    {
        var nodes = await StartClusterAsync(5, KeepMajority + "akka.cluster.split-brain-resolver.stable-after = 5s");
        var events = await SubscribeAsync<ClusterEvent.MemberDowned>(nodes[4]);
        Partition(nodes[..4], nodes[4..]);
        await AwaitReachableAsync(nodes[4]);
        foreach (var node in nodes[2..4])
            nodes[4].Cluster.Down(node.Address);
        foreach (var node in nodes[2..])
            (await events.ExpectMsgAsync<ClusterEvent.MemberDowned>()).Member.Address.ShouldBe(node.Address);
    }

    private static List<UniqueAddress> MembersOf(SpecNode[] nodes) =>
        [.. nodes.Select(static node => node.Cluster.SelfUniqueAddress)];

    private static bool Suspects(SpecNode observer, SpecNode node) =>
        !observer.Cluster.FailureDetector.IsAvailable(node.Address);

    private static bool IsMember(SpecNode observer, SpecNode node) =>
        observer.Cluster.State.Members.Any(member => member.Address == node.Address);

    private async Task RestartBesideDeadAsync(int count, PeerProxy? at = null)
    {
        var nodes = await StartVotersAsync(count, Patient);
        var restarted = count / 2;
        var survivors = MembersOf(nodes[(restarted + 1)..]);
        foreach (var node in nodes[..(restarted + 1)])
            await CrashAsync(node);
        await RestartStoreAsync(nodes, restarted, Patient, at);

        await AwaitClusterAsync(nodes[restarted..]);
        await CommitAsync(nodes[restarted..]);
        MembersOf(nodes[(restarted + 1)..]).ShouldBe(survivors);
    }

    private async Task<SpecNode[]> StartVotersAsync(int count, string overrides)
    {
        var nodes = await StartStoresAsync(count, overrides, isDurable: true);
        await AwaitVotersAsync(nodes, count);
        return nodes;
    }

    private async Task AwaitVotersAsync(SpecNode[] nodes, int count)
    {
        foreach (var node in nodes)
        {
            await AwaitAssertAsync(async () => (await node.Client.TalkAsync("KVDATA VOTERS\n"))
                .Split('\n').Count(static line => line is [.., 'n', >= '0' and <= '9']).ShouldBe(count));
        }
        await AwaitAssertAsync(async () =>
            (await nodes[0].Client.TalkAsync("CONSISTENCY all\nSET k v\n")).ShouldBe("OK\nOK\n"));
    }

    private async Task CommitAsync(params SpecNode[] nodes)
    {
        foreach (var node in nodes)
        {
            await AwaitAssertAsync(async () =>
                (await node.Client.TalkAsync("CONSISTENCY linearizable\nSET k v\n")).ShouldBe("OK\nOK\n"));
        }
    }

    private Task AwaitInfoAsync(SpecNode node, string text) =>
        AwaitAssertAsync(async () => (await node.Client.TalkAsync("INFO\n")).ShouldContain(text));
}

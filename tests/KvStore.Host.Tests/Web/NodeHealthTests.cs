using KvStore.Core.Replication.Entries;
using KvStore.Hosting.Web;
using KvStore.Node.Observation;

namespace KvStore.Host.Tests.Web;

public sealed class NodeHealthTests
{
    private static NodeStatus Well => Statuses.Well;

    [Fact]
    public void A_node_without_a_majority_is_not_ready_and_still_serves_level_one()
    {
        var status = Well with { MissingMajority = "this node reaches 1 of 3 voters" };

        NodeHealth.Unready(status, TimeSpan.Zero).ShouldBe(["this node reaches 1 of 3 voters"]);
        NodeHealth.NotServing(status, TimeSpan.Zero).ShouldBeEmpty();
    }

    [Fact]
    public void A_node_that_is_up_complete_and_takes_writes_is_ready() =>
        NodeHealth.Unready(Well, TimeSpan.FromSeconds(1)).ShouldBeEmpty();

    [Fact]
    public void Each_reason_why_a_node_is_not_ready_is_a_sentence()
    {
        NodeHealth.Unready(status: null, TimeSpan.Zero).ShouldBe(["the node is starting"]);
        Reasons(Well with { Membership = "removed" }).ShouldBe(["the node has not joined a cluster"]);
        Reasons(Well with { Membership = "joining" }).ShouldBe(["the node is joining in its cluster, and not up"]);
        Reasons(Well with { IsLoading = true }).ShouldBe(["the node is loading: its data is incomplete"]);
        Reasons(Well with { IsLoading = true, IsSpare = true }).ShouldHaveSingleItem().ShouldContain("is a spare");
        Reasons(Well with { IsRebuildingIndexes = true }).ShouldHaveSingleItem().ShouldContain("building its indexes");
        Reasons(Well with { WriteRefusal = "MISCONF the log can't be written: no space." })
            .ShouldBe(["writes are refused: the log can't be written: no space."]);
        Reasons(Well with { IsLoading = true, Membership = "joining" }).Count.ShouldBe(2);
    }

    [Theory]
    [InlineData(false, "restart it with more memory")]
    [InlineData(true, "a restart would lose the writes")]
    public void A_node_that_has_stopped_loading_says_what_it_needs(bool hasOnlyCopy, string remedy)
    {
        var shortage = new LoadShortage(BoundKind.Memory, 183 << 20, 184 << 20, 250 << 20, hasOnlyCopy);
        var status = Well with { IsLoading = true, Shortage = shortage };
        var reason = Reasons(status).ShouldHaveSingleItem();
        reason.ShouldEndWith("it has 183 MiB, has room for 184 MiB, and needs about 250 MiB");
        Concerns.All(status).Single(concern => concern.Text.StartsWith(reason, StringComparison.Ordinal))
            .Remedy.ShouldContain(remedy);
    }

    [Fact]
    public void Only_a_ready_node_that_leads_passes_the_leader_check()
    {
        var leader = Well with { Leader = new() { Name = Well.Name, IsSelf = true } };
        NodeHealth.NotLeading(leader, TimeSpan.Zero).ShouldBeEmpty();
        NodeHealth.NotLeading(leader, TimeSpan.FromSeconds(9)).ShouldBe(["the store has not answered for 9 s"]);
        NodeHealth.NotLeading(Well with { Leader = new() { Name = "other" } }, TimeSpan.Zero)
            .ShouldBe(["the leader is other"]);
        NodeHealth.NotLeading(Well with { Leader = default }, TimeSpan.Zero)
            .ShouldBe(["the node's group has no leader"]);
        NodeHealth.NotLeading(status: null, TimeSpan.Zero).ShouldBe(["the node is starting"]);
    }

    [Fact]
    public void Only_a_disk_or_clock_that_is_worse_than_its_peers_makes_a_node_unready()
    {
        Reasons(Well with { Upkeep = new() { Disks = [new(Well.Name, "slow", IsFault: true)] } }).ShouldBe(["slow"]);
        Reasons(Well with { Upkeep = new() { Disks = [new(Well.Name, "slow", IsFault: false)] } }).ShouldBeEmpty();
        Reasons(Well with { Upkeep = new() { Disks = [new("other", "slow", IsFault: true)] } }).ShouldBeEmpty();
        Reasons(Well with { Upkeep = new() { ClockContradiction = "ahead" } })
            .ShouldBe(["the node's peers contradict its clock: ahead"]);
    }

    [Fact]
    public void A_store_that_says_nothing_for_long_gets_no_clients_and_for_longer_no_process()
    {
        NodeHealth.Unready(Well, TimeSpan.FromSeconds(9)).ShouldBe(["the store has not answered for 9 s"]);
        NodeHealth.Dead(Well, TimeSpan.FromSeconds(9)).ShouldBeNull();
        NodeHealth.Dead(Well, TimeSpan.FromSeconds(31)).ShouldBe("the store has not answered for 31 s");
    }

    [Theory]
    [InlineData(5)]
    [InlineData(120)]
    public void A_script_that_runs_to_its_time_limit_fails_no_health_check(int limitSeconds)
    {
        var status = Well with { ScriptTimeLimit = TimeSpan.FromSeconds(limitSeconds) };
        var silence = TimeSpan.FromSeconds(limitSeconds + 1);
        NodeHealth.Unready(status, silence).ShouldBeEmpty();
        NodeHealth.Dead(status, silence).ShouldBeNull();
    }

    [Fact]
    public void A_node_is_serving_while_it_answers_reads_even_if_it_is_not_ready()
    {
        NodeHealth.NotServing(Well with { Membership = "removed" }, TimeSpan.Zero).ShouldBeEmpty();
        NodeHealth.NotServing(Well with { WriteRefusal = "MISCONF no space" }, TimeSpan.Zero).ShouldBeEmpty();
        NodeHealth.NotServing(Well with { IsLoading = true }, TimeSpan.Zero).ShouldHaveSingleItem();
        NodeHealth.NotServing(Well, TimeSpan.FromSeconds(9)).ShouldHaveSingleItem();
        NodeHealth.NotServing(status: null, TimeSpan.Zero).ShouldHaveSingleItem();
    }

    [Fact]
    public void What_needs_an_operator_says_what_to_do()
    {
        Concerns.Of(Well).ShouldBeEmpty();
        Concerns.Of(Well with { ClustersOutside = 1 }).ShouldHaveSingleItem().ShouldContain("kv cluster heal");
        Concerns.Of(Well with { Replication = Well.Replication with { Away = [new("n3", 599)] } })
            .ShouldHaveSingleItem()
            .ShouldStartWith("the replica n3 is away; restart it");
        Concerns.Of(Well with { Replication = Well.Replication with { Away = [new("n3", 600)] } })
            .ShouldHaveSingleItem()
            .ShouldEndWith("kv forget n3");
    }

    private static IReadOnlyList<string> Reasons(NodeStatus status) => NodeHealth.Unready(status, TimeSpan.Zero);
}

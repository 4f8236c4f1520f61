using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Time;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Time;

/// <summary>The wall clock of a running replica steps, and its monotonic clock does not.</summary>
[Trait("Category", "Gate")]
public sealed class ClockStepTests
{
    private const long StepMs = 600_000;
    private const long TimeToLiveMs = 300_000;
    private const long DelayMs = 20_000;

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 1)]
    [InlineData(3, 1)]
    [InlineData(3, 2)]
    [InlineData(3, 3)]
    public void A_short_jump_expires_nothing_and_stamps_no_version_ahead(int nodes, int jumping)
    {
        using var cluster = WithKey(nodes);
        Step(cluster, jumping, StepMs);
        cluster.Run(3_000);
        cluster.Replicas.Select(static r => ReplicaCluster.Get(r, "k")).ShouldAllBe(static value => value == "v");
        cluster.Turn(cluster.Replicas[0], r => r.Writes.NextStamp().UnixMs.ShouldBe(cluster.NowMs));

        Step(cluster, jumping, 0);
        cluster.Run(2 * DelayMs);
        cluster.Replicas.Select(static r => ReplicaCluster.Get(r, "k")).ShouldAllBe(static value => value == "v");
        cluster.Replicas.ShouldAllBe(r => r.NowMs == cluster.NowMs && r.Status.ClockFault == null);
    }

    [Theory]
    [InlineData(2, StepMs, "its clock is 600 s ahead of its peers' time")]
    [InlineData(3, StepMs, "its clock is 600 s ahead of its peers' time")]
    [InlineData(3, -StepMs, "its clock is 600 s behind its peers' time")]
    public void A_contradicted_step_is_ignored_until_the_peers_are_long_silent(int nodes, long stepMs, string fault)
    {
        using var cluster = WithKey(nodes);
        var wrong = cluster.Replicas.Single(static r => r.Leadership.IsLeading);
        cluster.StepMs[wrong] = stepMs;
        cluster.Run(3 * DelayMs);
        (wrong.NowMs, wrong.Status.ClockFault, wrong.Leadership.IsClaiming).ShouldBe((cluster.NowMs, fault, false));
        cluster.Replicas.Where(static r => r.Leadership.ClockContradiction is not null).ShouldBe([wrong]);
        cluster.Replicas.Count(static r => r.Leadership.IsLeading).ShouldBe(1);

        cluster.Loses = static (_, _, _) => true;
        cluster.Run(3 * DelayMs);
        (wrong.NowMs, ReplicaCluster.Get(wrong, "k")).ShouldBe((cluster.NowMs, "v"), "a partition proves nothing");

        cluster.Run(9 * DelayMs);
        (wrong.NowMs, wrong.Status.ClockFault).ShouldBe((cluster.NowMs + stepMs, null), "the peers may be gone");
    }

    [Fact]
    public void A_step_is_followed_by_all_although_their_delays_end_at_different_times()
    {
        using var cluster = WithKey(3);
        Step(cluster, 3, StepMs + 1_000);
        foreach (var replica in cluster.Replicas)
        {
            // Any change of the step begins the delay again.
            cluster.StepMs[replica] = StepMs;
            cluster.Run(6_000);
        }

        cluster.Run(2 * DelayMs);

        cluster.Replicas.ShouldAllBe(r => r.NowMs == cluster.NowMs + StepMs && r.Status.ClockFault == null);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_step_of_all_clocks_is_followed_after_the_delay_and_spares_keys_written_meanwhile(int nodes)
    {
        using var cluster = WithKey(nodes);
        Step(cluster, nodes, StepMs);
        cluster.Run(DelayMs / 2);
        cluster.Replicas.ShouldAllBe(r => r.NowMs == cluster.NowMs && r.Status.ClockFault == null);
        var writer = cluster.Replicas[0];
        cluster.Turn(writer, static r => ReplicaCluster.Set(r, "new", "v", r.Data.LatestMs + TimeToLiveMs));

        cluster.Run(DelayMs);
        cluster.Replicas.ShouldAllBe(r => r.NowMs == cluster.NowMs + StepMs);
        cluster.Replicas.Select(static r => (ReplicaCluster.Get(r, "k"), ReplicaCluster.Get(r, "new")))
            .ShouldAllBe(static values => values.Item1 == null && values.Item2 == "v");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_step_back_of_all_clocks_shortens_no_time_to_live_whether_it_lasts_or_not(int nodes)
    {
        using var cluster = WithKey(nodes);
        Step(cluster, nodes, -StepMs);
        cluster.Run(DelayMs / 2);
        cluster.Replicas.ShouldAllBe(r => r.NowMs == cluster.NowMs - StepMs && r.Data.LatestMs == cluster.NowMs);
        Step(cluster, nodes, 0);
        cluster.Run(100);
        cluster.Replicas.ShouldAllBe(r => r.NowMs == cluster.NowMs);
    }

    [Fact]
    public void A_loading_peer_does_not_confirm_a_jump_of_all_clocks()
    {
        using var cluster = WithKey(1);
        cluster.Loses = static (_, _, message) => message is TransferChunk;
        var loading = cluster.Start();
        cluster.Run(1_000);
        Step(cluster, 2, StepMs);
        cluster.Run(3_000);
        loading.Ready.ShouldBeFalse();
        cluster.Replicas.ShouldAllBe(r => r.NowMs == cluster.NowMs);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_node_that_starts_during_a_jump_of_all_clocks_does_not_confirm_it(int nodes)
    {
        using var cluster = WithKey(nodes);
        Step(cluster, nodes, StepMs);
        cluster.Run(1_000);
        var newcomer = cluster.StartUnseen();
        cluster.AheadMs[newcomer] = StepMs;
        cluster.Join(newcomer);
        cluster.Run(5_000);
        cluster.Replicas.Select(static r => ReplicaCluster.Get(r, "k")).ShouldAllBe(static value => value == "v");
    }

    [Fact]
    public void A_node_that_starts_during_a_jump_of_all_clocks_does_not_confirm_it_to_a_loading_one()
    {
        using var cluster = WithKey(1);
        cluster.Loses = static (_, _, message) => message is TransferChunk;
        var loading = cluster.Start();
        cluster.Run(1_000);
        Step(cluster, 2, StepMs);
        var newcomer = cluster.StartUnseen();
        cluster.AheadMs[newcomer] = StepMs;
        cluster.Join(newcomer);
        cluster.Run(1_000);
        (loading.Ready, loading.NowMs).ShouldBe((false, cluster.NowMs));

        cluster.Loses = static (_, _, _) => false;
        cluster.Run(DelayMs / 2);
        cluster.Replicas.Select(static r => ReplicaCluster.Get(r, "k")).ShouldBe(["v", "v", "v"]);
    }

    [Fact]
    public void A_loading_replica_that_a_slow_peer_has_set_back_returns_to_its_time_with_half_of_its_peers()
    {
        var clock = new NodeClock(new ReplicaSettings());
        clock.Advance(wallMs: 2 * StepMs, monotonicMs: 0);
        clock.Hear("slow", new(StepMs, StepMs, IsServing: true), isServing: false);
        clock.NowMs.ShouldBe(StepMs);
        clock.Hear("right", new(2 * StepMs, 2 * StepMs, IsServing: false), isServing: false);
        clock.NowMs.ShouldBe(2 * StepMs);
    }

    [Fact]
    public void One_serving_peer_does_not_confirm_a_step_forward()
    {
        var clock = new NodeClock(new ReplicaSettings());
        clock.Advance(StepMs, 0);
        clock.Advance(2 * StepMs, 0);
        clock.Hear("started during the jump", new(2 * StepMs, 2 * StepMs, IsServing: true), isServing: false);
        clock.NowMs.ShouldBe(StepMs);
        clock.Hear("another", new(2 * StepMs, 2 * StepMs, IsServing: true), isServing: false);
        clock.NowMs.ShouldBe(2 * StepMs);
    }

    [Fact]
    public void A_second_wrong_clock_does_not_confirm_an_old_step_before_the_delay()
    {
        using var cluster = WithKey(3);
        Step(cluster, 1, StepMs);
        cluster.Run(3 * DelayMs);
        Step(cluster, 2, StepMs);
        cluster.Run(3_000);
        cluster.Replicas.ShouldAllBe(r => r.NowMs == cluster.NowMs);
    }

    [Fact]
    public void A_step_towards_the_time_of_the_peers_is_followed_at_once()
    {
        using var cluster = WithKey(3);
        var slow = cluster.Replicas[2];
        cluster.AheadMs[slow] = -StepMs;
        cluster.Run(3_000);
        slow.Status.ClockFault.ShouldBe("its clock is 600 s behind its peers' time");
        cluster.StepMs[slow] = StepMs;
        cluster.Turn(slow, r => r.NowMs.ShouldBe(cluster.NowMs));
    }

    [Fact]
    public void Without_a_delay_the_time_is_the_wall_clock()
    {
        using var cluster = WithKey(3, delayMs: 0);
        Step(cluster, 1, StepMs);
        cluster.Run(3_000);
        cluster.Replicas[0].NowMs.ShouldBe(cluster.NowMs + StepMs);
        cluster.Replicas[0].Status.ClockFault.ShouldNotBeNull();
    }

    [Fact]
    public void A_leader_takes_a_step_forward_for_a_pause_of_its_machine()
    {
        using var cluster = WithKey(3);
        var leader = cluster.Replicas.Single(static r => r.Leadership.IsLeading);
        cluster.StepMs[leader] = 5_000;
        cluster.Turn(leader, static r => r.Leadership.IsLeading.ShouldBeFalse());
    }

    [Fact]
    public void Statuses_that_waited_during_a_pause_do_not_set_the_time_back()
    {
        using var cluster = WithKey(3);
        var paused = cluster.Replicas[0];
        cluster.NowMs += 1_000;
        foreach (var other in cluster.Replicas.Skip(1))
            cluster.Turn(other, static r => r.Tick());
        cluster.NowMs += 120_000;
        cluster.DeliverAll();
        cluster.Loses = static (_, _, _) => true;
        cluster.Run(5_000);
        paused.NowMs.ShouldBe(cluster.NowMs);
    }

    private static ReplicaCluster WithKey(int nodes, long delayMs = DelayMs)
    {
        var cluster = new ReplicaCluster(nodes, new ReplicaSettings { StepDelayMs = delayMs });
        cluster.Run(5_000);
        cluster.Turn(cluster.Replicas[0], r => ReplicaCluster.Set(r, "k", "v", cluster.NowMs + TimeToLiveMs));
        cluster.DeliverAll();
        return cluster;
    }

    private static void Step(ReplicaCluster cluster, int nodes, long stepMs)
    {
        foreach (Replica replica in cluster.Replicas.Take(nodes))
            cluster.StepMs[replica] = stepMs;
    }
}

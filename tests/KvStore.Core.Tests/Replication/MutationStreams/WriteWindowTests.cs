using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Consensus;
using KvStore.Core.Tests.Replication.Leader;

namespace KvStore.Core.Tests.Replication.MutationStreams;

/// <summary>When the writers of n1 wait for n2 and n3.</summary>
public sealed class WriteWindowTests : IDisposable
{
    private static readonly string Value = new('v', 50_000);

    private readonly FaultyNetwork _net = new(3);

    private WriteWindow Window => _net[1].Window;

    public void Dispose() => _net.Dispose();

    [Fact]
    public void A_full_window_opens_with_the_acknowledgements_that_it_has_asked_for()
    {
        Fill();
        Window.AwaitedPeers.ShouldBe(["n2", "n3"], ignoreOrder: true);

        _net.Cluster.DeliverAll();

        Window.IsFull.ShouldBeFalse();
    }

    [Fact]
    public void Writers_run_at_the_rate_of_the_slowest_healthy_peer_and_keep_its_backlog_short()
    {
        const double BytesPerMs = 3_000;
        using var net = NewCoarseNetwork();
        net[1].Health.IsBusy = true;

        var (bytesPerMs, queueMs) = Saturate(net, BytesPerMs);

        bytesPerMs.ShouldBeInRange(0.7 * BytesPerMs, 1.1 * BytesPerMs);
        queueMs.ShouldBeLessThan(400);
    }

    [Fact]
    public void A_peer_does_not_lag_because_writers_saturate_its_link_of_40_Mbit()
    {
        var (_, queueMs) = Saturate(_net, 5_000);

        _net[1].Health.Describe("n3").State.ShouldBe("healthy");
        queueMs.ShouldBeLessThan(400);
    }

    [Theory]
    [InlineData(5_000, "healthy")]
    [InlineData(100, "lagging")]
    public void A_peer_on_a_saturated_link_sets_the_pace_unless_its_rate_is_low(double linkBytesPerMs, string state)
    {
        using var net = NewCoarseNetwork();

        var (bytesPerMs, _) = Saturate(net, linkBytesPerMs, ticks: 80);

        net[1].Health.Describe("n3").State.ShouldBe(state);
        bytesPerMs.ShouldBeGreaterThan(0.7 * linkBytesPerMs);
        (bytesPerMs < 1.1 * linkBytesPerMs).ShouldBe(state == "healthy");
    }

    [Fact]
    public void A_peer_that_is_back_after_a_cut_sets_the_pace_while_it_catches_up()
    {
        using var net = NewCoarseNetwork();
        net.Cut(3, 1, 2);
        net.Run(5_000);
        for (var i = 0; i < 2; i++, net.Run(100))
            Fill(net);
        net.Heal();
        var cut = net[1].Status.LastNumber;
        net[1].Health.IsBusy = true;

        var (_, queueMs) = Saturate(net, 5_000);

        queueMs.ShouldBeLessThan(400);
        net[1].Quorum.CountHolding(cut).ShouldBe(2);
    }

    [Fact]
    public void The_window_grows_with_the_bursts_that_it_has_carried_and_not_with_a_trickle()
    {
        for (var i = 0; i < 30; i++, _net.Cluster.DeliverAll())
            _net.Cluster.Turn(_net[1], static r => ReplicaCluster.Set(r, "page", Value));
        Window.Credit.LimitBytes.ShouldBeLessThan(1 << 20);

        for (var i = 0; i < 3; i++, _net.Cluster.DeliverAll())
            Fill();
        Window.Credit.LimitBytes.ShouldBe(8 << 20);
    }

    [Fact]
    public void An_absent_peer_is_not_waited_for()
    {
        _net.Cut(3, 1, 2);
        Fill();
        _net.Run(500);
        Window.AwaitedPeers.ShouldBe(["n3"]);

        _net.Run(1_100);

        Window.IsFull.ShouldBeFalse();
    }

    [Fact]
    public void A_healthy_peer_that_applies_nothing_is_waited_for_once_and_again_when_it_has_caught_up()
    {
        _net.OneWay(1, 3, static message => message is ReplicaStatus or ReachReport ? 0 : FaultyNetwork.Lost);
        Fill();
        _net.Run(3_100);
        Fill();
        Window.AwaitedPeers.ShouldBe(["n2"]);

        _net.Heal();
        _net.Run(4_000);
        Fill();
        Window.AwaitedPeers.ShouldBe(["n2", "n3"], ignoreOrder: true);
    }

    [Fact]
    public void A_log_that_stays_behind_is_waited_for_once_and_again_when_it_has_caught_up()
    {
        Window.Log.Report(Window.Log.LimitBytes);
        Window.Credit.Awaited.ShouldBe(["(log)"]);
        _net.Run(3_100);
        Window.Log.Report(Window.Log.LimitBytes);
        Window.IsFull.ShouldBeFalse();

        Window.Log.Report(0);
        Window.Log.Report(Window.Log.LimitBytes);
        Window.IsFull.ShouldBeTrue();
    }

    [Fact]
    public void A_peer_whose_indexes_are_behind_slows_the_writers()
    {
        _net[3].Window.Indexes.Report(long.MaxValue);
        Fill();
        _net.Cluster.DeliverAll();

        Window.Credit.Awaited.ShouldBe(["n3"]);
    }

    [Fact]
    public void A_follower_whose_indexes_are_behind_slows_commits_until_they_have_caught_up()
    {
        using var stage = ConsensusStage.WithTerm();
        stage.N3.Window.Indexes.Report(long.MaxValue);
        for (var i = 0; i < 200 && !stage.N1.Window.IsFull; i++, stage.Cluster.DeliverAll())
            stage.Propose(stage.N1, Value);
        stage.N1.Window.Credit.Awaited.ShouldBe(["n3"]);

        stage.Cluster.Turn(stage.N3, static r => r.Window.Indexes.Report(0));
        stage.Cluster.DeliverAll();

        stage.N1.Window.IsFull.ShouldBeFalse();
    }

    [Fact]
    public void Such_a_peer_still_answers_WAIT_at_once()
    {
        _net[3].Window.Indexes.Report(long.MaxValue);
        Fill();

        _net.Cluster.Turn(_net[1], static r => r.Quorum.AskAcknowledgements());
        _net.Cluster.DeliverAll();

        _net[1].Quorum.CountHolding(_net[1].Status.LastNumber).ShouldBe(2);
    }

    // The network delivers only at its ticks, so the window must be longer than one.
    private static FaultyNetwork NewCoarseNetwork() => new(3, new() { LeaderTimeoutMs = 4_500 });

    // Writes as fast as the window allows. Returns that rate, and the final queue of the link to n3.
    private static (double BytesPerMs, double QueueMs) Saturate(FaultyNetwork net, double bytesPerMs, int ticks = 60)
    {
        double freeAtMs = 0;
        net.OneWay(1, 3, message =>
        {
            var bytes = (message as Mutations)?.Records.Length ?? 0;
            net[1].Health.SentBytes += bytes;
            freeAtMs = Math.Max(freeAtMs, net.NowMs) + (bytes / bytesPerMs);
            return message is ReplicaStatus or ReachReport ? 0 : (int)(freeAtMs - net.NowMs) + 1;
        });
        var writes = 0;
        for (var tick = 0; tick < ticks; tick++, net.Run(100))
            writes += Fill(net);
        return (writes * Value.Length / (100.0 * ticks), freeAtMs - net.NowMs);
    }

    private void Fill() => Fill(_net);

    private static int Fill(FaultyNetwork net)
    {
        var writes = 0;
        for (; !net[1].Window.IsFull; writes++)
        {
            writes.ShouldBeLessThan(200, "the window never fills");
            net.Cluster.Turn(net[1], static r => ReplicaCluster.Set(r, "page", Value));
        }
        return writes;
    }
}

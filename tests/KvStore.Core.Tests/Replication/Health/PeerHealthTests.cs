using KvStore.Core.Replication.Messages;
using KvStore.Core.Tests.Replication.Leader;
using static KvStore.Core.Tests.Replication.Leader.FaultyNetwork;

namespace KvStore.Core.Tests.Replication.Health;

/// <summary>How three voters judge each other. At first n1 leads.</summary>
public sealed class PeerHealthTests : IDisposable
{
    private readonly FaultyNetwork _net = new(3);

    public void Dispose() => _net.Dispose();

    [Fact]
    public void A_silent_peer_is_absent_and_after_its_return_lags_for_the_probation()
    {
        _net.Cut(3, 1, 2);
        _net.Run(900);
        Seen(3, by: 1).ShouldBe("healthy");
        _net.Run(700);
        Seen(3, by: 1).ShouldBe("absent silent");

        _net.Heal();
        _net.Run(7_000);
        (Seen(3, by: 1), Seen(1, by: 3)).ShouldBe(("lagging recovering", "healthy"));
        _net.Run(2_000);
        (Seen(3, by: 1), _net.Moves(2)).ShouldBe(("healthy", 0));
    }

    [Fact]
    public void A_peer_that_hears_nothing_or_refuses_connections_is_absent()
    {
        _net.OneWay(1, 3, static _ => Lost);
        _net.Run(3_500);
        _net.Cluster.Turn(_net[1], r => r.MemberStopped(_net[2].Member));

        (Seen(3, by: 1), Seen(2, by: 1)).ShouldBe(("absent deaf", "absent stopped"));
    }

    [Fact]
    public void After_its_own_pause_a_replica_blames_no_peer_and_trusts_no_status()
    {
        _net.Cluster.NowMs += 60_000;
        _net.Cluster.Turn(_net[2], static r => r.Tick());

        (Seen(1, by: 2), _net[2].Health.Of(_net[1].Incarnation).IsHeard).ShouldBe(("healthy", false));
    }

    [Theory]
    [InlineData(false, "lagging slow", "lagging links", "n2 n2 n2")]
    [InlineData(true, "healthy", "healthy", "n1 n1 n1")]
    public void A_slow_leader_hands_over_unless_work_explains_it(bool isBusy, string seen, string own, string leaders)
    {
        _net[1].Health.IsBusy = isBusy;
        _net.Links(1, [2, 3], static _ => 100);
        _net.Run(7_000);

        (Seen(1, by: 2), Seen(1, by: 1), Seen(2, by: 1), _net.Leaders).ShouldBe((seen, own, "healthy", leaders));
    }

    [Fact]
    public void A_cluster_that_is_slow_everywhere_is_healthy()
    {
        _net.Links(1, [2, 3], static _ => 200);
        _net.Links(2, [3], static _ => 100);
        for (var second = 0; second < 10; second++)
        {
            _net.Run(1_000);
            (Seen(1, by: 2), Seen(2, by: 1), _net.Leaders).ShouldBe(("healthy", "healthy", "n1 n1 n1"));
        }
    }

    [Fact]
    public void A_burst_of_delay_is_no_symptom()
    {
        _net.Links(1, [2, 3], static _ => 200);
        _net.Run(1_500);
        _net.Heal();
        _net.Run(4_000);

        Seen(1, by: 2).ShouldBe("healthy");
    }

    [Fact]
    public void Two_pauses_in_close_succession_make_a_peer_lag()
    {
        for (var tick = 1; tick <= 30; tick++, _net.Cluster.DeliverAll())
        {
            _net.Cluster.NowMs += 100;
            foreach (var replica in _net.Cluster.Replicas.Where(r => r != _net[3] || tick % 9 == 0))
                _net.Cluster.Turn(replica, static r => r.Tick());
        }

        Seen(3, by: 1).ShouldBe("lagging slow");
    }

    [Fact]
    public void A_peer_that_has_always_been_far_away_is_healthy_even_after_pauses_of_the_observer()
    {
        _net.Links(3, [1, 2], static _ => 100);
        _net.Run(1_000);
        // The measurement starts again, as if n3 had just joined.
        _net[1].Health.Of(_net[3].Incarnation).StopProbing();
        for (var pause = 0; pause < 6; pause++, _net.Cluster.NowMs += 400)
            _net.Run(1_000);
        _net.Run(8_000);

        Seen(3, by: 1).ShouldBe("healthy");
    }

    [Theory]
    [InlineData(100, Lost, "healthy")]
    [InlineData(3, 600, "healthy")]
    [InlineData(3, Lost, "lagging loss")]
    public void Only_repeated_losses_make_a_peer_lag(int everyNth, int delayMs, string seen)
    {
        var reports = 0;
        _net.OneWay(3, 1, message => message is ReachReport && reports++ % everyNth == 0 ? delayMs : 0);
        _net.Run(5_000);

        Seen(3, by: 1).ShouldBe(seen);
    }

    [Theory]
    [InlineData("lagging slow", "healthy", "n2 n2 n2", 2, 3)]
    [InlineData("healthy", "lagging slow", "n1 n1 n1", 3)]
    public void A_backlog_that_reports_overtake_counts_against_the_thin_end(
        string sender, string receiver, string leaders, params int[] receivers)
    {
        SendBacklog(receivers, delayMs: 1_000, until: static () => false);

        (Seen(1, by: 3), Seen(3, by: 1), _net.Leaders).ShouldBe((sender, receiver, leaders));
    }

    [Fact]
    public void The_successor_of_a_slow_leader_awaits_the_writes_in_its_backlog()
    {
        SendBacklog([2, 3], delayMs: 2_500, until: () => _net[2].Leadership.IsClaiming);
        _net.Run(2_000);
        (_net[2].Leadership.IsClaiming, _net[2].Leadership.IsLeading).ShouldBe((true, false));

        _net.Run(800);
        _net[2].Leadership.IsLeading.ShouldBeTrue();
    }

    [Fact]
    public void An_operator_can_move_the_role_to_a_peer_on_probation()
    {
        _net.Cut(3, 1, 2);
        _net.Run(2_000);
        _net.Heal();
        _net.Run(2_000);
        _net.Cluster.Turn(_net[2], static r => r.Leadership.MoveTo("n3").ShouldBeNull());
        _net.Run(4_000);

        _net.Leaders.ShouldBe("n3 n3 n3");
    }

    private void SendBacklog(int[] receivers, int delayMs, Func<bool> until)
    {
        foreach (var receiver in receivers)
            _net.OneWay(1, receiver, message => message is ReplicaStatus or ReachReport ? 0 : delayMs);
        for (var tick = 0; tick < 50 && !until(); tick++, _net.Run(100))
            _net[1].Health.SentBytes += 100_000;
    }

    private string Seen(int node, int by)
    {
        var view = _net[by].Health.Describe($"n{node}");
        return $"{view.State} {view.Cause}".TrimEnd();
    }
}

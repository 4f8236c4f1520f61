using KvStore.Core.Replication.Messages;
using static KvStore.Core.Tests.Replication.Leader.FaultyNetwork;

namespace KvStore.Core.Tests.Replication.Leader;

/// <summary>A connected majority is served, whatever the other links do.</summary>
public sealed class PartialPartitionTests
{
    private const long PromisedMs = 5_000;

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void When_one_link_fails_the_role_moves_to_the_node_that_reaches_both_ends(bool outward, bool inward)
    {
        using var net = new FaultyNetwork(3);
        net.OneWay(1, 3, _ => outward ? Lost : 0);
        net.OneWay(3, 1, _ => inward ? Lost : 0);
        net.Run(8_000);

        (net.Leaders, net.Moves(2)).ShouldBe(("n2 n2 n2", 1));
        net.LongestPauseMs(1, 2, 3).ShouldBeLessThan(3_500);
        net.History.ShouldAllBe(static view => !view.Leaders.Contains("n3", StringComparison.Ordinal));
    }

    [Fact]
    public void A_node_that_no_eligible_leader_reaches_does_not_lead_itself_and_says_why()
    {
        using var net = new FaultyNetwork(3);
        net[2].Leadership.Declines = true;
        net.Cut(1, 3);
        net.Run(5_000);
        net.Leaders.ShouldBe("n1 n1 -");
        net[3].Leadership.LeaderOutOfReach.ShouldBe("this node cannot reach n1, the leader that a majority follows");

        net.Heal();
        net.Run(1_000);
        (net.Leaders, net[3].Leadership.LeaderOutOfReach).ShouldBe(("n1 n1 n1", null));
    }

    [Fact]
    public void A_leader_that_keeps_only_one_of_four_followers_loses_it()
    {
        using var net = new FaultyNetwork(5);
        net.Cut(1, 3, 4, 5);
        net.Cut(5, 2, 3, 4);
        net.Run(8_000);

        net.Leaders.ShouldBe("n2 n2 n2 n2 n5");
        net.LongestPauseMs(2, 3, 4).ShouldBeLessThan(PromisedMs);
    }

    [Theory]
    [InlineData(ProtocolVersion.Oldest)]
    [InlineData(ProtocolVersion.Newest)]
    public void A_candidate_that_has_to_wait_claims_the_role_before_its_followers_do(byte protocol)
    {
        using var net = new FaultyNetwork(5, new() { NewestProtocol = protocol });
        var claimants = new HashSet<IncarnationId>();
        net.Links(5, [2, 3, 4], message =>
        {
            if (message is ReplicaStatus { Leader.Claim: > 0 } status && status.Leader.Leader == status.Replica)
                claimants.Add(status.Replica);
            return 0;
        });
        // The candidate n2 waits because n5 still follows n1, which has nobody to hand over to.
        net[5].Leadership.Declines = true;
        net.Cut(1, 2, 3, 4);
        net.Run(PromisedMs);

        claimants.ShouldHaveSingleItem().ShouldBe(net[2].Incarnation);
        net[2].Leadership.IsLeading.ShouldBeTrue();
    }

    [Fact]
    public void Of_nodes_that_reach_as_many_peers_the_one_that_serves_every_connected_majority_leads()
    {
        using var net = new FaultyNetwork(5);
        net.Cut(1, 2);
        net.Cut(4, 3, 5);
        net.Run(6_000);

        net.Leaders.ShouldBe("n3 n3 n3 - n3");
    }

    [Fact]
    public void A_leader_whose_messages_are_steady_but_slow_is_replaced()
    {
        using var net = new FaultyNetwork(3);
        net.Links(1, [2, 3], static _ => 800);
        net.Run(8_000);
        net.Leaders.ShouldEndWith(" n2 n2");

        // It first drops its last writes, over the same slow links.
        net.Run(8_000);
        net.Leaders.ShouldBe("n2 n2 n2");
    }

    [Fact]
    public void A_network_that_is_slow_everywhere_has_one_leader()
    {
        using var net = new FaultyNetwork(3);
        net.Links(1, [2, 3], static _ => 800);
        net.Links(2, [3], static _ => 800);
        net.Run(15_000);

        net.History.ShouldHaveSingleItem().Leaders.ShouldBe("n1 n1 n1");
    }

    [Theory]
    [InlineData(3_000)]
    [InlineData(3_300)]
    public void A_node_that_returns_to_a_follower_a_little_earlier_does_not_move_the_role(long awayMs)
    {
        using var net = new FaultyNetwork(3);
        net.Cut(3, 1, 2);
        net.Run(awayMs);
        net.Links(3, [2], static _ => 0);
        net.Run(1_500);
        net.Heal();
        net.Run(3_000);

        net.Leaders.ShouldBe("n1 n1 n1");
    }

    [Fact]
    public void A_node_outside_any_majority_does_not_keep_the_role_moving()
    {
        using var net = new FaultyNetwork(5);
        for (var turn = 0; turn < 10; turn++)
        {
            net.Heal();
            net.Cut(5, 1 + (turn % 2), 3, 4);
            net.Run(6_000);
            net.LongestPauseMs(1, 2, 3, 4).ShouldBeLessThan(2_500);
        }

        net.Moves(1).ShouldBeInRange(1, 4);
    }

    [Fact]
    public void Earlier_moves_do_not_delay_the_one_that_a_connected_majority_needs()
    {
        using var net = new FaultyNetwork(3);
        for (var turn = 0; turn < 10; turn++)
        {
            net.Heal();
            net.Cut(3, 1 + (turn % 2));
            net.Run(6_000);
            net.LongestPauseMs(1, 2).ShouldBeLessThan(2_500);
            net.LongestPauseMs(3).ShouldBeLessThan(PromisedMs);
        }

        net.Moves(1).ShouldBe(10);
    }

    [Theory]
    [InlineData(ProtocolVersion.Oldest)]
    [InlineData(ProtocolVersion.Newest)]
    public void A_leader_without_a_majority_does_not_win_back_a_follower_that_has_just_lost_it(byte protocol)
    {
        using var net = new FaultyNetwork(5, new() { NewestProtocol = protocol });
        net.Cut(1, 3, 4, 5);
        net.Run(1_600);
        net.Links(1, [3], static _ => 0);
        net.Cut(1, 2);
        var before = net.History.Count;
        net.Run(4_000);

        net.History.Skip(before).Select(static view => view.Leaders.Split(' ')[2]).ShouldNotContain("n1");
    }

    [Fact]
    public void The_successor_of_a_lossy_leader_waits_for_its_last_writes()
    {
        using var net = new FaultyNetwork(3);
        net.Links(1, [2, 3], static m => m is Mutations or TransferChunk || (m as ReachReport)?.Sequence % 3 == 0
            ? Lost
            : 0);
        for (var tick = 0; tick < 80 && !net[2].Leadership.IsClaiming; tick++)
            net.Run(100);

        net.Run(800);

        (net[2].Leadership.IsClaiming, net[2].Leadership.IsLeading).ShouldBe((true, false));
    }

    [Fact]
    public void A_leader_whose_links_stay_up_but_lose_messages_hands_over()
    {
        using var net = new FaultyNetwork(3);
        net.Links(1, [2, 3], static message => message is ReachReport report && report.Sequence % 3 == 0 ? Lost : 0);
        net.Run(8_000);

        (net.Leaders, net.Moves(2)).ShouldBe(("n2 n2 n2", 1));
    }

    [Fact]
    public void A_leader_that_lags_itself_does_not_ignore_the_follower_that_can_succeed_it()
    {
        using var net = new FaultyNetwork(3);
        static int Lossy(PeerMessage message) => message is ReachReport report && report.Sequence % 3 == 0 ? Lost : 0;
        // In the end, n1 finds n3 healthy and n2 lagging, but only n2 and n3 have a good link.
        net[3].Leadership.Declines = true;
        net.OneWay(2, 1, Lossy);
        net.Run(5_000);
        net.Leaders.ShouldBe("n1 n1 n1");

        net.OneWay(1, 3, Lossy);
        net.Run(8_000);

        (net.Leaders, net.Moves(2)).ShouldBe(("n2 n2 n2", 1));
    }

    [Fact]
    public void A_node_that_has_just_returned_neither_succeeds_the_leader_nor_holds_up_its_successor()
    {
        using var net = new FaultyNetwork(5);
        net.Cut(2, 1, 3, 4, 5);
        net.Run(3_000);
        net.Links(2, [1, 3, 4, 5], static message => message is ReplicaStatus or ReachReport ? 0 : Lost);
        net.Run(2_000);
        net.Cut(1, 2, 3, 4, 5);
        net.Run(8_000);

        net.Leaders.ShouldBe("n1 n3 n3 n3 n3");
        net.LongestPauseMs(3, 4, 5).ShouldBeLessThan(4_000);
    }

    [Fact]
    public void A_voter_fetches_a_slow_peers_writes_from_the_leader_that_has_read_them()
    {
        using var net = new FaultyNetwork(3);
        net.Links(3, [2], static _ => 3_000);
        net.OneWay(3, 1, static message => message is Accepted ? Lost : 0);
        net.Run(5_000);
        net.Run(5_000);

        net.LongestPauseMs(1, 2).ShouldBeLessThanOrEqualTo(300);
    }

    [Theory]
    [InlineData(ProtocolVersion.Oldest)]
    [InlineData(ProtocolVersion.Newest)]
    public void A_paused_leader_does_not_lead_while_it_reads_the_messages_that_have_queued_up(byte protocol)
    {
        using var net = new FaultyNetwork(3, new() { NewestProtocol = protocol });
        net.Run(2_000);
        var (cluster, paused) = (net.Cluster, net[1]);
        for (var tick = 0; tick < 30; tick++)
        {
            cluster.NowMs += 100;
            cluster.Turn(net[2], static r => r.Tick());
            cluster.Turn(net[3], static r => r.Tick());
            while (cluster.UnderWay.FindIndex(m => m.To != paused.Incarnation) is >= 0 and var next)
                cluster.Deliver(next);
        }
        net[2].Leadership.IsLeading.ShouldBeTrue();

        cluster.Turn(paused, static r => r.Tick());
        while (cluster.UnderWay.Count > 0)
        {
            cluster.Deliver(0);
            paused.Leadership.IsLeading.ShouldBeFalse();
        }
    }

    [Fact]
    public void A_leader_whose_handover_has_failed_tries_again_at_once()
    {
        using var net = new FaultyNetwork(3);
        net.Cut(1, 3);
        net.OneWay(1, 2, static message => message is ReplicaStatus { Leader.Claim: 0 } ? Lost : 0);
        RunUntilClaiming(isClaiming: false);
        net.Run(100);
        net[2].Leadership.Declines = true;
        RunUntilClaiming(isClaiming: true);

        net[2].Leadership.Declines = false;

        RunUntilClaiming(isClaiming: false).ShouldBeLessThan(500);

        long RunUntilClaiming(bool isClaiming)
        {
            var sinceMs = net.NowMs;
            for (; net[1].Leadership.IsClaiming != isClaiming; net.Run(100))
                (net.NowMs - sinceMs).ShouldBeLessThan(PromisedMs);
            return net.NowMs - sinceMs;
        }
    }
}

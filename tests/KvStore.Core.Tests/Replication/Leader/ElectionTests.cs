using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Leader;

public sealed class ElectionTests : IDisposable
{
    private ReplicaCluster _cluster = new(0);
    private Replica _n1;
    private Replica _n2;
    private Replica _n3;

    public ElectionTests() => (_n1, _n2, _n3) = (Start(), Start(), Start());

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void The_first_replica_leads_and_those_that_join_follow_it()
    {
        Leaders().ShouldBe([_n1]);
        _cluster.Replicas.ShouldAllBe(static r => r.Leadership.LeaderName == "n1");
    }

    [Fact]
    public void The_oldest_survivor_takes_over_before_membership_notices_a_crash()
    {
        _cluster.Crash(_n1);
        _cluster.Run(900);
        Leaders().ShouldBeEmpty();

        _cluster.Run(700);
        Leaders().ShouldBe([_n2]);
        _n3.Leadership.LeaderName.ShouldBe("n2");
    }

    [Theory]
    [InlineData(ProtocolVersion.Oldest)]
    [InlineData(ProtocolVersion.Newest)]
    public void A_new_leader_first_fetches_what_only_another_follower_got_from_the_old_one(byte protocol)
    {
        StartOverAt(protocol);
        // Otherwise the claimant also waits for the writes up to the boundary that it proposes.
        _cluster.TurnCopiesOff();
        _cluster.Loses = (_, to, message) => message is Mutations or DigestReply && to == _n2.Incarnation;
        _cluster.Turn(_n1, static r => ReplicaCluster.Set(r, "counter", "7"));
        _cluster.DeliverAll();
        _cluster.Crash(_n1);
        _cluster.Run(2_500);
        _n2.Leadership.LeaderName.ShouldBe("n2");
        Leaders().ShouldBeEmpty();

        _cluster.Loses = static (_, _, _) => false;
        _cluster.Run(3_000);
        Leaders().ShouldBe([_n2]);
        ReplicaCluster.Get(_n2, "counter").ShouldBe("7");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_replica_that_is_cut_off_claims_the_role_in_vain_and_follows_when_it_returns(int index)
    {
        var alone = _cluster.Replicas[index];
        var other = alone == _n1 ? _n2 : _n1;
        CutOff(alone);
        _cluster.Run(2_200);
        alone.Leadership.IsClaiming.ShouldBeTrue();
        Leaders().ShouldBe([other]);

        _cluster.Loses = static (_, _, _) => false;
        _cluster.Run(1_000);
        Leaders().ShouldBe([other]);
        alone.Leadership.LeaderName.ShouldBe(other.Leadership.LeaderName);
    }

    [Fact]
    public void Without_reach_reports_a_follower_that_alone_cannot_reach_the_leader_claims_the_role()
    {
        _cluster.Loses = (from, to, message) => (from, to) == (_n1.Incarnation, _n3.Incarnation)
            || (to, from) == (_n1.Incarnation, _n3.Incarnation) || message is ReachReport;
        _cluster.Run(6_500);

        _n3.Leadership.IsClaiming.ShouldBeTrue();
        Leaders().ShouldBe([_n1]);
    }

    [Fact]
    public void A_leader_that_stops_hands_over_without_waiting_for_a_timeout()
    {
        _n1.Leadership.HasHandedOver.ShouldBeFalse();
        _n1.Leadership.Declines = true;
        _cluster.Run(100);

        Leaders().ShouldBe([_n2]);
        _n1.Leadership.HasHandedOver.ShouldBeTrue();
    }

    [Fact]
    public void A_successor_that_cannot_catch_up_gives_the_role_to_a_peer_that_is_ahead()
    {
        _cluster.Loses = (_, to, message) => message is Mutations or TransferChunk && to == _n2.Incarnation;
        _cluster.Turn(_n1, static r => ReplicaCluster.Set(r, "counter", "7"));
        _cluster.Turn(_n1, static r => r.Leadership.MoveTo("n2"));
        for (var tick = 0; tick < 60; tick++)
        {
            _cluster.Run(100);
            _n2.Leadership.IsLeading.ShouldBeFalse();
        }

        Leaders().ShouldHaveSingleItem();
    }

    [Theory]
    [InlineData(ProtocolVersion.Oldest)]
    [InlineData(ProtocolVersion.Newest)]
    public void A_successor_first_fetches_a_value_that_had_expired_on_it_when_the_renewal_arrived(byte protocol)
    {
        StartOverAt(protocol);
        RenewTooLateFor(_n2);
        _cluster.Turn(_n1, static r => r.Leadership.MoveTo("n2"));
        for (var step = 0; step < 1_000 && !_n2.Leadership.IsLeading; step++)
        {
            if (_cluster.UnderWay.Count > 0)
                _cluster.Deliver(0);
            else
                _cluster.Tick();
        }

        Leaders().ShouldBe([_n2]);
        ReplicaCluster.Get(_n2, "lock").ShouldBe("mine");
    }

    [Fact]
    public void A_stopping_leader_stays_until_its_successor_has_fetched_a_renewed_value()
    {
        RenewTooLateFor(_n2, _n3);
        _n1.Leadership.Declines = true;
        for (var step = 0; step < 1_000 && !_n1.Leadership.HasHandedOver; step++)
        {
            if (_cluster.UnderWay.Count > 0)
                _cluster.Deliver(0);
            else
                _cluster.Tick();
        }
        _n1.Leadership.HasHandedOver.ShouldBeTrue();
        _cluster.Crash(_n1);
        _cluster.Run(8_000);

        (ReplicaCluster.Get(_n2, "lock"), ReplicaCluster.Get(_n3, "lock")).ShouldBe(("mine", "mine"));
    }

    [Fact]
    public void A_successor_does_not_wait_for_a_renewed_value_that_no_live_replica_has()
    {
        RenewTooLateFor(_n2, _n3);
        _cluster.Crash(_n1);
        _cluster.Run(2_500);

        Leaders().ShouldBe([_n2]);
    }

    [Fact]
    public void A_successor_that_cannot_fetch_a_renewed_value_gives_the_role_to_a_peer_that_has_it()
    {
        RenewTooLateFor(_n2);
        _cluster.Loses = (_, to, message) => message is TransferChunk && to == _n2.Incarnation;
        _cluster.Turn(_n1, static r => r.Leadership.MoveTo("n2"));
        _cluster.Run(5_000);

        ReplicaCluster.Get(Leaders().ShouldHaveSingleItem(), "lock").ShouldBe("mine");
    }

    [Fact]
    public void A_leader_that_says_it_is_busy_keeps_the_role()
    {
        for (var second = 0; second < 5; second++)
        {
            RunWithout(_n1, 1_000);
            _cluster.Turn(_n2, r => r.Receive(new StillBusy(_n1.Incarnation)));
            _cluster.Turn(_n3, r => r.Receive(new StillBusy(_n1.Incarnation)));
        }
        _cluster.Run(100);

        Leaders().ShouldBe([_n1]);
    }

    [Fact]
    public void A_leader_that_has_heard_nobody_between_two_long_turns_keeps_the_role()
    {
        for (var second = 1; second < 9; second++)
        {
            RunWithout(_n1, 1_000);
            _n3.Leadership.LeaderName.ShouldBe("n1");
            _cluster.Turn(_n2, r => r.Receive(new StillBusy(_n1.Incarnation)));
            _cluster.Turn(_n3, r => r.Receive(new StillBusy(_n1.Incarnation)));
            if (second % 3 != 0)
                continue;
            _cluster.Loses = (_, to, _) => to == _n1.Incarnation;
            _cluster.Run(100);
        }
    }

    [Fact]
    public void When_every_replica_declines_one_still_leads()
    {
        foreach (var replica in _cluster.Replicas)
            replica.Leadership.Declines = true;
        _cluster.Run(5_000);

        Leaders().ShouldHaveSingleItem();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void An_operator_moves_the_role_from_any_node_and_there_are_never_two_leaders(int asked)
    {
        _cluster.Turn(_cluster.Replicas[asked], static r => r.Leadership.MoveTo("n3").ShouldBeNull());
        _cluster.Tick();
        while (_cluster.UnderWay.Count > 0)
        {
            _cluster.Deliver(_cluster.UnderWay.Count - 1);
            Leaders().Count.ShouldBeLessThanOrEqualTo(1);
        }
        _cluster.Run(10_000);

        Leaders().ShouldBe([_n3]);
    }

    [Fact]
    public void The_role_is_not_moved_to_a_node_that_is_unknown_or_declines()
    {
        _n2.Leadership.Declines = true;
        _cluster.Run(100);

        _n1.Leadership.MoveTo("n9").ShouldNotBeNull().ShouldContain("'n9' is not the name");
        _n1.Leadership.MoveTo("n2").ShouldNotBeNull().ShouldContain("n2 cannot lead");
    }

    [Fact]
    public void A_leader_that_was_paused_runs_nothing_and_then_follows_its_successor()
    {
        RunWithout(_n1, 3_000);

        _cluster.Turn(_n1, static r => r.Leadership.IsLeading.ShouldBeFalse());
        _cluster.Turn(_n1, static r => r.Tick());
        _n1.Leadership.IsLeading.ShouldBeFalse();
        _cluster.Run(1_000);
        Leaders().ShouldBe([_n2]);
    }

    [Fact]
    public void A_follower_that_was_paused_does_not_blame_the_leader()
    {
        RunWithout(_n2, 10_000);

        _cluster.Turn(_n2, static r => r.Tick());
        _n2.Leadership.LeaderName.ShouldBe("n1");
    }

    [Fact]
    public void A_new_leader_does_not_wait_for_a_member_that_has_been_silent_since_long_before()
    {
        _cluster.Turn(_n2, static r => r.MemberUp("silent"));
        _cluster.Run(1_000);
        _cluster.Crash(_n1);
        _cluster.Run(2_200);

        Leaders().ShouldBe([_n2]);
    }

    [Fact]
    public void A_leader_that_was_paused_waits_for_a_member_that_it_had_no_time_to_hear()
    {
        _cluster.Turn(_n1, static r => r.MemberUp("new"));
        _cluster.NowMs += 3_000;
        _cluster.Run(1_500);
        Leaders().ShouldBeEmpty();

        _cluster.Run(1_000);
        Leaders().ShouldBe([_n1]);
    }

    [Fact]
    public void A_leader_and_a_follower_that_returns_exchange_their_writes_before_membership_notices_it()
    {
        CutOff(_n1);
        foreach (var other in (Replica[])[_n2, _n3])
        {
            _cluster.Turn(other, r => r.MemberUnreachable(_n1.Member));
            _cluster.Turn(_n1, r => r.MemberUnreachable(other.Member));
        }
        _cluster.Run(3_000);
        _cluster.Turn(_n1, static r => ReplicaCluster.Set(r, "a", "1"));
        _cluster.Turn(_n2, static r => ReplicaCluster.Set(r, "b", "2"));
        _cluster.Loses = static (_, _, _) => false;
        _cluster.Run(1_000);

        Leaders().ShouldBe([_n2]);
        (ReplicaCluster.Get(_n2, "a"), ReplicaCluster.Get(_n1, "b")).ShouldBe(("1", "2"));
    }

    // At protocol 21 the promises of a majority guard a takeover too, and would hide a broken rule of protocol 20.
    private void StartOverAt(byte protocol)
    {
        _cluster.Dispose();
        _cluster = new(0, new() { NewestProtocol = protocol });
        (_n1, _n2, _n3) = (Start(), Start(), Start());
    }

    private Replica Start()
    {
        var replica = _cluster.Start();
        _cluster.Run(2_000);
        return replica;
    }

    private List<Replica> Leaders() => [.. _cluster.Replicas.Where(static r => r.Leadership.IsLeading)];

    /// <summary>The leader renews a key in time, but the renewal reaches these replicas after it has expired.</summary>
    private void RenewTooLateFor(params Replica[] late)
    {
        _cluster.Turn(_n1, r => ReplicaCluster.Set(r, "lock", "mine", _cluster.NowMs + 50));
        _cluster.DeliverAll();
        _cluster.Turn(_n1, r => r.Writes.SetExpiry("lock"u8, _cluster.NowMs + 60_000));
        _cluster.NowMs += 50;
        foreach (var replica in late)
            _cluster.Turn(replica, static r => r.Data.Live.TryGet("lock"u8, out _).ShouldBeFalse());
        _cluster.DeliverAll();
    }

    private void CutOff(Replica replica) =>
        _cluster.Loses = (from, to, _) => (from == replica.Incarnation) != (to == replica.Incarnation);

    private void RunWithout(Replica paused, long ms)
    {
        CutOff(paused);
        for (var end = _cluster.NowMs + ms; _cluster.NowMs < end;)
        {
            _cluster.NowMs += 100;
            foreach (var replica in _cluster.Replicas.Where(r => r != paused))
                _cluster.Turn(replica, static r => r.Tick());
            _cluster.DeliverAll();
        }
        _cluster.Loses = static (_, _, _) => false;
    }
}

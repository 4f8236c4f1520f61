using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Leader;

/// <summary>How soon the followers n2 and n3 replace their leader n1.</summary>
public sealed class FailureDetectionTests : IDisposable
{
    private ReplicaCluster _cluster = new(0);
    private Replica _n1;
    private Replica _n2;
    private Replica _n3;

    public FailureDetectionTests() => (_n1, _n2, _n3) = (Start(), Start(), Start());

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_leader_whose_port_is_closed_is_replaced_with_the_next_tick()
    {
        _cluster.Crash(_n1);
        ReportStopped(_n1, _n2, _n3);
        _cluster.Run(100);

        Leaders().ShouldBe([_n2]);
    }

    [Fact]
    public void A_member_that_has_long_been_silent_does_not_delay_that()
    {
        var fourth = Start();
        _cluster.Crash(Start());
        _cluster.Run(2_000);
        _cluster.Crash(_n1);
        ReportStopped(_n1, _n2, _n3, fourth);
        _cluster.Run(100);

        Leaders().ShouldBe([_n2]);
    }

    [Fact]
    public void Its_successor_fetches_missing_writes_from_a_peer_without_waiting_for_it()
    {
        _cluster.Loses = (from, to, message) =>
            message is Mutations or BackfillEnd && (from, to) == (_n1.Incarnation, _n2.Incarnation);
        _cluster.Turn(_n1, static r => ReplicaCluster.Set(r, "counter", "7"));
        _cluster.Run(1_000);
        _cluster.Crash(_n1);
        ReportStopped(_n1, _n2, _n3);
        _cluster.Run(100);

        Leaders().ShouldBe([_n2]);
        ReplicaCluster.Get(_n2, "counter").ShouldBe("7");
    }

    [Theory]
    [InlineData(ProtocolVersion.Oldest)]
    [InlineData(ProtocolVersion.Newest)]
    public void A_follower_whose_connections_are_all_refused_for_a_moment_does_not_lead_itself(byte protocol)
    {
        StartOverAt(protocol);
        _cluster.Loses = (from, to, _) => from == _n2.Incarnation || to == _n2.Incarnation;
        ReportStopped(_n1, _n2);
        ReportStopped(_n3, _n2);
        _cluster.Run(500);
        Leaders().ShouldBe([_n1]);

        _cluster.Loses = static (_, _, _) => false;
        _cluster.Run(1_000);
        _cluster.Replicas.ShouldAllBe(static r => r.Leadership.LeaderName == "n1");
    }

    [Fact]
    public void A_leader_whose_regular_signs_of_life_are_lost_is_asked_for_more_and_stays_present()
    {
        var wasAsked = false;
        _cluster.Loses = (from, to, message) =>
        {
            wasAsked |= from == _n2.Incarnation && message is ReachReport { Verdict.AsksForReport: true };
            if ((from, to) != (_n1.Incarnation, _n2.Incarnation))
                return false;
            var isAnswer = wasAsked && message is ReachReport;
            wasAsked &= !isAnswer;
            return !isAnswer;
        };

        for (var tick = 0; tick < 40; tick++)
        {
            _cluster.Run(100);
            _n2.Health.Of(_n1.Incarnation).HasOutage.ShouldBeFalse();
        }
    }

    [Fact]
    public void A_leader_that_is_heard_but_hears_nobody_is_replaced_and_then_follows()
    {
        _cluster.Loses = (_, to, _) => to == _n1.Incarnation;
        _cluster.Run(3_500);
        (_n2.Leadership.IsLeading, _n3.Leadership.LeaderName).ShouldBe((true, "n2"));

        _cluster.Loses = static (_, _, _) => false;
        _cluster.Run(1_000);
        Leaders().ShouldBe([_n2]);
    }

    [Fact]
    public void A_longer_timeout_outlasts_a_longer_silence()
    {
        using var cluster = new ReplicaCluster(3, new ReplicaSettings { LeaderTimeoutMs = 4_000 });
        cluster.Run(10_000);
        cluster.Crash(cluster.Replicas.Single(static r => r.Leadership.IsLeading));
        cluster.Run(3_400);
        cluster.Replicas.ShouldAllBe(static r => !r.Leadership.IsLeading);

        cluster.Run(800);
        cluster.Replicas.Count(static r => r.Leadership.IsLeading).ShouldBe(1);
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

    private void ReportStopped(Replica stopped, params Replica[] to)
    {
        foreach (var replica in to)
            _cluster.Turn(replica, r => r.MemberStopped(stopped.Member));
    }
}

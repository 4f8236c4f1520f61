using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.AntiEntropy;

/// <summary>When replicas compare their keyspaces, and how they take their time.</summary>
public sealed class SyncSchedulerTests
{
    [Fact]
    public void A_session_that_was_asked_for_with_a_silent_peer_has_failed_until_the_peer_is_heard_again()
    {
        using var cluster = ReplicaCluster.Filled(2, 10);
        var (one, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Loses = (from, _, _) => from == other.Incarnation;
        cluster.Turn(one, static r => r.Administration.Repair().ShouldBe(1));
        cluster.Run(500);
        one.Administration.Repairs.Single().Phase.ShouldBe("comparing");
        cluster.Run(new ReplicaSettings().SilenceMs + (4 * new ReplicaSettings().RequestTimeoutMs));
        one.Administration.Repairs.Single().Phase.ShouldBe("failed");

        cluster.Loses = static (_, _, _) => false;
        cluster.Run(10_000);
        one.Administration.Repairs.Single().Phase.ShouldBe("done");
    }

    [Fact]
    public void Replicas_that_agree_ask_once_each_interval_and_say_nothing_else()
    {
        using var cluster = ReplicaCluster.Filled(3, 500, new ReplicaSettings { AntiEntropyIntervalMs = 1_000 });
        var seen = new List<PeerMessage>();
        cluster.Loses = (_, _, m) =>
        {
            seen.Add(m);
            return false;
        };
        cluster.Run(20_000);
        seen.RemoveAll(static m => m is ReplicaStatus or ReachReport);
        seen.ShouldAllBe(static m => m is DigestRequest || m is DigestReply);
        seen.OfType<DigestRequest>().ShouldAllBe(static m => m.Partition == DigestRequest.Root);
        seen.Count.ShouldBeInRange(2 * 3 * 18, 2 * 3 * 28);
        foreach (var replica in cluster.Replicas)
            seen.OfType<DigestReply>()
                .Count(m => m.Replica == replica.Incarnation)
                .ShouldBeInRange(15, 30, "every peer in its turn");
    }

    [Fact]
    public void No_interval_means_no_sessions()
    {
        using var cluster = ReplicaCluster.Filled(2, 10, new ReplicaSettings { AntiEntropyIntervalMs = 0 });
        var before = cluster.Replicas[0].Status.Counters.SyncSessionsStarted;
        cluster.Run(300_000);
        cluster.Replicas[0].Status.Counters.SyncSessionsStarted.ShouldBe(before);
    }

    [Fact]
    public void A_background_session_rests_between_chunks_and_one_that_fills_a_gap_does_not()
    {
        using var cluster =
            ReplicaCluster.Filled(
                2, 1_000, new ReplicaSettings { MessageBytes = 512, RepairPauseMs = 300, BacklogBytes = 2_000 });
        var (one, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        for (var i = 0; i < 1_000; i++)
            ReplicaCluster.Plant(one, "more:" + i, "v", i);
        cluster.Turn(other, static r => r.Administration.Repair());
        cluster.DeliverSeen()
            .OfType<TransferRequest>()
            .Select(static m => m.Step)
            .ShouldBe([TransferStep.List, TransferStep.Wanted]);
        cluster.Tick();
        cluster.DeliverSeen().ShouldNotContain(static m => m is TransferRequest);
        cluster.Tick();
        cluster.Tick();
        cluster.DeliverSeen()
            .Count(m => m is TransferRequest request && request.Replica == other.Incarnation)
            .ShouldBeInRange(1, 4, "the rest of one partition, and one more at most");

        using var gap =
            ReplicaCluster.Filled(
                2, 1_000, new ReplicaSettings { MessageBytes = 512, RepairPauseMs = 300, BacklogBytes = 2_000 });
        gap.Loses = static (_, _, m) => m is Mutations;
        for (var i = 0; i < 1_000; i++)
            gap.Turn(gap.Replicas[0], r => ReplicaCluster.Set(r, "more:" + i, new string('v', 100)));
        gap.Loses = static (_, _, _) => false;
        gap.Run(1_500);
        gap.CheckIdentical();
    }

    [Fact]
    public void A_background_session_stops_resting_when_a_gap_waits_for_it()
    {
        using var cluster =
            ReplicaCluster.Filled(
                2, 1_000, new ReplicaSettings { MessageBytes = 512, RepairPauseMs = 300, BacklogBytes = 2_000 });
        cluster.Loses = static (_, _, m) => m is Mutations;
        for (var i = 0; i < 1_000; i++)
            cluster.Turn(cluster.Replicas[0], r => ReplicaCluster.Set(r, "more:" + i, new string('v', 100)));
        cluster.Turn(cluster.Replicas[1], static r => r.Administration.Repair());
        cluster.Loses = static (_, _, _) => false;

        cluster.Run(2_000);

        cluster.CheckIdentical();
    }

    [Fact]
    public void A_repair_on_demand_has_a_session_with_every_peer_and_says_how_far_it_is()
    {
        using var cluster =
            ReplicaCluster.Filled(3, 1_000, new ReplicaSettings { RepairPauseMs = 0, MessageBytes = 512 });
        var asked = cluster.Replicas[0];
        ReplicaCluster.Plant(cluster.Replicas[1], "at one", "1", 1);
        ReplicaCluster.Plant(cluster.Replicas[2], "at another", "2", 2);
        var before = asked.Status.Counters.SyncSessionsCompleted;
        cluster.Turn(asked, static r => r.Administration.Repair().ShouldBe(2));
        var session = asked.Status.CurrentSyncSession.ShouldNotBeNull();
        (session.Reason, session.Percent, session.IsWhole, asked.Status.SyncSessionsDue)
            .ShouldBe((SyncSessionReason.Requested, 0, false, 1));
        while (asked.Status.CurrentSyncSession is not null)
        {
            asked.Status.CurrentSyncSession.Percent.ShouldBeInRange(0, 100);
            cluster.Deliver(0);
        }
        asked.Status.Counters.SyncSessionsCompleted.ShouldBe(before + 2);
        (ReplicaCluster.Get(asked, "at one"), ReplicaCluster.Get(asked, "at another")).ShouldBe(("1", "2"));
    }

    [Fact]
    public void A_member_that_was_out_of_reach_is_compared_with_when_it_is_back()
    {
        using var cluster = ReplicaCluster.Filled(2, 100);
        var (one, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Turn(one, r => r.MemberUnreachable(other.Member));
        ReplicaCluster.Plant(other, "meanwhile", "1", 1);
        cluster.Run(1_000);
        ReplicaCluster.Get(one, "meanwhile").ShouldBeNull();
        cluster.Turn(one, r => r.MemberUp(other.Member));
        cluster.Run(100);
        ReplicaCluster.Get(one, "meanwhile").ShouldBe("1");
    }
}

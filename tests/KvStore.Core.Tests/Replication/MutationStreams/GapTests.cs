using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.MutationStreams;

/// <summary>
/// Mutations that are missing: noticed, asked for of a replica that has them, and given up where none does.
/// </summary>
public sealed class GapTests
{
    [Fact]
    public void A_gap_that_no_backlog_reaches_is_closed_by_a_transfer()
    {
        using var cluster = new ReplicaCluster(2, new ReplicaSettings { BacklogBytes = 2_000 });
        cluster.Run(1_500);
        cluster.Loses = (_, _, m) => m is Mutations;
        for (var i = 0; i < 500; i++)
            cluster.Turn(cluster.Replicas[0], r => ReplicaCluster.Set(r, "key:" + i, new string('v', 100)));
        cluster.DeliverAll();
        cluster.Loses = static (_, _, _) => false;
        cluster.Replicas[1].Data.Count.ShouldBe(0);
        cluster.Run(3_000);
        cluster.Replicas[1].Data.Count.ShouldBe(500);
        cluster.CheckIdentical();
    }

    [Fact]
    public void The_only_replica_keeps_no_backlog()
    {
        using var cluster = new ReplicaCluster(1);
        cluster.Run(1_500);
        cluster.Turn(cluster.Replicas[0], r => ReplicaCluster.Set(r, "key", "value"));
        cluster.Replicas[0].Status.BacklogBytes.ShouldBe(0);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public void The_only_replica_encodes_a_write_only_for_its_log(bool isDurable, int messages)
    {
        using var cluster = new ReplicaCluster(1, new ReplicaSettings { Durable = isDurable, PublishesAlone = false });
        cluster.Run(1_500);
        cluster.Turn(cluster.Replicas[0], r => ReplicaCluster.Set(r, "key", "value"));
        cluster.Replicas[0].Status.LastNumber.ShouldBe(1);
        cluster.Replicas[0].Status.Counters.MessagesPublished.ShouldBe(messages);
    }

    [Fact]
    public void A_joiner_gets_the_writes_that_were_never_published_and_all_that_follow()
    {
        using var cluster = new ReplicaCluster(1, new ReplicaSettings { PublishesAlone = false });
        cluster.Run(1_500);
        var first = cluster.Replicas[0];
        for (var i = 0; i < 40; i++)
        {
            if (i == 10)
                cluster.Start();
            cluster.Turn(first, r => ReplicaCluster.Set(r, "key:" + i, "value"));
            cluster.Run(100);
        }
        cluster.Replicas[1].Data.Count.ShouldBe(40);
        var termRecords = first.Quorum.Sequencer.Committed;
        first.Status.Counters.MessagesPublished.ShouldBe(30 + termRecords);
        cluster.CheckIdentical();
    }

    [Fact]
    public void A_replica_whose_only_peer_has_died_keeps_a_backlog_for_its_return()
    {
        using var cluster = new ReplicaCluster(2);
        cluster.Run(1_500);
        cluster.Kill(cluster.Replicas[1]);
        cluster.Turn(cluster.Replicas[0], r => ReplicaCluster.Set(r, "key", "value"));
        cluster.Replicas[0].Status.BacklogBytes.ShouldBeGreaterThan(0);
    }

    [Fact]
    public void Large_values_among_small_ones_arrive_whole()
    {
        using var cluster = new ReplicaCluster(2);
        cluster.Run(1_500);
        var random = new Random(1);
        string[] values = [.. Enumerable.Range(0, 60).Select(i => new string((char)('A' + i), 1 << random.Next(18)))];
        foreach (var turn in values.Index().Chunk(7))
        {
            cluster.Turn(
                cluster.Replicas[0], r => Array.ForEach(turn, v => ReplicaCluster.Set(r, $"{v.Index}", v.Item)));
        }
        cluster.DeliverAll();
        values.Select((_, i) => ReplicaCluster.Get(cluster.Replicas[1], $"{i}")).ShouldBe(values);
    }

    [Fact]
    public void What_only_one_peer_got_of_a_dead_origin_reaches_the_others_from_that_peer()
    {
        using var cluster = new ReplicaCluster(3);
        cluster.Run(1_500);
        var (dying, lucky, unlucky) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        cluster.Loses = (_, to, m) => m is Mutations && to == unlucky.Incarnation;
        cluster.Turn(dying, r => ReplicaCluster.Set(r, "last", "words"));
        cluster.DeliverAll();
        cluster.Kill(dying);
        cluster.Loses = static (_, _, _) => false;
        ReplicaCluster.Get(lucky, "last").ShouldBe("words");
        ReplicaCluster.Get(unlucky, "last").ShouldBeNull();
        cluster.Run(3_000);
        ReplicaCluster.Get(unlucky, "last").ShouldBe("words");
        cluster.CheckIdentical();
    }

    [Fact]
    public void A_write_of_the_leader_beyond_a_hole_is_never_applied()
    {
        using var cluster = new ReplicaCluster(3);
        cluster.Run(1_500);
        var (leader, follower) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Turn(leader, static r => ReplicaCluster.Set(r, "lost", "v"));
        cluster.UnderWay.Clear();
        cluster.Turn(leader, static r => ReplicaCluster.Set(r, "beyond", "v"));
        cluster.DeliverFirst<Mutations>(follower);
        follower.Data.Count.ShouldBe(0);

        cluster.Kill(leader);
        cluster.Run(3_000);

        follower.Leadership.IsLeading.ShouldBeTrue();
        cluster.Replicas.ShouldAllBe(static r => r.Data.Count == 0);
    }

    [Fact]
    public void A_hole_that_nobody_can_fill_is_asked_of_nobody_and_what_lies_beyond_it_reaches_all()
    {
        using var cluster = new ReplicaCluster(3);
        cluster.Run(1_500);
        var (dying, lucky) = (cluster.Replicas[2], cluster.Replicas[0]);
        cluster.Turn(dying, r => ReplicaCluster.Set(r, "lost", "to all"));
        cluster.UnderWay.Clear();
        cluster.Turn(dying, r => ReplicaCluster.Set(r, "reaches", "one"));
        cluster.UnderWay.RemoveAll(m => m.To != lucky.Incarnation);
        while (cluster.UnderWay.Exists(m => m.Message is Mutations))
            cluster.Deliver(cluster.UnderWay.FindIndex(m => m.Message is Mutations));
        cluster.Kill(dying);
        cluster.Run(1_000);
        ReplicaCluster.Get(cluster.Replicas[1], "reaches").ShouldBe("one");
        cluster.CheckIdentical();
        var before = lucky.Status.Counters.BackfillsRequested;
        cluster.Run(10_000);
        lucky.Status.Counters.BackfillsRequested.ShouldBe(before);
        lucky.Status.Vector()[dying.Incarnation].Number.ShouldBe(0);
        lucky.Status.OriginsWithGaps.ShouldBe(1, "its origin is away, and may come back with what is missing");

        lucky.Administration.Forget(dying.Status.NameOf(dying.Incarnation)).ShouldBeNull();
        cluster.Run(3_000);
        cluster.Replicas.ShouldAllBe(
            r => r.Ready
                && r.Status.OriginsWithGaps == 0
                && r.Status.Vector()[dying.Incarnation].Equals(new OriginMark(0, OriginMark.ClosedClock)));
    }

    [Fact]
    public void The_loss_of_the_last_message_is_noticed_though_nothing_follows_it()
    {
        using var cluster = new ReplicaCluster(2);
        cluster.Run(1_500);
        var sessions = cluster.Replicas[1].Status.Counters.SyncSessionsStarted;
        cluster.Loses = static (_, _, m) => m is Mutations;
        cluster.Turn(cluster.Replicas[0], r => ReplicaCluster.Set(r, "k", "v"));
        cluster.DeliverAll();
        cluster.Loses = static (_, _, _) => false;
        cluster.Run(1_200);
        ReplicaCluster.Get(cluster.Replicas[1], "k").ShouldBe("v");
        cluster.Replicas[1].Status.Counters.SyncSessionsStarted.ShouldBe(sessions, "a backfill is enough");
    }

    [Fact]
    public void A_backfill_of_small_messages_is_bounded_by_what_messages_cost_and_not_by_their_bytes_alone()
    {
        using var cluster = new ReplicaCluster(2, new ReplicaSettings { BackfillBytes = 2_000 });
        cluster.Run(1_500);
        cluster.Loses = static (_, _, m) => m is Mutations;
        for (var i = 0; i < 1_000; i++)
            cluster.Turn(cluster.Replicas[0], static r => ReplicaCluster.Set(r, "k", ""));
        cluster.Loses = static (_, _, _) => false;
        cluster.Turn(
            cluster.Replicas[0],
            r => r.Receive(new BackfillRequest(cluster.Replicas[1].Incarnation, r.Incarnation, 1)));
        cluster.UnderWay.Count(static m => m.Message is Mutations).ShouldBeLessThan(20);
    }
}

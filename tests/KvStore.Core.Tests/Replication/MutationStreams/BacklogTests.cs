using System.Runtime.InteropServices;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.MutationStreams;

public sealed class BacklogTests
{
    [Fact]
    public void It_gives_what_follows_a_number_and_nothing_when_that_is_gone()
    {
        var backlog = new Backlog(maxBytes: 10_000);
        for (var first = 1L; first < 1_000; first += 10)
            backlog.Add(Message(origin: new(1), first, 10, bytes: 100));
        backlog.Bytes.ShouldBeLessThanOrEqualTo(10_000);
        backlog.From(new(1), 985).Select(m => m.First).ShouldBe([981L, 991L]);
        backlog.From(new(1), 5).ShouldBeEmpty();
        backlog.From(new(2), 1).ShouldBeEmpty();
        backlog.From(new(1), 1_001).ShouldBeEmpty();
    }

    [Fact]
    public void It_stops_where_a_message_is_missing_and_goes_on_when_it_came_late()
    {
        var backlog = new Backlog(maxBytes: 10_000);
        backlog.Add(Message(new(1), 1, 10, 10));
        backlog.Add(Message(new(1), 21, 10, 10));
        backlog.From(new(1), 1).Select(m => m.First).ShouldBe([1L]);
        backlog.Add(Message(new(1), 11, 10, 10));
        backlog.From(new(1), 1).Select(m => m.First).ShouldBe([1L, 11L]);
        backlog.From(new(1), 21).Select(m => m.First).ShouldBe([21L]);
    }

    [Fact]
    public void What_comes_back_is_what_was_added_wherever_the_ring_begins_again()
    {
        var random = new Random(1);
        var backlog = new Backlog(maxBytes: 1_000);
        var kept = new List<Mutations>();
        for (var first = 1L; first < 3_000; first += 3)
        {
            var message = Message(new((ulong)random.Next(1, 3)), first, 3, random.Next(1, 200));
            random.NextBytes(MemoryMarshal.AsMemory(message.Records).Span);
            backlog.Add(message);
            kept.Add(message);
            while (backlog.From(kept[0].Origin, kept[0].First).FirstOrDefault() is null)
                kept.RemoveAt(0);
            foreach (var one in kept)
                backlog.From(one.Origin, one.Last).First().Records.ToArray().ShouldBe(one.Records.ToArray());
            backlog.Bytes.ShouldBe(kept.Sum(static m => m.Records.Length + 28));
            backlog.NewestFirst(static (_, _) => true).Select(static m => (m.First, m.Records.Span[^1]))
                .ShouldBe(kept.Select(static m => (m.First, m.Records.Span[^1])).Reverse());
        }
    }

    [Fact]
    public void A_message_that_is_longer_than_the_ring_takes_no_others_place()
    {
        var backlog = new Backlog(maxBytes: 1_000);
        backlog.Add(Message(new(1), 1, 10, 100));
        backlog.Add(Message(new(1), 11, 10, 1_000));
        backlog.From(new(1), 1).Select(m => m.First).ShouldBe([1L]);
        backlog.From(new(1), 11).ShouldBeEmpty();
    }

    [Fact]
    public void A_trim_keeps_the_newest_and_the_uncovered_messages_and_the_ring_fills_again()
    {
        var (random, origin) = (new Random(1), new IncarnationId(1));
        var backlog = new Backlog(maxBytes: 32_000);
        var added = new List<Mutations>();
        for (var round = 0; round < 200; round++)
        {
            for (var count = random.Next(1, 200); count > 0; count--)
            {
                added.Add(Message(origin, added.Count + 1, 1, random.Next(1, 100)));
                random.NextBytes(MemoryMarshal.AsMemory(added[^1].Records).Span);
                backlog.Add(added[^1]);
            }
            var covered = Math.Max(0, added.Count - (round % 2 * random.Next(50)));
            var newest = backlog.From(origin, covered + 1).Count();
            backlog.Trim(new VersionVector([new(origin, new OriginMark(covered, 1))]));

            var kept = backlog.NewestFirst(static (_, _) => true).Reverse().ToList();
            kept.Count.ShouldBeGreaterThanOrEqualTo(Math.Max(1, newest));
            kept.Select(static m => m.Records.ToArray())
                .ShouldBe(added.TakeLast(kept.Count).Select(static m => m.Records.ToArray()));
            if (covered == added.Count)
                backlog.Bytes.ShouldBeLessThanOrEqualTo(1_000);
        }
    }

    [Fact]
    public void A_quiet_replica_drops_what_all_have_synced()
    {
        using var cluster = Started();
        Write(cluster);
        cluster.Replicas.ShouldAllBe(static r => r.Status.BacklogBytes > 20_000);
        cluster.Run(5_000);
        cluster.Replicas.ShouldAllBe(static r => r.Status.BacklogBytes > 0 && r.Status.BacklogBytes <= 2_000);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_quiet_replica_keeps_what_a_peer_has_missed_or_not_synced(bool hasMissed)
    {
        using var cluster = Started();
        var (origin, peer) = (cluster.Replicas[0], cluster.Replicas[2]);
        if (hasMissed)
            cluster.Crash(peer);
        else
            cluster.Stalled = peer;
        var syncedByAll = origin.Status.BacklogBytes;
        Write(cluster);
        var bytes = origin.Status.BacklogBytes - syncedByAll;
        cluster.Run(10_000);
        origin.Status.BacklogBytes.ShouldBe(bytes);
    }

    private static ReplicaCluster Started()
    {
        var cluster = new ReplicaCluster(3, new ReplicaSettings { Durable = true, BacklogBytes = 64_000 });
        cluster.Run(3_000);
        return cluster;
    }

    private static void Write(ReplicaCluster cluster)
    {
        for (var i = 0; i < 200; i++)
            cluster.Turn(cluster.Replicas[0], r => ReplicaCluster.Set(r, "key:" + i, new string('v', 100)));
        cluster.DeliverAll();
    }

    private static Mutations Message(IncarnationId origin, long first, int count, int bytes) =>
        new(origin, first, count, new byte[bytes]);
}

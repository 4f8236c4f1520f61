using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.TestKit;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Sharding;

/// <summary>Moves under any order, loss and duplication of messages, with crashes, cancellations and writes.</summary>
public sealed class MoveChaosTests
{
    private const int Keys = 40;

    public static TheoryData<int> Seeds() => [.. Enumerable.Range(1, 6)];

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait("Category", "Gate")]
    public void One_group_serves_a_slot_and_no_write_is_lost_or_brought_back(int seed) => Run(seed);

    [Fact]
    [Trait("Category", "Slow")]
    public void Many_more_seeds_are_clean()
    {
        for (var seed = 100; seed < 400; seed++)
            Should.NotThrow(() => Run(seed), $"seed {seed}");
    }

    private static void Run(int seed)
    {
        var random = new Random(seed);
        using var cluster = new GroupCluster(3, settings: new ReplicaSettings { Group = new() { MoveBytes = 60_000 } });
        var (writes, maps) = (new List<Written>(), new Dictionary<long, string>());
        var restarts = new Queue<Action>();
        cluster.Net.Loses = (_, _, _) => random.Next(40) == 0;
        cluster.Net.Lags = _ => random.Next(3) == 0;
        // A lost leader's last writes were on no majority, so no client was told of them.
        cluster.Net.Logged = (_, item) =>
        {
            if (item is TruncationItem dropped)
                writes.RemoveAll(write => write.Origin == dropped.Origin && write.Number > dropped.End.Number);
        };
        for (var step = 0; step < 12_000; step++)
        {
            var draw = random.Next(3_000);
            if (draw < 3)
                cluster.Plan(0, random.Next(2) == 0 ? [] : [$"g{random.Next(1, 4)}"]);
            else if (draw < 4 && random.Next(3) == 0)
                cluster.Cancel();
            else if (draw < 5 && restarts.Count == 0)
                restarts.Enqueue(Crash(cluster, cluster.Net.Replicas[random.Next(9)]));
            else if (draw < 8 && restarts.TryDequeue(out var restart))
                restart();
            else if (draw < 100)
                Write(cluster, random, writes, step);
            else if (cluster.Net.UnderWay.Count == 0 || draw < 110)
                cluster.Net.Tick();
            else
                cluster.Net.Deliver(random.Next(Math.Min(cluster.Net.UnderWay.Count, 12)), keep: draw < 150);
            CheckOwnership(cluster, maps);
        }
        (cluster.Net.Loses, cluster.Net.Lags) = (static (_, _, _) => false, static _ => false);
        while (restarts.TryDequeue(out var restart))
            restart();
        cluster.Net.Run(5_000);
        cluster.Rebalance();
        cluster.Net.Run(3_000);
        foreach (var key in Enumerable.Range(0, Keys).Select(static number => $"k{number}"))
        {
            var value = writes.FindLast(write => write.Key == key)?.Value;
            cluster.Serving(key).Select(r => ReplicaCluster.Get(r, key)).ShouldBe([value, value, value], key);
        }
        cluster.Net.Replicas.ShouldAllBe(static r => r.Groups.Self.StrayKeys == 0);
    }

    // The process dies, and its log survives, so every acknowledged write must too.
    private static Action Crash(GroupCluster cluster, Replica replica)
    {
        var incarnation = replica.Incarnation;
        cluster.Net.Kill(replica);
        return () => cluster.Net.Join(cluster.Net.StartAgain(incarnation));
    }

    private static void Write(GroupCluster cluster, Random random, List<Written> writes, int step)
    {
        var key = $"k{random.Next(Keys)}";
        if (cluster.Serving(key) is not { Count: > 0 } serving)
            return;
        var replica = serving[random.Next(serving.Count)];
        // The later write must have the later clock, and a restart has put some clocks ahead of the time.
        var newestMs = (long)(serving.Max(r => ClockOf(r, key)) >> HybridClock.CounterBits);
        cluster.Net.NowMs = Math.Max(cluster.Net.NowMs, newestMs) + 2;
        // A deletion is written only if the replica has the key.
        cluster.Net.Turn(replica, r =>
        {
            ReplicaCluster.Set(r, key, $"v{step}");
            var value = random.Next(4) == 0 && r.Writes.Delete(GroupCluster.Bytes(key)) ? null : $"v{step}";
            writes.Add(new(key, value, r.Incarnation, r.Status.LastNumber));
        });
    }

    private static ulong ClockOf(Replica replica, string key) =>
        replica.Data.NewestVersion(GroupCluster.Bytes(key)).Clock;

    private static void CheckOwnership(GroupCluster cluster, Dictionary<long, string> maps)
    {
        var served = new Dictionary<string, RangeSet>();
        foreach (var groups in cluster.Net.Replicas.Where(static r => r.Ready).Select(static r => r.Groups))
        {
            served[groups.Name] = served.GetValueOrDefault(groups.Name).With(groups.Served.Unpinned);
            var map = Describe(groups.Map);
            if (!maps.TryAdd(groups.Map.Epoch, map) && maps[groups.Map.Epoch] != map)
                Assert.Fail($"epoch {groups.Map.Epoch} has two maps: {maps[groups.Map.Epoch]} and {map}");
        }
        var all = served.Values.Aggregate(RangeSet.None, static (union, ranges) => union.With(ranges));
        if (all.Count != served.Values.Sum(static ranges => ranges.Count))
            Assert.Fail($"two groups serve one slot: {string.Join("; ", served)}");
    }

    private static string Describe(SlotMap map) =>
        $"{map.Move?.Attempt} {map.Move?.Phase} {map.Plan.Number} {map["g1"].Owned} / {map["g2"].Owned}";

    private sealed record Written(string Key, string? Value, IncarnationId Origin, long Number);
}

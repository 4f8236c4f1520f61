using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Forgetting;

namespace KvStore.Core.Tests.Replication.Lifecycle;

/// <summary>A node loads up to 40 MiB, and takes any writes while it serves. A hundred keys take one MiB.</summary>
public sealed class LoadLimitTests
{
    private const int MiB = 1 << 20;
    private const int LimitBytes = 40 * MiB;
    private const int ValueBytes = 10_400;

    [Fact]
    public void A_new_node_stops_at_its_limit_transfers_no_more_and_goes_on_when_the_data_fits()
    {
        using var stage = Stage(replicas: 2);
        Fill(stage, stage.Nodes[0], "a", 6_000);
        var small = stage.Cluster.Start();
        stage.Cluster.Run(3_000);

        ShouldNeed(small, mebibytes: 60);
        var transferred = small.Status.Counters.TransferredEntries;
        Fill(stage, stage.Nodes[0], "b", 100);
        stage.Cluster.Run(120_000);
        small.Status.Counters.TransferredEntries.ShouldBe(transferred);
        ShouldNeed(small, mebibytes: 61);

        Delete(stage, "a", 3_000);
        ShouldAllServe(stage, keys: 3_100);
    }

    [Theory]
    [InlineData(100 * MiB)]
    [InlineData(MiB)]
    public void A_restarted_node_stops_in_a_backfill_or_a_session_and_keeps_its_own_write(int backlogBytes)
    {
        using var stage = Stage(with: s => s with { BacklogBytes = backlogBytes });
        stage.Cut(2);
        stage.Write(2, "own", "v");
        var small = RestartAfter(stage, () => Fill(stage, stage.Nodes[0], "a", 6_000));

        ShouldNeed(small, mebibytes: 60);
        var counters = small.Status.Counters;
        var requests = (counters.BackfillsRequested, counters.SyncSessionsStarted);
        stage.Cluster.Run(10_000);
        (counters.BackfillsRequested, counters.SyncSessionsStarted).ShouldBe(requests);

        Delete(stage, "a", 3_000);
        ShouldAllServe(stage, keys: 3_001);
    }

    [Fact]
    public void A_full_node_takes_the_deletions_first_and_claims_nothing_that_it_has_left_out()
    {
        using var stage = Stage(with: static s => s with { BacklogBytes = MiB, AntiEntropyIntervalMs = 0 });
        // The tag {a} is in one of the last partitions, so the session meets most new keys before the deletions.
        Fill(stage, stage.Nodes[0], "{a}", 3_500);
        var small = RestartAfter(stage, () =>
        {
            Delete(stage, "{a}", 3_500);
            Fill(stage, stage.Nodes[0], "b", 3_500);
        }, runMs: 0);

        PeakUntil(stage, small, () => small.Ready).ShouldBeLessThan(LimitBytes);
        small.Data.Count.ShouldBe(3_500);
    }

    [Fact]
    public void The_voters_forget_a_stopped_node_as_if_it_were_dead_and_it_stays_out()
    {
        using var stage = Stage();
        var small = RestartAfter(stage, () => Fill(stage, stage.Nodes[0], "a", 6_000));

        stage.Nodes[0].Status.Registry.Current.Count().ShouldBe(3);
        stage.Cluster.Run(AbsenceStage.BudgetMs + 5_000);

        stage.Nodes[0].Status.Registry.Current.Select(static e => e.Name).ShouldBe(["n1", "n2"], ignoreOrder: true);
        ShouldNeed(small, mebibytes: 60);
    }

    [Fact]
    public void Without_an_answer_the_need_follows_from_the_number_of_entries()
    {
        using var stage = Stage(replicas: 2);
        stage.Cluster.Loses = static (_, _, message) => message is DataSize;
        Fill(stage, stage.Nodes[0], "a", 6_000);
        var small = stage.Cluster.Start();
        stage.Cluster.Run(5_000);

        ShouldNeed(small, mebibytes: 60);
    }

    [Fact]
    public void Without_an_answer_a_stopped_load_finds_deletions_by_trying_again()
    {
        using var stage = Stage();
        stage.Cluster.Loses = static (_, _, message) => message is DataSize;
        var small = RestartAfter(stage, () => Fill(stage, stage.Nodes[0], "a", 6_000));
        small.Status.Shortage.ShouldNotBeNull();

        Delete(stage, "a", 3_000);
        stage.Cluster.Run(60_000);

        ShouldAllServe(stage, keys: 3_000);
    }

    [Fact]
    public void A_memory_limit_replaces_the_limit_of_a_load()
    {
        using var stage = Stage(replicas: 2, with: static s => s with { MemoryLimitBytes = 2 * LimitBytes });
        Fill(stage, stage.Nodes[0], "a", 6_000);

        stage.Cluster.Start();

        ShouldAllServe(stage, keys: 6_000);
    }

    [Fact]
    public void A_return_without_a_log_merges_its_writes_if_they_fit_twice()
    {
        using var stage = Stage(durable: false);
        stage.Outvote(2);
        Fill(stage, stage.Nodes[2], "own", 1_500);
        stage.Heal();

        ShouldAllServe(stage, keys: 1_500);
    }

    // No room for the copy, for the load beside it, for the merge, and for the outline.
    [Theory]
    [InlineData(3_000, ValueBytes, 0, false)]
    [InlineData(1_500, ValueBytes, 3_000, false)]
    [InlineData(1_500, ValueBytes, 1_500, false)]
    [InlineData(130_000, 100, 0, false)]
    [InlineData(130_000, 100, 0, true)]
    public void A_return_that_does_not_fit_sets_its_writes_aside_and_serves(
        int ownKeys, int valueBytes, int peerKeys, bool durable)
    {
        using var stage = Stage(durable: durable);
        stage.Outvote(2);
        Fill(stage, stage.Nodes[2], "own", ownKeys, valueBytes);
        Fill(stage, stage.Nodes[0], "a", peerKeys);
        var returning = stage.Nodes[2];
        stage.Cut();

        PeakUntil(stage, returning, () => stage.Cluster.SetAside(returning).Count > 0).ShouldBeLessThan(LimitBytes);

        ShouldAllServe(stage, peerKeys);
        stage.Cluster.SetAside(returning).ShouldHaveSingleItem().Count.ShouldBe(ownKeys);
    }

    [Fact]
    public void A_merge_stops_when_the_memory_is_full()
    {
        // Without a disk, the pages of a log stay in memory, so the merge doubles them.
        using var stage = Stage();
        stage.Outvote(2);
        Fill(stage, stage.Nodes[2], "own", 1_500);
        Fill(stage, stage.Nodes[0], "a", 1_500);
        stage.Heal();

        ShouldNeed(stage.Nodes[2], mebibytes: 40);
        Delete(stage, "a", 1_500);
        ShouldAllServe(stage, keys: 1_500);
    }

    private static AbsenceStage Stage(
        int replicas = 3, bool durable = true, Func<ReplicaSettings, ReplicaSettings>? with = null) =>
        new(replicas, durable, with: settings =>
            (with?.Invoke(settings) ?? settings) with { LoadLimitBytes = LimitBytes });

    private static void Fill(AbsenceStage stage, Replica replica, string prefix, int keys, int valueBytes = ValueBytes)
    {
        foreach (var batch in Enumerable.Range(0, keys).Chunk(MiB / 4 / valueBytes))
        {
            stage.Cluster.Turn(replica, r =>
                Array.ForEach(batch, key => ReplicaCluster.Set(r, $"{prefix}{key}", $"{key}".PadRight(valueBytes))));
            stage.Cluster.DeliverAll();
        }
        stage.Cluster.Run(1_000);
    }

    private static void Delete(AbsenceStage stage, string prefix, int keys) => stage.Cluster.Turn(stage.Nodes[0], r =>
    {
        for (var key = 0; key < keys; key++)
            r.Writes.Delete(Encoding.UTF8.GetBytes($"{prefix}{key}"));
    });

    private static Replica RestartAfter(AbsenceStage stage, Action absence, int runMs = 5_000)
    {
        var stopped = stage.Nodes[2].Incarnation;
        stage.Cluster.Kill(stage.Nodes[2]);
        stage.Cluster.Loses = static (_, _, _) => false;
        absence();
        var restarted = stage.Cluster.Restart(stopped);
        stage.Cluster.Run(runMs);
        return restarted;
    }

    // Of the keyspace and the held writes, however the replica counts them.
    private static long PeakUntil(AbsenceStage stage, Replica replica, Func<bool> isReached)
    {
        var (peakBytes, held) = (0L, replica.Returns.Held);
        stage.StepUntil(() =>
        {
            var heldBytes = held.All.Sum(static each => each.Pages.MemoryBytes);
            peakBytes = Math.Max(peakBytes, replica.Data.MemoryBytes + heldBytes);
            return isReached();
        });
        return peakBytes;
    }

    private static void ShouldNeed(Replica replica, int mebibytes)
    {
        replica.Ready.ShouldBeFalse();
        replica.Data.MemoryBytes.ShouldBeLessThan(LimitBytes);
        (replica.Status.Shortage.ShouldNotBeNull().NeededBytes / MiB).ShouldBeInRange(mebibytes - 1, mebibytes + 1);
    }

    private static void ShouldAllServe(AbsenceStage stage, int keys)
    {
        stage.Cluster.Run(20_000);
        stage.Cluster.Replicas.Select(static r => (r.Ready, r.Data.Count, r.Status.Shortage))
            .ShouldAllBe(state => state.Ready && state.Count == keys && state.Shortage == null);
        stage.Cluster.CheckIdentical();
    }
}

using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Forgetting;
using static KvStore.Core.Tests.Replication.Forgetting.AbsenceStage;

namespace KvStore.Core.Tests.Replication.Returning;

/// <summary>A replica returns after the voters have forgotten it.</summary>
public sealed class ReturningReplicaTests
{
    private const int Keys = 24;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Category", "Gate")]
    public void Its_writes_are_merged_and_deleted_keys_stay_deleted(bool durable)
    {
        for (var seed = 0; seed < 8; seed++)
            Should.NotThrow(() => Diverge(new Random(seed), durable), $"seed {seed}");
    }

    [Fact]
    [Trait("Category", "Gate")]
    public void One_that_was_only_dead_sets_nothing_aside()
    {
        using var stage = new AbsenceStage();
        stage.Write(2, "k", "v");
        stage.Cluster.Run(1_000);
        stage.Cluster.Kill(stage.Nodes[2]);
        stage.Write(0, "k", null);
        stage.Cluster.Run(BudgetMs + 10_000);

        var back = stage.Cluster.Join(stage.Cluster.StartAgain(stage.Nodes[2].Incarnation));
        stage.Heal();

        (back.Ready, back.Status.Counters.Rebuilds, back.Data.Count).ShouldBe((true, 1, 0));
        stage.Cluster.SetAside(back).ShouldBeEmpty();
    }

    [Fact]
    [Trait("Category", "Gate")]
    public void Writes_that_two_forgotten_replicas_share_are_merged_once()
    {
        using var stage = new AbsenceStage(replicas: 5);
        stage.Outvote(3, 4);
        stage.Write(4, "job", "v");
        stage.Cluster.Run(1_000);
        stage.Cut(4);
        stage.Write(4, "later", "v");
        stage.Cluster.Run(10_000);
        ReplicaCluster.Get(stage.Nodes[0], "job").ShouldBe("v");
        stage.Write(0, "job", null);
        stage.Cluster.Run(10_000);
        stage.Nodes[0].Data.EntryCount.ShouldBe(0);

        stage.Heal();

        stage.Cluster.Replicas.ShouldAllBe(static r => r.Data.Count == 1 && ReplicaCluster.Get(r, "later") == "v");
        stage.Nodes[0].Status.Replicas.Count.ShouldBe(5);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Category", "Gate")]
    public void The_later_writes_of_a_side_win_although_its_earlier_ones_are_merged_too(bool areApart)
    {
        using var stage = new AbsenceStage(replicas: 5);
        stage.Write(0, "a", "renamed");
        stage.Write(0, "collected", "v");
        stage.Outvote(3, 4);
        stage.Write(3, "b", "old");
        stage.Cluster.Turn(stage.Nodes[3], static r => r.Writes.Set(Field("h", "f"), "old"u8));
        stage.Cluster.Run(1_000);
        stage.Cluster.Kill(stage.Nodes[3]);
        stage.Write(4, "b", "renamed");
        stage.Write(4, "a", null);
        stage.Write(4, "h", null);
        stage.Write(0, "collected", null);
        stage.Cluster.Run(5_000);
        stage.Cut(areApart ? [4] : []);
        stage.Cluster.Join(stage.Cluster.StartAgain(stage.Nodes[3].Incarnation));
        stage.Cluster.Run(10_000);

        stage.Heal();

        stage.Cluster.Replicas.ShouldAllBe(static r => r.Data.Count == 1 && ReplicaCluster.Get(r, "b") == "renamed");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Category", "Gate")]
    public void Fields_that_it_has_replaced_or_let_expire_stay_gone_beside_later_ones(bool isReplaced)
    {
        using var stage = new AbsenceStage();
        var (cluster, alone) = (stage.Cluster, stage.Nodes[2]);
        cluster.Turn(alone, static r => r.Writes.Set(Field("h", "old"), "v"u8));
        stage.Outvote(2);
        var deadlineMs = cluster.NowMs + 500_000;
        if (isReplaced)
            cluster.Turn(alone, r => ReplicaCluster.Set(r, "h", "v", deadlineMs));
        else
            cluster.Turn(alone, static r => r.Writes.SetExpiry("h"u8, r.NowMs + 500));
        cluster.Run(1_000);
        cluster.Turn(isReplaced ? stage.Nodes[0] : alone, static r => r.Writes.Set(Field("h", "new"), "v"u8));
        if (!isReplaced)
            cluster.Turn(alone, r => r.Writes.SetExpiry("h"u8, deadlineMs));
        cluster.Run(1_000);

        stage.Heal();

        (alone.Data.CountMembers("h"u8).Live, alone.Data.Live.ExpiryOfCollection("h"u8))
            .ShouldBe((1, isReplaced ? 0 : deadlineMs));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [Trait("Category", "Gate")]
    public void Its_libraries_and_indexes_are_merged_too(bool mergesWrites, bool hasWritten)
    {
        using var stage = new AbsenceStage(with: s => s with { MergesOnReturn = mergesWrites });
        stage.Outvote(2);
        if (hasWritten)
            stage.Write(2, "k", "v");
        stage.Cluster.Turn(stage.Nodes[2], static r => r.Definitions.PutLibraries(("own", "code")));
        stage.Cluster.Turn(stage.Nodes[0], static r => r.Definitions.PutLibraries(("theirs", "code")));
        stage.Cluster.Turn(stage.Nodes[2], static r => r.Definitions.PutIndexes(("own", "text")));
        stage.Cluster.Run(1_000);
        var forgotten = stage.Nodes[2].Incarnation;

        stage.Cluster.Loses = (from, _, message) => from == forgotten && message is UsersUpdate;
        stage.Cluster.Run(15_000);

        stage.Cluster.Replicas.ShouldAllBe(static r => r.Definitions.Current.Libraries.Count() == 2);
        stage.Cluster.Replicas.ShouldAllBe(static r => r.Definitions.Current.HasIndexes);
    }

    [Theory]
    [InlineData(MergeObstacle.Setting)]
    [InlineData(MergeObstacle.Flush)]
    [Trait("Category", "Gate")]
    public void If_it_may_not_merge_it_applies_nothing_and_sets_all_aside(MergeObstacle obstacle)
    {
        using var stage = new AbsenceStage(with: settings => settings with
        {
            MergesOnReturn = obstacle != MergeObstacle.Setting,
        });
        stage.Write(0, "from", "v");
        stage.Outvote(2);
        if (obstacle == MergeObstacle.Flush)
            stage.Cluster.Turn(stage.Nodes[2], static r => r.Writes.FlushAll());
        stage.Write(2, "from", "w");
        stage.Write(2, "from", null);
        stage.Write(2, "to", "w");
        stage.Cluster.Run(1_000);

        stage.Heal();

        stage.Cluster.Replicas.ShouldAllBe(static r => r.Data.Count == 1 && ReplicaCluster.Get(r, "from") == "v");
        stage.Cluster.SetAside(stage.Nodes[2]).ShouldHaveSingleItem().Keys.ShouldBe(["to", "-from"]);
        stage.Nodes[2].Returns.Held.Last!.Obstacle.ShouldBe(obstacle);
        stage.Cluster.Written(stage.Nodes[2]).OfType<ReturnItem>().ShouldNotBeEmpty();
    }

    [Fact]
    [Trait("Category", "Gate")]
    public void A_power_cut_before_the_refusal_is_logged_does_not_lead_to_a_merge()
    {
        using var stage = new AbsenceStage();
        var (cluster, node) = (stage.Cluster, stage.Nodes[2]);
        stage.Write(0, "k", "majority");
        stage.Outvote(2);
        cluster.Turn(node, static r => r.Writes.FlushAll());
        stage.Write(2, "k", "minority");
        stage.Cut();
        for (var step = 0; step < 100 && node.Ready; step++)
            cluster.Run(100);
        node.Ready.ShouldBeFalse();

        var log = cluster.Written(node)
            .TakeWhile(static i => i is not ReturnItem { Phase: ReturnPhase.Saving }).ToList();
        cluster.Kill(node);
        cluster.RestoreCopy(node.Incarnation, log);
        cluster.Join(cluster.StartAgain(node.Incarnation));
        stage.Heal();

        cluster.Replicas.ShouldAllBe(static r => r.Ready && ReplicaCluster.Get(r, "k") == "majority");
    }

    [Fact]
    [Trait("Category", "Gate")]
    public void One_without_a_log_serves_although_it_cannot_write_the_file()
    {
        using var stage = new AbsenceStage(durable: false, with: static s => s with { MergesOnReturn = false });
        stage.Outvote(2);
        stage.Write(2, "k", "v");
        stage.Cluster.SetsAside = static _ => false;

        stage.Heal();

        stage.Nodes[2].Ready.ShouldBeTrue();
        stage.Nodes[2].Returns.UnsavedReturn.ShouldNotBeNull();
    }

    [Fact]
    [Trait("Category", "Gate")]
    public void Writes_that_only_a_silent_peer_shares_are_merged()
    {
        using var stage = new AbsenceStage(replicas: 5);
        stage.Cut(3);
        stage.Cluster.Run(BudgetMs - 10_000);
        stage.Cut(3, 4);
        stage.Write(3, "own", "v");
        stage.Write(4, "theirs", "v");
        stage.Cluster.Run(3_000);
        stage.Cluster.Crash(stage.Nodes[4]);
        stage.Cluster.Run(15_000);

        stage.Heal();

        (ReplicaCluster.Get(stage.Nodes[0], "own"), ReplicaCluster.Get(stage.Nodes[0], "theirs")).ShouldBe(("v", "v"));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public void A_flush_is_reported_and_not_repeated()
    {
        using var stage = new AbsenceStage();
        stage.Write(0, "k", "v");
        stage.Cut(2);
        stage.Cluster.Turn(stage.Nodes[2], static r => r.Writes.FlushAll());
        var flush = stage.Nodes[2].Data.Flushes.Bounds.ShouldHaveSingleItem();
        stage.Cluster.Run(BudgetMs + 10_000);

        stage.Heal();

        (stage.Nodes[2].Returns.UnreplicatedFlush, stage.Nodes[2].Data.Count).ShouldBe((flush, 1));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public void A_flush_of_one_database_is_reported_and_the_writes_to_the_others_merge()
    {
        using var stage = new AbsenceStage();
        stage.Write(0, "k", "v");
        stage.Cut(2);
        stage.Write(2, "apart", "v");
        stage.Cluster.Turn(stage.Nodes[2], static r => r.Writes.TryFlush(database: 1).ShouldBeTrue());
        stage.Write(0, "k", null);
        stage.Cluster.Run(BudgetMs + 10_000);

        stage.Heal();

        stage.Nodes[2].Returns.UnreplicatedFlush.Database.ShouldBe(1);
        ReplicaCluster.Get(stage.Nodes[0], "apart").ShouldBe("v");
    }

    [Theory]
    [InlineData(0, null)]
    [InlineData(1, "v")]
    [Trait("Category", "Gate")]
    public void The_majoritys_flush_of_a_database_removes_only_the_returning_writes_to_it(int database, string? left)
    {
        using var stage = new AbsenceStage();
        stage.Write(0, "k", "v");
        stage.Cut(2);
        stage.Write(2, "apart", "v");
        stage.Cluster.Run(100);
        stage.Cluster.Turn(stage.Nodes[0], r => r.Writes.TryFlush(database).ShouldBeTrue());
        stage.Write(0, "deleted", "v");
        stage.Write(0, "deleted", null);
        stage.Cluster.Run(BudgetMs + 10_000);

        stage.Heal();

        (stage.Nodes[2].Status.Counters.Rebuilds, ReplicaCluster.Get(stage.Nodes[0], "apart")).ShouldBe((1, left));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Many_deletions_are_found_and_merged_in_slices()
    {
        const int writes = 350_000;
        using var stage = new AbsenceStage(durable: false, with: static s => s with { LongestAtomicBytes = 2 << 20 });
        stage.Cluster.Turn(stage.Nodes[2], static r =>
        {
            for (var key = 0; key < writes; key++)
                ReplicaCluster.Set(r, $"k{key}", "v");
        });
        stage.Cluster.Run(1_000);
        stage.Cut(2);
        stage.Cluster.Run(BudgetMs + 10_000);
        stage.Cluster.Turn(stage.Nodes[2], static r => r.Writes.BeginFlush(0).Complete());
        stage.Cluster.DeliverAll();

        stage.Cut();
        for (var tick = 0; tick < 150; tick++)
        {
            var before = stage.Nodes[0].Data.Count;
            stage.Cluster.Run(100);
            (before - stage.Nodes[0].Data.Count).ShouldBeLessThan(20_000);
        }

        stage.Nodes[0].Data.Count.ShouldBe(0);
    }

    private static void Diverge(Random random, bool durable)
    {
        using var stage = new AbsenceStage(durable: durable);
        for (var key = 0; key < Keys; key++)
            stage.Write(random.Next(3), $"k{key}", "old");
        stage.Cluster.Run(1_000);
        stage.Cut(2);
        var expected = new List<string?>();
        for (var key = 0; key < Keys; key++)
        {
            // Each side leaves the key alone, deletes it or writes it, in either order.
            var (theirs, own, isOwnLater) = (Draw(random, "majority"), Draw(random, "minority"), random.Next(2) == 0);
            (int Node, string? Value)[] writes = isOwnLater ? [(0, theirs), (2, own)] : [(2, own), (0, theirs)];
            foreach (var (node, value) in writes.Where(static write => write.Value != "old"))
                stage.Write(node, $"k{key}", value);
            // The majority's tombstones are gone, so its deletions lose to a write that it never saw.
            expected.Add(own != "old" && (isOwnLater || theirs != "majority") ? own : theirs);
        }
        stage.Cluster.Run(BudgetMs + 10_000);
        stage.Nodes[0].Data.Tombstones.ShouldBe(0);

        stage.Heal();

        stage.Cluster.CheckIdentical();
        Enumerable.Range(0, Keys).Select(key => ReplicaCluster.Get(stage.Nodes[1], $"k{key}")).ShouldBe(expected);
        stage.Cluster.SetAside(stage.Nodes[2]).ShouldBeEmpty();
    }

    private static string? Draw(Random random, string value) => ((string?[])["old", null, value])[random.Next(3)];
}

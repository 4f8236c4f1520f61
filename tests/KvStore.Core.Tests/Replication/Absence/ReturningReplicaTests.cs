using KvStore.Core.Storage;
using KvStore.Core.TestKit;
using static KvStore.Core.Tests.Replication.Absence.AbsenceStage;

namespace KvStore.Core.Tests.Replication.Absence;

/// <summary>A replica returns after the voters have forgotten it.</summary>
public sealed class ReturningReplicaTests
{
    private const int Keys = 24;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Its_writes_are_merged_or_set_aside_and_deleted_keys_stay_deleted(bool durable)
    {
        for (var seed = 0; seed < 8; seed++)
            Should.NotThrow(() => Diverge(new Random(seed), durable), $"seed {seed}");
    }

    [Fact]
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
    public void A_removed_member_stays_removed_and_a_renewed_value_is_set_aside()
    {
        using var stage = new AbsenceStage();
        var (cluster, member) = (stage.Cluster, new StorageKey(0, "h"u8, KeyType.Hash, "f"u8).ToArray());
        cluster.Turn(stage.Nodes[0], r => r.Data.Set(member, "v"u8, 0));
        cluster.Turn(stage.Nodes[0], r => ReplicaCluster.Set(r, "session", "v", cluster.NowMs + 5_000));
        cluster.Run(1_000);
        stage.Cut(2);
        cluster.Turn(stage.Nodes[2], r => r.Data.Delete(member));
        cluster.Turn(stage.Nodes[2], static r => r.Data.SetExpiry("session"u8, 0));
        cluster.Run(BudgetMs + 10_000);

        stage.Heal();

        cluster.Replicas.ShouldAllBe(static r => r.Data.EntryCount == 0);
        cluster.SetAside(stage.Nodes[2]).ShouldHaveSingleItem().Keys.ShouldBe(["session", "-\u00ff\u0010\u0001hf"]);
    }

    [Fact]
    public void A_deletion_is_set_aside_although_the_node_restarts_first()
    {
        using var stage = new AbsenceStage();
        stage.Write(0, "k", "v");
        stage.Cluster.Run(1_000);
        stage.Cut(2);
        stage.Write(2, "k", null);
        stage.Cluster.Run(BudgetMs + 10_000);
        stage.Cluster.SetsAside = static _ => false;
        stage.Heal();

        stage.Cluster.Kill(stage.Nodes[2]);
        stage.Cluster.SetsAside = static _ => true;
        var back = stage.Cluster.Join(stage.Cluster.StartAgain(stage.Nodes[2].Incarnation));
        stage.Heal();

        stage.Cluster.SetAside(back).ShouldHaveSingleItem().Keys.ShouldBe(["-k"]);
    }

    [Fact]
    public void Writes_that_only_a_silent_peer_shares_are_set_aside()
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

        stage.Cluster.SetAside(stage.Nodes[3]).ShouldHaveSingleItem().Keys
            .ShouldBe(["own", "theirs"], ignoreOrder: true);
    }

    [Fact]
    public void A_flush_is_reported_and_not_repeated()
    {
        using var stage = new AbsenceStage();
        stage.Write(0, "k", "v");
        stage.Cut(2);
        stage.Cluster.Turn(stage.Nodes[2], static r => r.Data.FlushAll());
        var flush = stage.Nodes[2].Data.FlushVersion;
        stage.Cluster.Run(BudgetMs + 10_000);

        stage.Heal();

        (stage.Nodes[2].Persistence.UnreplicatedFlush, stage.Nodes[2].Data.Count).ShouldBe((flush, 1));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Many_deletions_are_found_and_merged_in_slices()
    {
        const int writes = 350_000;
        using var stage = new AbsenceStage(durable: false);
        stage.Cluster.Turn(stage.Nodes[2], static r =>
        {
            for (var key = 0; key < writes; key++)
                ReplicaCluster.Set(r, $"k{key}", "v");
        });
        stage.Cluster.Run(1_000);
        stage.Cut(2);
        stage.Cluster.Run(BudgetMs + 10_000);
        stage.Cluster.Turn(stage.Nodes[2], static r => r.Data.FlushDatabase(0));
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
        var (expected, aside) = (new List<string?>(), new List<string>());
        for (var key = 0; key < Keys; key++)
        {
            // Each side leaves the key alone, deletes it or writes it, in either order.
            var (theirs, own, isOwnLater) = (Draw(random, "majority"), Draw(random, "minority"), random.Next(2) == 0);
            (int Node, string? Value)[] writes = isOwnLater ? [(0, theirs), (2, own)] : [(2, own), (0, theirs)];
            foreach (var (node, value) in writes.Where(static write => write.Value != "old"))
                stage.Write(node, $"k{key}", value);
            expected.Add(own is null && (isOwnLater || theirs != "majority") ? own : theirs);
            if (own != "old")
                aside.Add(own is null ? $"-k{key}" : $"k{key}");
        }
        stage.Cluster.Run(BudgetMs + 10_000);
        stage.Nodes[0].Data.Tombstones.ShouldBe(0);

        stage.Heal();

        stage.Cluster.CheckIdentical();
        Enumerable.Range(0, Keys).Select(key => ReplicaCluster.Get(stage.Nodes[1], $"k{key}")).ShouldBe(expected);
        stage.Cluster.SetAside(stage.Nodes[2]).SelectMany(static file => file.Keys).ShouldBe(aside, ignoreOrder: true);
    }

    private static string? Draw(Random random, string value) => ((string?[])["old", null, value])[random.Next(3)];
}

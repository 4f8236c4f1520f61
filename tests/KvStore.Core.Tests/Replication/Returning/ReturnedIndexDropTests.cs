using KvStore.Core.Tests.Replication.Forgetting;

namespace KvStore.Core.Tests.Replication.Returning;

/// <summary>The indexes that a cut-off replica drops share the fate of its flush.</summary>
[Trait("Category", "Gate")]
public sealed class ReturnedIndexDropTests
{
    [Theory]
    [InlineData(true, true, 1, true)]
    [InlineData(true, false, 0, false)]
    [InlineData(false, true, 1, false)]
    public void A_drop_is_merged_unless_its_flush_is_not(bool flushes, bool isForgotten, int keys, bool hasIndexes)
    {
        using var stage = new AbsenceStage();
        stage.Cluster.Turn(stage.Nodes[0], static r => r.Definitions.PutIndexes(("index", "text")).ShouldBeNull());
        stage.Write(0, "k", "v");
        stage.Cluster.Run(1_000);
        stage.Cut(2);
        if (flushes)
            stage.Cluster.Turn(stage.Nodes[2], static r => r.Writes.FlushAll());
        stage.Cluster.Turn(stage.Nodes[2], static r => r.Definitions.PutIndexes(("index", "")).ShouldBeNull());
        stage.Cluster.Run(isForgotten ? AbsenceStage.BudgetMs + 10_000 : 1_000);

        stage.Heal();
        stage.Cluster.Run(2_000);

        stage.Nodes.ShouldAllBe(node => node.Data.Count == keys && node.Definitions.Current.HasIndexes == hasIndexes);
    }
}

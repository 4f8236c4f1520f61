using KvStore.Core.Replication;
using KvStore.Core.Tests.Replication.Forgetting;

namespace KvStore.Core.Tests.Replication.Returning;

/// <summary>The states that the majority shows during a merge, and so those that a crash can leave.</summary>
public sealed class AtomicMergeTests
{
    private const int Members = 40;
    private static readonly byte[] Value = new byte[40_000];

    [Theory]
    [InlineData(4_000_000, "40 1 0, 0 40 40")]
    [InlineData(3_201_000, "40 1 0, 40 1 40, 0 40 40")]
    [InlineData(2_000_000, "40 1 0, 40 1 40, 40 40 40, 0 40 40")]
    public void A_merge_is_one_write_or_else_goes_key_by_key(int atomicBytes, string expected)
    {
        using var stage = new AbsenceStage(durable: false, with: s => s with { LongestAtomicBytes = atomicBytes });
        stage.Cluster.Turn(stage.Nodes[0], static r => Fill(r, [1], "from"));
        stage.Cluster.Turn(stage.Nodes[0], static r => r.Writes.Set(AbsenceStage.Field("to", "old"), [1]));
        stage.Outvote(2);
        stage.Write(2, "from", null);
        stage.Write(2, "to", null);
        stage.Cluster.Turn(stage.Nodes[2], static r => Fill(r, Value, "to", "copy"));
        stage.Cluster.Run(1_000);
        var states = new List<string>();

        stage.Cut();
        stage.StepUntil(() =>
        {
            states.Add($"{Count("from"u8)} {Count("to"u8)} {Count("copy"u8)}");
            return Count("from"u8) == 0;
        });

        string.Join(", ", states.Distinct(StringComparer.Ordinal)).ShouldBe(expected);

        long Count(ReadOnlySpan<byte> key) => stage.Nodes[0].Data.CountMembers(key).Live;
    }

    private static void Fill(Replica replica, byte[] value, params string[] keys)
    {
        for (var member = 0; member < Members; member++)
            Array.ForEach(keys, key => replica.Writes.Set(AbsenceStage.Field(key, $"m{member}"), value));
    }
}

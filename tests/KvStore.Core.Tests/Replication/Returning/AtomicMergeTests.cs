using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Tests.Replication.Forgetting;

namespace KvStore.Core.Tests.Replication.Returning;

/// <summary>The states that the majority shows during a merge, and so those that a crash can leave.</summary>
public sealed class AtomicMergeTests
{
    private const int Members = 40;
    private const string KeyByKey = "40 1 0, 40 1 40, 40 40 40, 0 40 40";

    [Theory]
    [InlineData(4_000_000, "40 1 0, 0 40 40")]
    [InlineData(3_201_000, "40 1 0, 40 1 40, 0 40 40")]
    [InlineData(2_000_000, KeyByKey)]
    [InlineData(4_000_000, "40 1 0, 0 40 40", 32_000_000)]
    [InlineData(4_000_000, KeyByKey, 12_000_000)]
    public void A_merge_is_one_write_or_else_goes_key_by_key(int atomicBytes, string expected, int capacityBytes = 0)
    {
        using var stage = new AbsenceStage(
            durable: false, with: s => s with { LongestAtomicBytes = atomicBytes, CapacityBytes = capacityBytes });
        Diverge(stage);

        StatesOfMerge(stage).ShouldBe(expected);
    }

    [Fact]
    public void A_key_beyond_the_bound_of_one_write_goes_in_pieces()
    {
        using var stage = new AbsenceStage(durable: false, with: static s => s with { CapacityBytes = 32_000_000 });
        Diverge(stage, valueBytes: 110_000);

        StatesOfMerge(stage).ShouldBe(
            "40 1 0, 40 1 10, 40 1 20, 40 1 30, 40 1 40, 40 11 40, 40 21 40, 40 31 40, 40 41 40, 0 40 40");
    }

    [Fact]
    public void A_kill_between_the_pieces_of_a_key_loses_none()
    {
        using var stage = new AbsenceStage(with: static s => s with { CapacityBytes = 32_000_000 });
        Diverge(stage, valueBytes: 110_000);
        stage.StepUntil(() => stage.Nodes[0].Data.CountMembers("copy"u8).Live > 0);

        stage.Cluster.Kill(stage.Nodes[2]);
        stage.Cluster.Join(stage.Cluster.StartAgain(stage.Nodes[2].Incarnation));

        StatesOfMerge(stage).ShouldEndWith("0 40 40");
    }

    [Fact]
    public void After_a_kill_in_the_atomic_merge_it_goes_key_by_key()
    {
        using var stage = new AbsenceStage();
        Diverge(stage);
        stage.StepUntil(() => stage.Nodes[2].Returns.Held.Last?.Phase >= ReturnPhase.Merging);

        stage.Cluster.Kill(stage.Nodes[2]);
        stage.Cluster.Join(stage.Cluster.StartAgain(stage.Nodes[2].Incarnation));

        StatesOfMerge(stage).ShouldEndWith("40 1 40, 40 40 40, 0 40 40");
    }

    [Theory]
    [InlineData(16_000_000)]
    [InlineData(1_000_000)]
    public void A_merge_that_was_logged_but_not_sent_arrives_whole_after_a_restart(int backlogBytes)
    {
        using var stage = new AbsenceStage(with: s => s with { BacklogBytes = backlogBytes });
        Diverge(stage);
        var returning = stage.Nodes[2];
        stage.Cluster.Loses = (from, _, message) =>
            from == returning.Incarnation && message is Mutations or DigestReply or BackfillEnd;
        stage.StepUntil(() => returning.Returns.Held.Last?.Phase >= ReturnPhase.Saving);
        stage.Cluster.Run(500);
        stage.Cluster.Kill(returning);

        var untilMs = stage.Cluster.NowMs + 2_000;
        stage.Cluster.Loses = (_, _, message) => message is BackfillRequest && stage.Cluster.NowMs < untilMs;
        stage.Cluster.Join(stage.Cluster.StartAgain(returning.Incarnation));

        StatesOfMerge(stage).ShouldBe("40 1 0, 0 40 40");
    }

    private static void Diverge(AbsenceStage stage, int valueBytes = 40_000)
    {
        stage.Cluster.Turn(stage.Nodes[0], static r => Fill(r, [1], "from"));
        stage.Cluster.Turn(stage.Nodes[0], static r => r.Writes.Set(AbsenceStage.Field("to", "old"), [1]));
        stage.Outvote(2);
        stage.Write(2, "from", null);
        stage.Write(2, "to", null);
        stage.Cluster.Turn(stage.Nodes[2], r => Fill(r, new byte[valueBytes], "to", "copy"));
        stage.Cluster.Run(1_000);
        stage.Cut();
    }

    private static string StatesOfMerge(AbsenceStage stage)
    {
        var states = new List<string>();
        stage.StepUntil(() =>
        {
            states.Add($"{Count("from"u8)} {Count("to"u8)} {Count("copy"u8)}");
            return Count("from"u8) == 0;
        });
        return string.Join(", ", states.Distinct(StringComparer.Ordinal));

        long Count(ReadOnlySpan<byte> key) => stage.Nodes[0].Data.CountMembers(key).Live;
    }

    private static void Fill(Replica replica, byte[] value, params string[] keys)
    {
        for (var member = 0; member < Members; member++)
            Array.ForEach(keys, key => replica.Writes.Set(AbsenceStage.Field(key, $"m{member}"), value));
    }
}

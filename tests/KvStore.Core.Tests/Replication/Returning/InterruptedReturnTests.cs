using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Forgetting;
using static KvStore.Core.Tests.Replication.Forgetting.AbsenceStage;

namespace KvStore.Core.Tests.Replication.Returning;

/// <summary>A return meets a crash, another partition, or the clients of the majority.</summary>
[Trait("Category", "Gate")]
public sealed class InterruptedReturnTests : IDisposable
{
    // Enough for several slices.
    private const int Keys = 60;
    private static readonly string Large = new('v', 50_000);

    private readonly AbsenceStage _stage = new(with: static s => s with { LongestAtomicBytes = 2_000_000 });

    public InterruptedReturnTests()
    {
        for (var key = 0; key < Keys; key++)
            _stage.Write(0, $"draft{key}", "v");
        _stage.Outvote(2);
        for (var key = 0; key < Keys; key++)
        {
            _stage.Write(2, $"draft{key}", null);
            _stage.Write(2, $"final{key}", Large);
        }
        Cluster.Run(1_000);
        _stage.Cut();
    }

    private ReplicaCluster Cluster => _stage.Cluster;

    private Replica Returning => _stage.Nodes[2];

    [Theory]
    [InlineData(ReturnPhase.Loading, false)]
    [InlineData(ReturnPhase.Loading, true)]
    [InlineData(ReturnPhase.Merging, false)]
    [InlineData(ReturnPhase.Merging, true)]
    public void A_crash_repeats_the_merge(ReturnPhase phase, bool takesSnapshot)
    {
        RunUntil(phase);
        for (var isDue = takesSnapshot; isDue; isDue = Cluster.IsSnapshotting(Returning))
            Cluster.StepSnapshot(Returning);

        Cluster.Kill(Returning);
        var back = Cluster.Join(Cluster.StartAgain(Returning.Incarnation));
        _stage.Heal();

        ShouldBeRenamed(back, Keys);
    }

    [Fact]
    public void A_repeated_merge_does_not_undo_a_deletion_of_what_it_has_merged()
    {
        RunUntil(ReturnPhase.Merging);
        Cluster.Crash(Returning);
        Cluster.DeliverAll();
        Cluster.Remove(Returning.Member);
        _stage.Write(0, Finals().First(), null);
        Cluster.Run(10_000);

        var back = Cluster.Join(Cluster.StartAgain(Returning.Incarnation));
        _stage.Heal();

        ShouldBeRenamed(back, Keys - 1);
    }

    [Theory]
    [InlineData(ReturnPhase.Loading)]
    [InlineData(ReturnPhase.Merging)]
    [InlineData(ReturnPhase.Done)]
    public void A_second_partition_only_delays_it(ReturnPhase phase)
    {
        RunUntil(phase);
        Cluster.UnderWay.Clear();
        _stage.Cut(2);
        foreach (var peer in _stage.Nodes.Take(2))
            Cluster.Turn(Returning, r => r.MemberRemoved(peer.Member));
        Cluster.Run(BudgetMs + 10_000);
        Returning.Administration.AwaitsReturn.ShouldBe(phase != ReturnPhase.Done);

        Cluster.Join(Returning);
        _stage.Heal();

        ShouldBeRenamed(Returning, Keys);
    }

    [Fact]
    public void A_write_that_is_in_flight_during_the_merge_wins()
    {
        RunUntil(ReturnPhase.Merging);
        Cluster.Loses = (_, to, message) => to == Returning.Incarnation && message is not ReplicaStatus;
        for (var key = 0; key < Keys; key++)
            _stage.Write(0, $"final{key}", "later");
        RunUntil(ReturnPhase.Done);

        _stage.Heal();

        Finals().Select(key => ReplicaCluster.Get(Returning, key)).ShouldBe(Enumerable.Repeat("later", Keys));
    }

    [Fact]
    public void The_majority_never_shows_a_renamed_key_under_neither_name()
    {
        _stage.StepUntil(() =>
        {
            Enumerable.Range(0, Keys).ShouldAllBe(key => Has($"draft{key}") || Has($"final{key}"));
            return Returning.Returns.Held.Last?.Phase == ReturnPhase.Done && Cluster.UnderWay.Count == 0;
        });

        ShouldBeRenamed(Returning, Keys);
    }

    [Fact]
    public void Values_arrive_in_the_order_in_which_they_were_written() => _stage.StepUntil(() =>
    {
        Finals().ShouldBe(Enumerable.Range(0, Finals().Count()).Select(static key => $"final{key}"));
        return Has($"final{Keys - 1}");
    });

    [Fact]
    public void The_members_of_a_run_arrive_in_the_order_of_their_list()
    {
        using var stage = new AbsenceStage();
        stage.Outvote(2);
        using var elements = stage.Nodes[2].Writes.NewBatch(KeyType.List, EntryKind.Value);
        for (var position = 0; position < 200; position++)
            elements.Add([(byte)position], new byte[100]);
        stage.Cluster.Turn(stage.Nodes[2], replica => replica.Writes.Write(new(0, "queue"u8), elements));
        stage.Cluster.Run(1_000);
        var merged = new List<int>();
        stage.Cluster.Published = message =>
        {
            foreach (var record in new SingleRecords(message.Records.Span, message.Origin))
                merged.AddRange(StorageKey.Parse(record.Key).Member is [var position] ? [position] : []);
        };

        stage.Heal();

        merged.ShouldBe(Enumerable.Range(0, 200));
    }

    [Fact]
    public void In_a_restarted_majority_it_merges_only_after_it_has_the_survivors_writes()
    {
        RunUntil(ReturnPhase.Merging);
        Cluster.Kill(Returning);
        Cluster.Kill(_stage.Nodes[1]);
        _stage.Write(0, $"final{Keys - 1}", "newer");
        Cluster.Loses = (from, _, message) =>
            from == _stage.Nodes[0].Incarnation && message is Mutations or BackfillEnd or TransferChunk;

        Cluster.Join(Cluster.StartAgain(_stage.Nodes[1].Incarnation));
        var back = Cluster.Join(Cluster.StartAgain(Returning.Incarnation));
        Cluster.Run(10_000);
        back.Ready.ShouldBeFalse();
        _stage.Heal();

        ReplicaCluster.Get(back, $"final{Keys - 1}").ShouldBe("newer");
    }

    [Fact]
    public void Its_mark_stays_below_what_it_has_yet_to_merge()
    {
        RunUntil(ReturnPhase.Merging);
        var claimed = Returning.Status.Vector()[Returning.Incarnation].Clock;

        RunUntil(ReturnPhase.Done);

        var last = Returning.Data.NewestVersion(System.Text.Encoding.ASCII.GetBytes($"final{Keys - 1}"));
        last.Clock.ShouldBeGreaterThan(claimed);
    }

    public void Dispose() => _stage.Dispose();

    private bool Has(string key) => _stage.Nodes[0].Data.Live.TryGet(System.Text.Encoding.ASCII.GetBytes(key), out _);

    private IEnumerable<string> Finals() => Enumerable.Range(0, Keys).Select(static key => $"final{key}").Where(Has);

    private void RunUntil(ReturnPhase phase) =>
        _stage.StepUntil(() => Returning.Returns.Held.Last?.Phase == phase);

    private void ShouldBeRenamed(Replica back, int keys)
    {
        Cluster.CheckIdentical();
        (back.Ready, back.Data.Count, Finals().Count()).ShouldBe((true, keys, keys));
        back.Returns.Held.All.ShouldBeEmpty();
        Cluster.SetAside(back).ShouldBeEmpty();
    }
}

using KvStore.Commands.Views;
using KvStore.Core.Log;
using KvStore.Node.Disk;
using KvStore.Simulator.Cluster;
using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>The history of a whole node, in virtual time.</summary>
public sealed class RetentionTests
{
    [Fact]
    public void Only_synced_bytes_are_listed_or_read_and_the_listing_says_until_when()
    {
        using var stage = new FaultyDiskStage(1, FsyncPolicy.Never);
        var node = stage.Leader;
        var history = node.Process!.Disk!.History!;
        stage.Ask(node, "SET warm up");
        Await(stage, history.ListAsync(syncsFirst: true));
        stage.Ask(node, "SET key value");
        var writtenMs = ReplicaOf(node).NowMs;

        var before = Await(stage, history.ListAsync(syncsFirst: false));
        var segment = before.Files.ShouldHaveSingleItem();
        before.CompleteUntilMs.ShouldBeLessThan(writtenMs);
        Await(stage, history.ReadAsync(segment.Name, segment.Length, 1000)).ShouldBeEmpty();

        Await(stage, history.ListAsync(syncsFirst: true));
        Await(stage, history.ReadAsync(segment.Name, segment.Length, 1000)).AsSpan().IndexOf("value"u8)
            .ShouldBePositive();
    }

    [Fact]
    public void An_idle_node_is_complete_until_now_without_writing()
    {
        using var stage = new FaultyDiskStage(1);
        var node = stage.Leader;
        stage.Ask(node, "SET key value");
        stage.Run(seconds: 30);
        var counts = (node.Disk!.Counters.Writes, node.Disk.Counters.Syncs);
        stage.Run(seconds: 10);
        var nowMs = ReplicaOf(node).NowMs;

        List(stage, node).CompleteUntilMs.ShouldBe(nowMs - 1);
        (node.Disk.Counters.Writes, node.Disk.Counters.Syncs).ShouldBe(counts);
    }

    [Fact]
    public void History_survives_a_power_cut_and_is_pruned_when_space_is_short()
    {
        using var stage = new FaultyDiskStage(1);
        var node = stage.Leader;
        stage.Ask(node, "SET key value", "SAVE");
        stage.Cluster.CutPower(node);
        stage.Cluster.Start(node);
        stage.Run(seconds: 10);
        stage.Ask(node, "FLUSHALL", "SAVE");
        stage.Run(seconds: 2);
        node.Disk!.History.Keys.ShouldBe([LogFormat.SegmentName(1), LogFormat.SnapshotName(1)]);

        node.Disk.Capacity = node.Disk.UsedBytes + (2 * node.Disk.HistoryBytes);
        stage.Run(seconds: 2);

        node.Disk.History.ShouldBeEmpty();
        node.Process!.Disk!.Info.HistoryEvictions.ShouldBePositive();
    }

    internal static HistoryListing List(FaultyDiskStage stage, Machine node) =>
        Await(stage, node.Process!.Disk!.History!.ListAsync(syncsFirst: true));

    private static T Await<T>(FaultyDiskStage stage, Task<T> task)
    {
        for (var i = 0; i < 500 && !task.IsCompleted; i++)
            stage.Run(seconds: 0.002);
        task.IsCompleted.ShouldBeTrue();
#pragma warning disable VSTHRD002, RS0030 // The task has completed.
        return task.Result;
#pragma warning restore VSTHRD002, RS0030
    }
}

using KvStore.Commands.Views;
using KvStore.Core.Log;
using KvStore.Node.Disk;
using KvStore.Serving.Views;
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
        Await(stage, history.List(syncsFirst: true));
        stage.Ask(node, "SET key value");
        var writtenMs = ReplicaOf(node).NowMs;

        var before = Await(stage, history.List(syncsFirst: false));
        var segment = before.Files.ShouldHaveSingleItem();
        before.CompleteUntilMs.ShouldBeLessThan(writtenMs);
        Await(stage, history.Read(segment.Name, segment.Length, 1000)).ShouldBeEmpty();

        Await(stage, history.List(syncsFirst: true));
        Await(stage, history.Read(segment.Name, segment.Length, 1000)).AsSpan().IndexOf("value"u8)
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
        node.Process.Disk.Info.HistorySpan.ShouldBe(new(Seconds: 3, RetentionSeconds: 3600, HistorySpan.Room));
    }

    [Fact]
    public void A_history_that_a_full_disk_has_deleted_is_reported()
    {
        using var stage = new FaultyDiskStage(1);
        var node = stage.Leader;
        stage.Ask(node, "SET key value", "KVHISTORY PURGE", "SAVE");
        stage.Run(seconds: 2);

        node.Disk!.History = node.Disk.History.Clear();
        stage.Run(seconds: 2);

        node.Process!.Disk!.Info.HistorySpan.ShortenedBy.ShouldBe(HistorySpan.Room);
    }

    [Fact]
    public void A_purge_waits_half_a_minute_for_an_archive_that_hangs()
    {
        using var stage = new FaultyDiskStage(1);
        var node = stage.Leader;
        node.Process!.ArchiveLink.NextSegment = 0;

        stage.Ask(node, "SET key value", "SAVE", "KVHISTORY PURGE").ShouldContain("OK");

        stage.LongestWait.ShouldBeInRange(30, 32);
        node.Disk!.History.ShouldBeEmpty();
    }

    [Fact]
    public void The_span_of_the_history_outlasts_restarts_and_is_no_concern_while_it_grows()
    {
        using var stage = new FaultyDiskStage(1);
        var node = stage.Leader;
        stage.Run(seconds: 100);
        foreach (var command in (string[])["SET key value", "SAVE", "SAVE"])
        {
            var before = node.Process!.Disk!.Info.HistorySpan.Seconds;
            stage.Ask(node, command);
            stage.Cluster.Kill(node);
            stage.Cluster.Start(node);
            stage.Run(seconds: 10);

            node.Process!.Disk!.Info.HistorySpan.Seconds.ShouldBeInRange(Math.Max(before + 10, 110), before + 11);
            node.Process.Disk.Info.HistorySpan.Concern.ShouldBeNull();
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_rebuild_leaves_no_file_of_the_discarded_state(bool isInterrupted)
    {
        using var stage = new FaultyDiskStage(3);
        var node = stage.Followers[0];
        stage.Ask(node, "MSET key 1 other 2", "SAVE", "SAVE");
        var before = List(stage, node).Files.Select(static file => file.Name);
        stage.Cluster.Kill(node);
        stage.Run(seconds: 40);
        stage.Ask(stage.Leader, $"KVDATA FORGET {node.Name}").ShouldContain("OK");
        stage.Ask(stage.Leader, "DEL key");
        stage.Run(seconds: 10);

        stage.Cluster.Start(node);
        if (isInterrupted)
        {
            for (var ms = 0; ms < 30_000 && node.Process is not { Disk.Log.Rebuilds: > 0, Replica.Ready: true }; ms++)
                stage.Run(seconds: 0.001);
            stage.Cluster.Kill(node);
            stage.Cluster.Start(node);
        }
        stage.Run(seconds: 30);

        List(stage, node).Files.Select(static file => file.Name).Intersect(before, StringComparer.Ordinal)
            .ShouldBeEmpty();
    }

    internal static HistoryListing List(FaultyDiskStage stage, Machine node) =>
        Await(stage, node.Process!.Disk!.History!.List(syncsFirst: true));

    private static T Await<T>(FaultyDiskStage stage, DiskResult<T> result)
    {
        for (var i = 0; i < 500 && !result.IsOver; i++)
            stage.Run(seconds: 0.002);
        (result.IsOver, result.Error).ShouldBe((true, null));
        return result.Value!;
    }
}

using KvStore.Backup;
using KvStore.Core.Log;
using KvStore.History;
using KvStore.Simulator.Disk;

namespace KvStore.Simulator.Tests.Runs;

/// <content>What a repair does to the node's history.</content>
public sealed partial class DamagedFolderTests
{
    [Fact]
    public void The_history_of_a_repaired_node_begins_after_the_repair()
    {
        using var stage = new FaultyDiskStage(3);
        var node = stage.Followers[0];
        stage.Ask(node, "SAVE", "SAVE", "SET key unreadable");
        stage.Run(seconds: 3);
        stage.Ask(node, "SET later 1");
        node.Disk!.History.ShouldNotBeEmpty();
        Damage(stage, node, "unreadable");

        Start(stage, 30, node);

        node.Disk.History.ShouldBeEmpty();
        var name = RetentionTests.List(stage, node).Files.Single(static f => LogFormat.TrySnapshot(f.Name, out _)).Name;
        var bytes = new byte[64 * 1024];
        node.Disk.Find(name)!.Read(0, bytes);
        bytes.AsSpan().IndexOf("unreadable"u8).ShouldBePositive();
    }

    [Fact]
    public async Task A_crash_before_the_purge_leaves_no_history_of_the_repair()
    {
        var (disk, crashedMs) = CrashAtEndOfRepair();

        var timeline = await Timeline.ReadAsync([new StoppedDisk(disk)]);

        timeline.Problems.ShouldBeEmpty();
        timeline.Spans.ShouldNotContain(span => span.To.ToUnixTimeMilliseconds() > crashedMs);
    }

    // Nothing can be awaited while the stage's synchronization context is installed.
    private static (SimulatedDisk Disk, long FirstCrashMs) CrashAtEndOfRepair()
    {
        using var stage = new FaultyDiskStage(3);
        var node = stage.Followers[0];
        stage.Ask(node, "SET key unreadable");
        stage.Run(seconds: 3);
        stage.Ask(node, "SET later 1");
        Damage(stage, node, "unreadable");
        var crashedMs = FaultyDiskStage.ReplicaOf(stage.Leader).NowMs;

        stage.Cluster.Start(node);
        for (var ms = 0; ms < 30_000 && node.Process is not { Replica.Persistence.Salvage.IsMerged: true }; ms++)
            stage.Run(seconds: 0.001);

        // The repair's first snapshot has replaced the log so far.
        stage.Ask(stage.Leader, "SET meanwhile 1");
        stage.Run(seconds: 0.02);
        FaultyDiskStage.ReplicaOf(node).Persistence.Salvage.IsRunning.ShouldBeTrue();
        stage.Cluster.Kill(node);
        return (node.Disk!, crashedMs);
    }

    private sealed class StoppedDisk(SimulatedDisk disk) : IHistorySource
    {
        public string Name => "disk";

        public Task<IReadOnlyList<HistoryFile>> ListAsync(CancellationToken cancellation) =>
            Task.FromResult<IReadOnlyList<HistoryFile>>(
                [.. disk.Files.Select(name => new HistoryFile(name, disk.Find(name)!.Length))]);

        public ValueTask<int> ReadAsync(
            string file, long offset, Memory<byte> buffer, CancellationToken cancellation) =>
            new(disk.Find(file)!.Read(offset, buffer.Span));
    }
}

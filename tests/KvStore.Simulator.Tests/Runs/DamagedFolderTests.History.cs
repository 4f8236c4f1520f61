using KvStore.Core.Log;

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
}

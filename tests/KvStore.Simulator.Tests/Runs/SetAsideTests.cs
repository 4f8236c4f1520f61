using System.Text;
using KvStore.Node.Log;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>The backup that a whole node writes before it discards its data, in virtual time.</summary>
public sealed class SetAsideTests
{
    [Fact]
    public void A_restart_keeps_the_backup_although_its_values_have_expired()
    {
        using var stage = new FaultyDiskStage(3);
        var node = stage.Followers[0];
        stage.Ask(node, "SET kept 1", "SET session precious EX 100", "SAVE");
        stage.Cluster.Kill(node);
        stage.Run(seconds: 40);
        stage.Ask(stage.Leader, $"KVDATA FORGET {node.Name}").ShouldContain("OK");
        stage.Run(seconds: 10);
        stage.Cluster.Start(node);
        for (var steps = 0; steps < 300_000 && !node.Disk!.Files.Any(SetAsideBackups.IsBackup); steps++)
            stage.Run(seconds: 0.0001);

        stage.Cluster.Kill(node);
        stage.Run(seconds: 60);
        stage.Cluster.Start(node);
        stage.Run(seconds: 20);

        stage.Ask(node, "EXISTS kept session").ShouldBe("1");
        var backup = node.Disk!.Find(node.Disk.Files.Single(SetAsideBackups.IsBackup))!;
        var bytes = new byte[backup.Length];
        backup.Read(0, bytes);
        Encoding.ASCII.GetString(bytes).ShouldContain("precious");
    }
}

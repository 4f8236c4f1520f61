using KvStore.Core;
using KvStore.Node.Disk;
using KvStore.Node.Log;
using KvStore.Node.Store;

namespace KvStore.Node.Tests.Disk;

public sealed class ColdMarkTests : NodeSpec
{
    private const int CapacityBytes = 2 << 20;

    [Fact]
    public async Task Only_a_folder_that_was_used_with_the_setting_is_refused_if_its_data_does_not_fit()
    {
        var parent = Directory.CreateTempSubdirectory("kv-cold-");
        try
        {
            var folder = Path.Combine(parent.FullName, "n1");
            var settings = $"kv {{ durability = on, data-folder = \"{parent}\", node.name = n1 }}\n";
            await using (var node = await StartNodeAsync(
                settings + "kv.limits.values-in-memory = 1m", disk: (new FileDisk(folder), new ReplicaId(7))))
            {
                await AwaitReplyAsync(node, "SET first v\n", "OK\n");
                for (var key = 0; key < 100; key++)
                    (await node.TalkAsync($"SET k{key} {new string('x', 50_000)}\n")).ShouldBe("OK\n");
            }

            Should.Throw<DataFolderException>(() => Recover(folder, limitBytes: 0))
                .Message.ShouldContain("the 2 MiB that this machine has room for: set kv.limits.values-in-memory");
            Should.Throw<DataFolderException>(() => Recover(folder, 4 << 20)).Message.ShouldContain("lower kv.limits");
            Recover(folder, 1 << 20).ShouldBeLessThan(CapacityBytes);
            File.Delete(Path.Combine(folder, ColdMark.Name));
            Recover(folder, limitBytes: 0).ShouldBeGreaterThan(2 * CapacityBytes);
        }
        finally
        {
            parent.Delete(recursive: true);
        }
    }

    // Returns the memory of the data.
    private static long Recover(string folder, long limitBytes)
    {
        using var disk = new FileDisk(folder);
        var settings = new NodeSettings
        {
            Replica = new() { Durable = true, CapacityBytes = CapacityBytes, ValuesInMemoryBytes = limitBytes },
        };
        using var replica = StoreParts.CreateReplica(settings, "g1", new(new(9), 1, new(7)), TimeProvider.System);
        using var reader = StartupRecovery.CreateReader(disk, new(), replica, TimeProvider.System);
        replica.Persistence.IsRecovering = true;
        for (var isDone = false; !isDone;)
            isDone = StartupRecovery.Replay(reader, replica);
        return replica.Data.MemoryBytes;
    }
}

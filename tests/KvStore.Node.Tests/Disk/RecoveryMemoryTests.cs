using KvStore.Core;
using KvStore.Node.Disk;
using KvStore.Node.Log;
using KvStore.Node.Store;

namespace KvStore.Node.Tests.Disk;

public sealed class RecoveryMemoryTests : NodeSpec
{
    private const int MiB = 1 << 20;
    private const int Keys = 24;

    [Fact]
    public async Task A_folder_that_does_not_fit_is_refused_and_opens_with_more_memory_or_cold_values()
    {
        var parent = Directory.CreateTempSubdirectory("kv-fit-");
        try
        {
            var folder = Path.Combine(parent.FullName, "n1");
            await using (var node = await StartNodeAsync(
                $"kv {{ durability = on, data-folder = \"{parent}\", node.name = n1 }}",
                disk: (new FileDisk(folder), new ReplicaId(7))))
            {
                await AwaitReplyAsync(node, "SET k0 v\n", "OK\n");
                var value = new string('x', MiB);
                for (var key = 0; key < Keys; key++)
                {
                    var request = $"*3\r\n$3\r\nSET\r\n${$"k{key}".Length}\r\nk{key}\r\n${MiB}\r\n{value}\r\n";
                    (await node.TalkAsync(request)).ShouldBe("+OK\r\n");
                }
            }

            Should.Throw<DataFolderException>(() => Recover(folder, machineBytes: 12 * MiB))
                .Message.ShouldMatch(@"does not fit this node's memory: it has 1\d MiB, has room for 7 MiB, and needs");
            Recover(folder, machineBytes: 12 * MiB, valuesInMemoryBytes: MiB).ShouldBe(Keys);
            // The ceiling of this machine is 20 MiB.
            Recover(folder, machineBytes: 40 * MiB).ShouldBe(Keys);
        }
        finally
        {
            parent.Delete(recursive: true);
        }
    }

    // Returns the number of keys.
    private static long Recover(string folder, long machineBytes, long valuesInMemoryBytes = 0)
    {
        using var disk = new FileDisk(folder);
        var settings = new NodeSettings
        {
            Replica = new()
            {
                Durable = true, MachineMemoryBytes = machineBytes, ValuesInMemoryBytes = valuesInMemoryBytes,
            },
        };
        using var replica = StoreParts.CreateReplica(settings, "g1", new(new(9), 1, new(7)), TimeProvider.System);
        using var reader = StartupRecovery.CreateReader(disk, new(), replica, TimeProvider.System);
        replica.Persistence.IsRecovering = true;
        for (var isDone = false; !isDone;)
            isDone = StartupRecovery.Replay(reader, replica);
        return replica.Data.Count;
    }
}

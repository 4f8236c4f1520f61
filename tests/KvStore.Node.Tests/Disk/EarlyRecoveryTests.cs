using KvStore.Node.Disk;

namespace KvStore.Node.Tests.Disk;

/// <summary>A recovery that begins before the actor systems, and that the store then takes over.</summary>
public sealed class EarlyRecoveryTests : NodeSpec
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-early-").FullName;

    private string Settings => $"kv.durability = on, kv.data-folder = \"{_folder}\"";

    protected override void AfterAll()
    {
        base.AfterAll();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_node_serves_the_keys_and_users_that_were_read_before_its_store_existed()
    {
        await WriteAsync();
        using var disk = new FileDisk(_folder);

        await using var node = await NodeFixture.RecoverEarlyAsync(Settings, disk);
        await node.Node.StartAsync();

        await AwaitReplyAsync(node, "GET name\nAUTH reader secret\n", "precious\nOK\n");
        (await node.TalkAsync("INCR visits\n")).ShouldBe("1\n");
    }

    [Fact]
    public async Task Damage_that_the_early_thread_finds_fails_the_node()
    {
        await WriteAsync();
        await FlipBitAsync(_folder);
        using var disk = new FileDisk(_folder);

        await using var node = await NodeFixture.RecoverEarlyAsync(Settings, disk);

        await node.Node.System.WhenTerminated.WaitAsync(NodeFixture.Patience);
        node.Node.Failure.ShouldBeOfType<DataFolderException>().Message.ShouldContain("is damaged");
    }

    internal static async Task FlipBitAsync(string folder)
    {
        var log = Directory.GetFiles(folder, "*.kvl").Min(StringComparer.Ordinal)!;
        var bytes = await File.ReadAllBytesAsync(log);
        bytes[bytes.AsSpan().IndexOf("precious"u8)] ^= 1;
        await File.WriteAllBytesAsync(log, bytes);
    }

    private async Task WriteAsync()
    {
        var disk = new FileDisk(_folder);
        await using var node = await StartNodeAsync(Settings, disk: (disk, disk.Identify(new(0x77)).Replica));
        (await node.TalkAsync("SET name precious\nACL SETUSER reader on >secret\n")).ShouldBe("OK\nOK\n");
    }
}

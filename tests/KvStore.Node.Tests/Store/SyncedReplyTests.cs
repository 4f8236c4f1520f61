using KvStore.Node.Tests.Disk;

namespace KvStore.Node.Tests.Store;

/// <summary>Under <c>fsync = always</c> nothing leaves before what it says is synced, reads included.</summary>
public sealed class SyncedReplyTests : NodeSpec
{
    private readonly string _folder = Path.Combine(Path.GetTempPath(), "kv-reply-" + Guid.NewGuid().ToString("n"));

    protected override void AfterAll()
    {
        base.AfterAll();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Neither_a_write_nor_a_read_of_it_is_answered_before_its_sync_is_done()
    {
        var disk = new FaultyDisk(_folder);
        await using var node = await StartNodeAsync(
            $"kv.durability = on, kv.data-folder = \"{_folder}\", kv.log.fsync = always", disk: (disk, disk.Replica));
        (await node.TalkAsync("SET before 1\n")).ShouldBe("OK\n");
        using var writer = await node.ConnectAsync();
        using var reader = await node.ConnectAsync();

        disk.HoldSyncsFrom("value");
        await writer.GetStream().WriteAsync("SET key value\n"u8.ToArray());
        await disk.SyncHeld.WaitAsync(NodeFixture.Patience);
        await AwaitAssertAsync(() => node.Node.Endpoints.Status!.Data.Keys.ShouldBe(2));
        await reader.GetStream().WriteAsync("GET key\n"u8.ToArray());
        // The store has taken its turn: what it wanted to answer, it has answered.
        for (var turn = 0; turn < 3; turn++)
            await node.Node.System.ActorSelection("/user/node/store")
                .Ask<ActorIdentity>(new Identify(turn), NodeFixture.Patience);
        writer.Available.ShouldBe(0);
        reader.Available.ShouldBe(0);

        disk.ReleaseSyncs();
        (await NodeFixture.ReadAsync(writer, 3)).ShouldBe("OK\n");
        (await NodeFixture.ReadAsync(reader, 6)).ShouldBe("value\n");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_waiter_is_not_answered_before_its_pop_is_synced()
    {
        var disk = new FaultyDisk(_folder);
        await using var node = await StartNodeAsync(
            $"kv.durability = on, kv.data-folder = \"{_folder}\", kv.log.fsync = always", disk: (disk, disk.Replica));
        (await node.TalkAsync("RPUSH before 1\n")).ShouldBe("1\n");
        using var waiter = await node.ConnectAsync();
        using var producer = await node.ConnectAsync();
        await waiter.GetStream().WriteAsync("BLMOVE q taken LEFT LEFT 0\n"u8.ToArray());
        await AwaitAssertAsync(async () => (await node.TalkAsync("INFO clients\n")).ShouldContain("blocked_clients:1"));

        disk.HoldSyncsFrom("taken");
        await producer.GetStream().WriteAsync("RPUSH q a b\n"u8.ToArray());
        await disk.SyncHeld.WaitAsync(NodeFixture.Patience);
        await AwaitAssertAsync(() => node.Node.Endpoints.Status!.Data.Keys.ShouldBe(3));
        for (var turn = 0; turn < 3; turn++)
            await node.Node.System.ActorSelection("/user/node/store")
                .Ask<ActorIdentity>(new Identify(turn), NodeFixture.Patience);
        waiter.Available.ShouldBe(0);

        disk.ReleaseSyncs();
        (await NodeFixture.ReadAsync(waiter, 2)).ShouldBe("a\n");
    }
}

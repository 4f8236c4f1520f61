namespace KvStore.Host.Tests.Rdb;

public sealed class SaveLimitTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task A_failed_SHUTDOWN_SAVE_answers_an_error_and_only_FORCE_stops_the_node()
    {
        await using var node = new SavingNode();
        await node.StartAsync();
        node.BeforeWrite = static () => throw new IOException("the disk is full");

        (await node.RunAsync("SHUTDOWN SAVE", "SET order paid"))
            .ShouldBe("-ERR Errors trying to SHUTDOWN. Check logs.\r\n+OK\r\n+OK\r\n");
        (await node.RunAsync("SHUTDOWN SAVE FORCE")).ShouldBeEmpty();

        await node.Ended;
        await node.AwaitLogAsync("stopping without a current");
    }

    [Fact]
    public async Task SHUTDOWN_SAVE_includes_the_writes_that_are_acknowledged_while_it_saves()
    {
        await using var node = new SavingNode();
        await node.StartAsync();
        using SemaphoreSlim copied = new(0), mayWrite = new(0);
        node.BeforeWrite = () =>
        {
            node.BeforeWrite = null;
            copied.Release();
            mayWrite.Wait(Patience);
        };

        var shutdown = node.RunAsync("SHUTDOWN SAVE");
        (await copied.WaitAsync(Patience)).ShouldBeTrue();
        await node.RunAsync("SET order paid");
        mayWrite.Release();

        (await shutdown).ShouldBeEmpty();
        node.Read("dump.rdb").ShouldContain("paid");
    }

    [Fact]
    public async Task SAVE_and_SYNC_are_refused_when_the_folder_that_they_write_has_no_room()
    {
        await using var node = new SavingNode();
        await node.StartAsync();

        node.FullFolder = node.PathOf(".");
        (await node.RunAsync("SAVE")).ShouldContain("bytes of free space");
        node.FullFolder = node.PathOf("data/node");
        (await node.RunAsync("REPLCONF rdb-only 1", "SYNC")).ShouldContain("bytes of free space");
        (await node.RunAsync("SAVE")).ShouldStartWith("+OK");
    }

    [Theory]
    [InlineData("GET order", 0)]
    [InlineData("SET order paid", 1)]
    [InlineData("FUNCTION FLUSH", 1)]
    public async Task A_stop_saves_only_if_something_has_changed(string command, int expected)
    {
        await using var node = new SavingNode();
        await node.StartAsync();
        await node.RunAsync(
            "FUNCTION LOAD \"#!lua name=lib\\nredis.register_function('f', function() return 42 end)\"",
            "SET order open", "SAVE", "CONFIG SET save \"3600 1\"");
        var saves = 0;
        node.BeforeWrite = () => saves++;

        await node.RunAsync(command);
        await node.StopAsync();

        saves.ShouldBe(expected);
    }

    [Fact]
    public async Task A_stop_syncs_the_log_first_and_gives_up_a_save_that_hangs()
    {
        await using var node = new SavingNode();
        await node.StartAsync("kv.rdb.save = \"3600 1\"\nkv.log.fsync = never");
        await node.AwaitSavesAsync(1);
        using SemaphoreSlim copied = new(0);
        node.BeforeWrite = () =>
        {
            copied.Release();
            SpinWait.SpinUntil(() => node.Ended.IsCompleted, Patience / 2);
            throw new IOException("the folder is gone");
        };
        // The first write is synced with its clock reservation.
        await using var client = await node.ConnectAsync();
        await client.ExecuteAsync("SET", "order", "open");
        await client.ExecuteAsync("SET", "order", "paid");

        var stop = node.StopAsync();
        (await copied.WaitAsync(Patience)).ShouldBeTrue();
        var synced = await client.ExecuteAsync("WAITAOF", 1, 0, 1);
        await stop;

        await node.AwaitLogAsync("the save did not end in time");
        synced.Items[0].Integer.ShouldBe(1);
    }

    [Fact]
    public async Task A_save_has_the_keys_of_all_databases()
    {
        const string Databases = "kv.databases = 1024";
        int[] databases = [0, 16, 256, 1023];
        await using SavingNode node = new(), copy = new();
        await node.StartAsync(Databases);
        await node.RunAsync(
            [.. databases.SelectMany(static d => new[] { $"SELECT {d}", $"SET k {d}", $"SADD s{d} m" }), "SAVE"]);

        copy.Write("dump.rdb", node.Read("dump.rdb"));
        await copy.StartAsync(Databases);

        foreach (var database in databases)
        {
            (await copy.RunAsync($"SELECT {database}", "DBSIZE", "INCRBY k 0", $"SCARD s{database}"))
                .ShouldBe($"+OK\r\n:2\r\n:{database}\r\n:1\r\n+OK\r\n");
        }
    }
}

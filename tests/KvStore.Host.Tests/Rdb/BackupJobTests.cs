using KvStore.Node.Disk;

namespace KvStore.Host.Tests.Rdb;

public sealed class BackupJobTests
{
    private const string OldLog = "*3\r\n$3\r\nSET\r\n$5\r\norder\r\n$4\r\nopen\r\n";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task After_a_takeover_the_saved_file_has_all_current_data_and_the_old_files_are_kept()
    {
        await using var node = new SavingNode();
        node.Write("appendonlydir/appendonly.aof.manifest", "file log seq 1 type i\n");
        node.Write("appendonlydir/log", OldLog);
        node.Write("dump.rdb", "older still");
        await node.StartAsync();
        await node.RunAsync(
            "APPEND order ,paid", "HSET h a 1 b 2", "HPEXPIREAT h 9000000000001 FIELDS 1 a", "RPUSH l x y",
            "PEXPIREAT l 9000000000002", "SETRANGE long 3000000 z", "SADD s m", "ZADD z 1.5 m", "XADD x 1-1 f v",
            "JSON.SET j $ [7]", "SELECT 9", "SET far away",
            "FUNCTION LOAD \"#!lua name=lib\\nredis.register_function('f', function() return 42 end)\"", "SAVE");

        node.Read("before-kvstore/appendonlydir/log").ShouldBe(OldLog);
        node.Read("before-kvstore/dump.rdb").ShouldBe("older still");
        Path.Exists(node.PathOf("appendonlydir")).ShouldBeFalse();
        node.Read("appendonly.aof").ShouldContain("--appendonly no");
        (await node.RunAsync("CONFIG GET dbfilename")).ShouldContain("dump.rdb");
        (await node.RunAsync("CONFIG GET dir")).ShouldContain($"{node.PathOf(".")}\r\n");
        await Should.ThrowAsync<DataFolderException>(() => node.StartAsync(name: "renamed"));

        await using var copy = new SavingNode();
        copy.Write("dump.rdb", node.Read("dump.rdb"));
        await copy.StartAsync();
        var replies = await copy.RunAsync(
            "GET order", "HPEXPIRETIME h FIELDS 1 a", "PEXPIRETIME l", "STRLEN long", "SCARD s", "ZSCORE z m", "XLEN x",
            "JSON.GET j", "FCALL f 0", "SELECT 9", "GET far");
        replies.ReplaceLineEndings(" ").ShouldBe(
            "$9 open,paid *1 :9000000000001 :9000000000002 :3000001 :1 $3 1.5 :1 $3 [7] :42 +OK $4 away +OK ");
    }

    [Fact]
    public async Task LASTSAVE_moves_only_when_a_file_of_one_moment_is_complete()
    {
        await using var node = new SavingNode();
        await node.StartAsync("kv.durability = off");
        using SemaphoreSlim copied = new(0), mayWrite = new(0);
        node.BeforeWrite = () =>
        {
            copied.Release();
            mayWrite.Wait(Patience);
        };
        var before = await node.RunAsync("LASTSAVE");

        (await node.RunAsync("SET order open", "BGSAVE")).ShouldContain("Background saving started");
        (await copied.WaitAsync(Patience)).ShouldBeTrue();
        var meanwhile = await node.RunAsync("SET order paid", "BGSAVE", "INFO persistence");
        var during = await node.RunAsync("LASTSAVE");
        mayWrite.Release();
        await node.AwaitSavesAsync(1);

        meanwhile.ShouldContain("already in progress");
        meanwhile.ShouldContain("rdb_bgsave_in_progress:1");
        during.ShouldBe(before);
        (await node.RunAsync("LASTSAVE")).ShouldNotBe(before);
        node.Read("dump.rdb").ShouldStartWith("REDIS0010");
        node.Read("dump.rdb").ShouldContain("open");

        var download = node.RunAsync("REPLCONF rdb-only 1", "SYNC");
        (await copied.WaitAsync(Patience)).ShouldBeTrue();
        await node.RunAsync("SET order shipped");
        mayWrite.Release();
        (await download).ShouldContain("paid");
    }

    [Fact]
    public async Task A_failed_save_keeps_the_last_file_and_shows_everywhere()
    {
        await using var node = new SavingNode();
        await node.StartAsync();
        await node.RunAsync("SET order open", "SAVE");
        var (file, before) = (node.Read("dump.rdb"), await node.RunAsync("LASTSAVE"));
        node.BeforeWrite = static () => throw new IOException("the disk is full");

        (await node.RunAsync("SET order paid", "SAVE")).ShouldContain("-ERR the disk is full");

        node.Read("dump.rdb").ShouldBe(file);
        Directory.GetFiles(node.PathOf("."), "*.tmp").ShouldBeEmpty();
        (await node.RunAsync("LASTSAVE")).ShouldBe(before);
        (await node.RunAsync("INFO persistence")).ShouldContain("rdb_last_bgsave_status:err");
        await node.AwaitLogAsync("the last save failed: the disk is full");

        node.BeforeWrite = null;
        await node.RunAsync("BF.ADD seen a", "SAVE", "REPLCONF listening-port 6380");
        await node.AwaitConcernAsync("which Redis skips: the Bloom filter 'seen' in database 0");
        await node.AwaitConcernAsync("tries to replicate");
    }

    [Fact]
    public async Task A_copy_that_is_put_back_is_named_at_the_start_and_survives_the_saves_of_a_save_point_and_a_stop()
    {
        await using var node = new SavingNode();
        await node.StartAsync("kv.rdb.save = \"3600 1\"");
        await node.AwaitSavesAsync(1);
        await node.RunAsync("SET order paid", "SHUTDOWN");
        var nightly = node.Read("dump.rdb");
        nightly.ShouldContain("paid");
        await node.Ended;
        node.Write("dump.rdb", nightly);

        await node.StartAsync("kv.rdb.save = \"3600 1\"");
        await node.AwaitSavesAsync(1);

        var command = $"kv import {node.PathOf("not-imported/dump.rdb")} --replace";
        await node.AwaitLogAsync(command);
        (await node.RunAsync("INFO doctor")).ShouldContain(command);
        await node.RunAsync("SET order spoiled", "SHUTDOWN NOSAVE");
        await node.Ended;
        node.Read("not-imported/dump.rdb").ShouldBe(nightly);
        node.Read("dump.rdb").ShouldNotContain("spoiled");
    }
}

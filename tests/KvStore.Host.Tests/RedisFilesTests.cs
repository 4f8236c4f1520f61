using System.Text;
using KvStore.Hosting;
using KvStore.Hosting.Startup;
using KvStore.Migration;
using KvStore.Node;
using KvStore.Node.Disk;

namespace KvStore.Host.Tests;

public sealed class RedisFilesTests : IDisposable
{
    private const string Increment = "*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n";

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-files-").FullName.Replace('\\', '/');

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_new_node_imports_all_or_nothing_once_and_another_imports_its_download()
    {
        File.WriteAllText($"{_folder}/aof", Increment + "*2\r\n$4\r\nLPOP\r\n$1\r\nn\r\n");
        (await Should.ThrowAsync<DataFolderException>(() => RunAsync("a"))).Message.ShouldContain("WRONGTYPE");
        File.WriteAllText($"{_folder}/aof", Increment + Increment);
        var download = await RunAsync(
            "a", "SYNC", "REPLCONF rdb-only 1", "ACL SETUSER few on nopass +@all ~x*", "AUTH few x", "SYNC",
            "AUTH secret", "BF.INSERT f CAPACITY 1 ITEMS a b", "SYNC");
        download.ShouldContain("-ERR this server has no replicas");
        download.ShouldContain("-NOPERM");
        var transfer = download.Split("$EOF:")[1].Split("\r\n", 2);
        transfer[1].ShouldEndWith(transfer[0]);
        File.WriteAllText($"{_folder}/rdb", transfer[1], Encoding.Latin1);
        File.Delete($"{_folder}/aof");
        Directory.Delete($"{_folder}/a", recursive: true);

        (await RunAsync("b", "INCR n", "BF.MEXISTS f b c", "FLUSHALL")).ShouldContain(":3\r\n*2\r\n:1\r\n:0\r\n");
        (await RunAsync("b", "DBSIZE")).ShouldContain(":0\r\n");
    }

    [Theory]
    [InlineData("leader")]
    [InlineData("linearizable")]
    public async Task The_first_import_may_use_disabled_commands(string level)
    {
        const string disabled = "[DEL, RESTORE, RPUSH, SET, INFO, SELECT, KVDATA, FUNCTION, DBSIZE]";
        File.WriteAllText(
            $"{_folder}/rdb", "REDIS0009\u0001\u0001l\u0001\u0001x\u00FF\0\0\0\0\0\0\0\0", Encoding.Latin1);

        var plan = Plan("a", $"kv.gateway.renamed-commands = {disabled}, kv.consistency.level = {level}");

        (await RunAsync(plan, "LLEN l", "DEL l")).ShouldContain(":1\r\n-ERR unknown command");
    }

    [Fact]
    public async Task The_first_import_replays_samples_with_the_defaults_and_the_doctor_names_differences()
    {
        File.WriteAllText($"{_folder}/aof", string.Concat("159".Select(static time =>
            $"*4\r\n$6\r\nTS.ADD\r\n$1\r\nk\r\n$1\r\n{time}\r\n$1\r\n1\r\n")));
        var plan = Plan("a", "kv.time-series { retention = 2ms, compaction-policy = \"count:8m:0\" }");
        var adjust = plan.Adjust;
        plan = plan with { Adjust = settings => adjust(settings) with { RedisDifferences = ["hz is ignored"] } };

        var replies = await RunAsync(plan, "TS.RANGE k - +", "TS.GET k_COUNT_8", "INFO doctor");

        replies.ShouldContain("*1\r\n*2\r\n:9\r\n+1\r\n*2\r\n:0\r\n+2\r\n");
        replies.ShouldContain("kv.time-series.retention:2\r\n");
        replies.ShouldContain("hz is ignored");
    }

    [Fact]
    public async Task The_first_import_needs_no_replica_although_later_writes_do()
    {
        File.WriteAllText(
            $"{_folder}/rdb", "REDIS0009\u0001\u0001l\u0001\u0001x\u00FF\0\0\0\0\0\0\0\0", Encoding.Latin1);
        var plan = Plan("a", "kv.consistency.min-replicas-to-write = 1");

        var replies = await RunAsync(plan, "LLEN l", "DEL l", "CONFIG SET min-replicas-to-write 0", "DEL l");

        replies.ShouldContain(":1\r\n-NOREPLICAS Not enough good replicas to write.\r\n+OK\r\n:1\r\n");
    }

    [Theory]
    [InlineData("earlier")]
    [InlineData("data/earlier")]
    public async Task A_new_name_or_data_folder_does_not_import_the_old_files_again(string earlier)
    {
        File.WriteAllText($"{_folder}/aof", Increment);
        using (var disk = new FileDisk($"{_folder}/{earlier}"))
            disk.Identify(new(1));

        (await Should.ThrowAsync<DataFolderException>(() => RunAsync("a")))
            .Message.ShouldContain("earlier already has a database");
    }

    [Fact]
    public async Task A_node_without_durability_says_why_it_does_not_load_a_snapshot()
    {
        File.WriteAllText($"{_folder}/rdb", "");
        var plan = Plan("a");
        var warning = await FirstImport.RunAsync(plan, NodeSettings.From(plan.Config) with { Durability = null }, null);
        warning.ShouldNotBeNull().ShouldContain("stores nothing on disk");
    }

    [Fact]
    public async Task The_idle_timeout_spares_a_transfer()
    {
        var node = await NodeLife.StartAsync(Plan("a", "kv.gateway.idle-timeout = 1s"));
        try
        {
            await Eventually.Holds(() => node.Store.Endpoints.Status is { IsLoading: false });
            using var transfer = new StreamReader(node.Store.Endpoints.Local!.OpenForTransfer());
            using var client = new StreamReader(node.Store.Endpoints.Local.OpenStream());
            await client.ReadToEndAsync();

            await transfer.BaseStream.WriteAsync("*1\r\n$4\r\nPING\r\n"u8.ToArray());
            (await transfer.ReadLineAsync()).ShouldBe("+PONG");
        }
        finally
        {
            await node.StopAsync();
        }
    }

    [Fact]
    public async Task A_node_that_joins_a_cluster_imports_nothing()
    {
        File.WriteAllText($"{_folder}/aof", "damaged, so an import would fail the start");
        var node = await NodeLife.StartAsync(Plan("a", "kv.cluster.start-alone = off"));
        await node.StopAsync();
        node.Failure.ShouldBeNull();
    }

    [Theory]
    [InlineData("import.unfinished/identity import.unfinished/log", "LOCK")]
    [InlineData("log import.committed/identity import.committed/snapshot", "LOCK identity log snapshot")]
    [InlineData("import.committed/identity import.committed/identity.copy import.committed/log", "LOCK identity log")]
    [InlineData("identity log import.committed/LOCK", "LOCK identity log")]
    public void After_a_kill_the_folder_gets_the_whole_database_or_none(string before, string after)
    {
        foreach (var file in before.Split(' ').Select(name => new FileInfo($"{_folder}/{name}")))
        {
            file.Directory!.Create();
            File.WriteAllText(file.FullName, "");
        }
        using var disk = new FileDisk(_folder);

        StagedFolder.Settle(disk);

        disk.Files.ShouldBe(after.Split(' '));
        Directory.GetDirectories(_folder).ShouldBeEmpty();
    }

    private NodePlan Plan(string name, string settings = "")
    {
        var hocon = $$"""
            {{EngineSettings.Chosen}}
            kv.import { aof = "{{_folder}}/aof", rdb-file = "{{_folder}}/rdb" }
            {{settings}}
            """;
        var plan = EmbeddedPlan.Of(new() { Name = name, DataFolder = _folder, Password = "secret", Hocon = hocon });
        return plan with { Import = RedisFiles.ImportAsync, Export = RedisFiles.Write, Log = static _ => { } };
    }

    private Task<string> RunAsync(string name, params string[] commands) => RunAsync(Plan(name), commands);

    // Starts a node for one connection, and returns all that it has sent.
    private static async Task<string> RunAsync(NodePlan plan, params string[] commands)
    {
        var node = await NodeLife.StartAsync(plan);
        try
        {
            await Eventually.Holds(() => node.Store.Endpoints.Status is { IsLoading: false });
            using var client = new StreamReader(node.Store.Endpoints.Local!.OpenStream(), Encoding.Latin1);
            var request = $"*2\r\n$4\r\nAUTH\r\n$6\r\nsecret\r\n{string.Join("\r\n", commands)}\r\nQUIT\r\n";
            await client.BaseStream.WriteAsync(Encoding.ASCII.GetBytes(request));
            return await client.ReadToEndAsync();
        }
        finally
        {
            await node.StopAsync();
        }
    }
}

using System.Text.Json;
using KvStore.Engine;
using KvStore.Node.Disk;

namespace KvStore.Node.Tests;

/// <summary>Programs that run a <see cref="StoreNode"/> without the host.</summary>
public sealed class EmbeddingTests : NodeSpec
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kvstore").FullName;

    // Nodes of the previous release subscribe to it.
    [Fact]
    public void The_topic_of_mutations_keeps_its_name() => Node.Shards.Shard.Topic.ShouldBe("kv.mutations");

    [Fact]
    public void The_manual_prints_the_sample_that_is_tested() =>
        File.ReadAllText(Path.Combine(Repository.Root, "docs/internals/akka.md")).ShouldContain(
            File.ReadAllText(Path.Combine(Repository.Root, "tests/KvStore.Node.Tests/EmbeddedStore.cs")));

    [Fact]
    public Task The_sample_keeps_its_data_over_a_restart() => ShouldKeepDataAsync(() => EmbeddedStore.StartAsync($"""
        kv.data-folder = {JsonSerializer.Serialize(_folder)}
        kv.gateway.port = 0
        akka.remote.dot-netty.tcp.port = 0
        akka.loglevel = ERROR
        {NodeFixture.QuickCluster}
        """));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_disk_that_its_owner_did_not_identify_keeps_its_data(bool isOfEarlierRelease) =>
        ShouldKeepDataAsync(async () =>
        {
            if (isOfEarlierRelease)
                Array.ForEach(Directory.GetFiles(_folder, "identity*"), File.Delete);
            return await StartAsync(CreateSystem(), new FileDisk(_folder));
        });

    [Fact]
    public async Task A_node_without_a_configured_folder_warns_that_it_runs_in_memory()
    {
        var system = CreateSystem();
        system.EventStream.Subscribe(TestActor, typeof(Warning));

        await using var node = NodeFixture.Of(await StartAsync(system, disk: null));

        node.Node.Endpoints.DataFolder.ShouldBeNull();
        await FishForMessageAsync<Warning>(static warning => $"{warning.Message}".Contains("only in memory"));
    }

    [Theory]
    [InlineData("", "is in use")]
    [InlineData("LOCK/data", "can't be created")]
    public async Task A_node_that_cannot_take_its_folder_fails_the_start(string path, string reason)
    {
        using var holder = new FileDisk(_folder);
        using var system = CreateSystem();
        var folder = Path.Combine(_folder, path);

        var error = await Should.ThrowAsync<DataFolderException>(() => StartAsync(system, disk: null, folder));

        error.Message.ShouldStartWith($"The data folder {folder} {reason}");
    }

    [LinuxFact]
    public async Task A_node_whose_keep_alive_option_is_refused_warns_and_serves()
    {
        var system = CreateSystem();
        system.EventStream.Subscribe(TestActor, typeof(Warning));
        // Linux accepts at most 32,767 seconds.
        var gateway = new GatewaySettings { Port = 0, TcpKeepAlive = TimeSpan.FromHours(10) };

        await using var node = NodeFixture.Of(await StartAsync(system, disk: null, gateway: gateway));

        var warning = await FishForMessageAsync<Warning>(static w => $"{w.Message}".Contains("tcp-keepalive"));
        $"{warning.Message}".ShouldMatch($"TCP_KEEPIDLE = 36000 .* on port {node.Node.Endpoints.Gateway!.Port}");
        await AwaitReplyAsync(node, "SET k v\n", "OK\n");
    }

    [Fact]
    public async Task A_damaged_folder_fails_the_start()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "identity"), "damaged");
        using var system = CreateSystem();

        await Should.ThrowAsync<DataFolderException>(() => StartAsync(system, disk: null, _folder));
    }

    [Fact]
    public async Task A_node_that_restores_its_identity_warns_and_has_its_data()
    {
        await using (var first = NodeFixture.Of(await StartAsync(CreateSystem(), disk: null, _folder)))
            await AwaitReplyAsync(first, "SET k kept\n", "OK\n");
        await File.WriteAllTextAsync(Path.Combine(_folder, "identity"), "damaged");
        var system = CreateSystem();
        system.EventStream.Subscribe(TestActor, typeof(Warning));

        await using var node = NodeFixture.Of(await StartAsync(system, disk: null, _folder));

        await FishForMessageAsync<Warning>(static w => $"{w.Message}".Contains("was restored from 'identity.copy'"));
        await AwaitReplyAsync(node, "GET k\n", "kept\n");
    }

    [Fact]
    public async Task The_ready_line_counts_a_collection_once()
    {
        await using (var first = NodeFixture.Of(await StartAsync(CreateSystem(), new FileDisk(_folder))))
            await AwaitReplyAsync(first, "SADD s a b c\n", "3\n");
        var system = CreateSystem();
        system.EventStream.Subscribe(TestActor, typeof(Info));

        await using var node = NodeFixture.Of(await StartAsync(system, new FileDisk(_folder)));

        var ready = await FishForMessageAsync<Info>(static info => $"{info.Message}".Contains("ready: serving"));
        $"{ready.Message}".ShouldContain("serving 1 keys");
    }

    [Theory]
    [InlineData("kv.node.name = n1", false)]
    [InlineData("akka.loglevel = INFO", false)]
    [InlineData("kv.durability = on", true)]
    [InlineData("kv.data-folder = \"./data\"", true)]
    public void Repeating_a_default_counts_as_configuring_the_folder(string hocon, bool counts)
    {
        var config = ConfigurationFactory.ParseString(hocon)
            .WithFallback(EngineSettings.OfNode).WithFallback(NodeSettings.Reference);
        NodeSettings.From(config).NamesDurability.ShouldBe(counts);
        NodeSettings.From(config.WithFallback(ConfigurationFactory.Default())).NamesDurability.ShouldBe(counts);
    }

    protected override void AfterAll()
    {
        Directory.Delete(_folder, recursive: true);
        base.AfterAll();
    }

    private static ActorSystem CreateSystem() =>
        ActorSystem.Create("kvstore", NodeFixture.Configuration("akka.loglevel = INFO"));

    private static async Task<StoreNode> StartAsync(
        ActorSystem system, FileDisk? disk, string? folder = null, GatewaySettings? gateway = null)
    {
        var settings = new NodeSettings { Gateway = gateway ?? new() { Port = 0 } };
        if (folder is not null)
            settings = settings with { Durability = new() { Folder = folder } };
        var node = new StoreNode(ActorEngine.Use(system), settings, default, TimeProvider.System, disk);
        await node.StartAsync();
        node.Cluster.Join(node.Cluster.SelfAddress);
        return node;
    }

    private async Task ShouldKeepDataAsync(Func<Task<StoreNode>> start)
    {
        await using (var first = NodeFixture.Of(await start()))
            await AwaitReplyAsync(first, "SET k kept\n", "OK\n");

        await using var second = NodeFixture.Of(await start());

        await AwaitReplyAsync(second, "GET k\n", "kept\n");
    }
}

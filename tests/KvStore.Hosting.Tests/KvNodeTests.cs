using System.Net;
using System.Net.Sockets;

namespace KvStore.Hosting.Tests;

public sealed class KvNodeTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kvstore é ");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_node_keeps_its_data_and_locks_its_folder()
    {
        await using (var first = await KvNode.StartAsync(Options()))
        {
            await first.Client.SetAsync("name", "precious");
            (await RefusalAsync(Options())).ShouldContain(_folder.FullName);
        }

        await using (var second = await KvNode.StartAsync(Options()))
            (await second.Client.GetAsync("name")).ToString().ShouldBe("precious");

        var log = Directory.GetFiles(Path.Combine(_folder.FullName, "node"), "*.kvl").Min(StringComparer.Ordinal)!;
        var bytes = await File.ReadAllBytesAsync(log);
        bytes[bytes.AsSpan().IndexOf("precious"u8)] ^= 1;
        await File.WriteAllBytesAsync(log, bytes);
        (await RefusalAsync(Options())).ShouldContain("is damaged");
    }

    [Fact]
    public async Task Wrong_options_fail_the_start_with_their_cause()
    {
        (await RefusalAsync(new() { Hocon = "kv.gateway.prot = 1" })).ShouldContain("KvNodeOptions.Hocon:1:");
        (await RefusalAsync(new() { GatewayPort = -1 })).ShouldContain("kv.gateway.port is -1");
        (await RefusalAsync(new() { Eviction = "lru" })).ShouldContain("allkeys-lru");
        (await RefusalAsync(new() { ValuesInMemoryBytes = 5 })).ShouldContain("kv.limits.values-in-memory is 5");
        (await RefusalAsync(new() { Secret = "short" })).ShouldContain("KvNodeOptions.Secret");
        (await RefusalAsync(new() { Name = "a", Seeds = ["127.0.0.1"] })).ShouldContain("write host:port");
        (await RefusalAsync(new() { Seeds = ["127.0.0.1:1"] })).ShouldContain("KvNodeOptions.Name");
        (await RefusalAsync(new() { ConfigFile = "missing.conf" })).ShouldContain("missing.conf");
        (await RefusalAsync(new() { InMemory = true, GatewayHost = "gateway", Password = "p" }))
            .ShouldContain("kv.gateway.host");
    }

    [Fact]
    public async Task A_port_in_use_fails_the_start_and_frees_the_folder()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        KvNodeOptions[] all = [Options(), Options(), Options()];
        all[0].GatewayPort = all[1].PeerPort = all[2].ConsolePort = port;

        foreach (var options in all)
            (await RefusalAsync(options)).ShouldMatch($":{port}.* in use");

        await using var node = await KvNode.StartAsync(Options());
        (await node.Client.IncrementAsync("n")).ShouldBe(1);
    }

    [Theory]
    [InlineData("auto")]
    [InlineData("sockets")]
    public async Task The_client_logs_in_blocks_and_pipelines_large_values_without_a_socket(string transport)
    {
        await using var node = await KvNode.StartAsync(
            new() { InMemory = true, Password = "p \"${x}\\é", Hocon = $"kv.gateway.transport = {transport}" });
        var (kv, large) = (node.Client, new string('x', 3 << 20));

        var popped = kv.ExecuteAsync("BLPOP", "queue", 0);
        var echoes = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => kv.ExecuteAsync("ECHO", large)));
        await kv.ExecuteAsync("RPUSH", "queue", "job");

        echoes.ShouldAllBe(echo => echo.ToString() == large);
        (await popped).Items[1].ToString().ShouldBe("job");
        (await kv.ExecuteAsync("CLIENT", "INFO")).ToString().ShouldContain("addr=127.0.0.1:0 ");
        await Should.ThrowAsync<KvErrorException>(kv.ExecuteAsync("SHUTDOWN"));
    }

    [Fact]
    public async Task Numbers_do_not_follow_the_culture_of_the_application()
    {
        await using var node = await KvNode.StartAsync(new() { InMemory = true, ConsolePort = 0 });
        using var http = new HttpClient { BaseAddress = node.ConsoleUrl };
        await node.Client.ExecuteAsync("GEOADD", "g", -13.5, 38.1, "a", 15.1, 37.5, "b");

        (await node.Client.ExecuteAsync("INCRBYFLOAT", "f", -1.5)).ToString().ShouldBe("-1.5");
        (await node.Client.ExecuteAsync("DECR", "n")).ToString().ShouldBe("-1");
        (await node.Client.ExecuteAsync("GEODIST", "g", "a", "b")).ToString().ShouldMatch(@"^\d+\.\d+$");
        (await node.Client.ExecuteAsync("INFO", "all")).ToString().ShouldNotMatch(@"\d,\d|\u2212");
        (await http.GetStringAsync("/metrics")).ShouldNotMatch(@"\d,\d|\u2212");
    }

    [Fact]
    public async Task A_node_that_is_told_to_leave_completes_and_is_not_ready()
    {
        await using var first = await KvNode.StartAsync(new() { InMemory = true });
        await using var second = await KvNode.StartAsync(
            new() { Name = "second", InMemory = true, PeerPort = 0, Seeds = [first.PeerAddress] });
        await second.WaitUntilReadyAsync();

        await first.Client.ExecuteAsync("KVCLUSTER", "LEAVE", second.PeerAddress);

        await second.Completion.WaitAsync(TimeSpan.FromMinutes(1));
        second.Problems.ShouldBe(["the node has stopped"]);
        await Should.ThrowAsync<KvNodeException>(second.WaitUntilReadyAsync());
        var kv = second.Client;
        Task[] refused = [kv.GetAsync("k"), kv.SubscribeAsync("news"), kv.OpenConnectionAsync()];
        foreach (var command in refused)
            (await Should.ThrowAsync<KvConnectionException>(command)).Message
                .ShouldBe("the command was not sent: the node has stopped");
    }

    private static async Task<string> RefusalAsync(KvNodeOptions options) =>
        (await Should.ThrowAsync<KvNodeException>(KvNode.StartAsync(options))).Message;

    private KvNodeOptions Options() => new() { DataFolder = _folder.FullName };
}

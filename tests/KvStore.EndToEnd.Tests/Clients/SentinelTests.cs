using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using KvStore.EndToEnd.Tests.Processes;
using KvStore.Host.Tests.Configuration;
using StackExchange.Redis;

namespace KvStore.EndToEnd.Tests.Clients;

/// <summary>StackExchange.Redis with a service name. `tests/chaos/run signals` has the other clients.</summary>
[Trait("Category", "Slow")]
public sealed class SentinelTests
{
    private const int Offset = 1_000;

    [Fact]
    public async Task A_separate_TLS_port_has_a_sentinel_port_that_names_it()
    {
        var (folder, first) = (Directory.CreateTempSubdirectory("kvstore"), ReservedPorts.NextRange(4));
        try
        {
            var files = new TlsFiles(folder.FullName);
            await using var node = await NodeUnderTest.StartAsync("n1", gatewayPort: first, more:
            [
                "--set", $"kv.gateway.tls.port={first + 1}", "--set", "kv.gateway.tls.password=secret",
                "--set", $"kv.gateway.tls.certificate-path=\"{files.Pfx}\"",
                "--set", "kv.gateway.sentinel-offset=2", "--set", "kv.gateway.sentinel-master=shop",
            ]);
            using var certificate = X509CertificateLoader.LoadPkcs12FromFile(files.Pfx, "secret");

            await Eventually.AreTrueAsync(
                async () => await AskForMasterAsync(first + 3, certificate) == $"127.0.0.1\n{first + 1}\n\nOK\n",
                static () => "the sentinel does not name the TLS port");
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task A_client_that_knows_only_the_sentinels_goes_on_after_the_leader_is_killed()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3, "--set", $"kv.gateway.sentinel-offset={Offset}");
        var leader = await cluster.UntilOneLeaderAsync();
        var sentinels = string.Join(',', cluster.Nodes.Select(static node => $"127.0.0.1:{node.GatewayPort + Offset}"));
        await using var client = await ConnectionMultiplexer.ConnectAsync($"{sentinels},serviceName=mymaster");
        (await client.GetDatabase().StringIncrementAsync("before")).ShouldBe(1);

        await leader.KillAsync();

        await Eventually.AreTrueAsync(
            () => client.GetDatabase().StringSetAsync("after", 1).ContinueWith(
                static set => set.IsCompletedSuccessfully, TaskScheduler.Default),
            () => $"the client has not failed over: {client.GetStatus()}");
    }

    private static async Task<string> AskForMasterAsync(int port, X509Certificate2 certificate)
    {
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", port);
        await using var tls = new SslStream(
            client.GetStream(), leaveInnerStreamOpen: false, (_, shown, _, _) => certificate.Equals(shown));
        await tls.AuthenticateAsClientAsync("localhost");
        await tls.WriteAsync("SENTINEL get-master-addr-by-name shop\nQUIT\n"u8.ToArray());
        using var reader = new StreamReader(tls);
        return await reader.ReadToEndAsync();
    }
}

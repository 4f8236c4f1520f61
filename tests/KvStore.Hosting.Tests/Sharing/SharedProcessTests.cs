using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using KvStore.Engine.Tests.Transport;
using KvStore.Testing.Network;
using Xunit.Abstractions;

namespace KvStore.Hosting.Tests.Sharing;

[Trait("Category", "Gate")]
public sealed class SharedProcessTests(ITestOutputHelper log) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kvstore");

    private string Certificate => Path.Combine(_folder.FullName, "node.pfx");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task The_applications_heap_neither_delays_a_large_read_nor_counts_as_used_memory()
    {
        using var application = new ChildApplication(log, "kv.durability = off");
        await application.ReadAsync();

        var answer = await application.AskAsync(GreedyApplication.ReadWithFullHeap);

        log.WriteLine($"used_memory: {answer[2]}");
        answer[0].ShouldBe("True", "the value is read");
        answer[1].ShouldBe("0", "forced collections");
        long.Parse(answer[2]).ShouldBeInRange(9_000_000, (GreedyApplication.HeldMiB << 20) / 4);
    }

    // Elsewhere the test's own clients would need the blocked pool.
    [LinuxFact]
    public async Task Nodes_commit_and_reconnect_while_the_thread_pool_is_blocked()
    {
        using TestProxy a = new(), b = new(), c = new();
        using ReservedPort portA = new(), portB = new(), portC = new();
        WriteCertificate();
        // The third node runs as it does on a system without epoll.
        using var application = new ChildApplication(
            log, Node("a", a, portA, a), Node("b", b, portB, a), Node("c", c, portC, a, transport: "sockets"));
        var gateways = await application.ReadAsync();
        await using KvClient ofA = ClientOf(gateways[0]), ofB = ClientOf(gateways[1]);
        await using KvConnection first = await ofA.OpenConnectionAsync(), second = await ofB.OpenConnectionAsync();
        var count = 0;
        await CommitAsync();
        var leader = await ChildApplication.InfoAsync(first, "leader");

        await application.AskAsync(GreedyApplication.BlockPool);

        await CommitAsync();
        foreach (var proxy in (TestProxy[])[a, b, c])
            proxy.Cut();
        await CommitAsync();
        (await ChildApplication.InfoAsync(first, "remoting_reconnects")).ShouldNotBe("0");
        (await ChildApplication.InfoAsync(second, "leader")).ShouldBe(leader);
        // Akka would take seconds to miss its heartbeats.
        var heartbeats = application.Heartbeats;
        await Eventually.Holds(() => application.Heartbeats > heartbeats);

        async Task CommitAsync()
        {
            await ReplicateAsync(first);
            await ReplicateAsync(second);
            for (var i = 0; i < 10; i++)
                (await (i % 2 == 0 ? first : second).IncrementAsync("visits")).ShouldBe(++count);
        }
    }

    private static KvClient ClientOf(string gateway)
    {
        var options = KvClientOptions.Parse(gateway);
        (options.DiscoversNodes, options.Consistency) = (false, KvConsistency.Linearizable);
        options.ReplyTimeout = ChildApplication.Patience;
        return new KvClient(options);
    }

    // The value exceeds the send buffers, so the writes to the peers have to wait.
    private static async Task ReplicateAsync(KvConnection kv)
    {
        await kv.SetAsync("large", new byte[200_000]);
        (await kv.ExecuteAsync("WAIT", 2, 30_000)).ToString().ShouldBe("2");
    }

    private string Node(string name, TestProxy proxy, ReservedPort port, TestProxy seed, string transport = "auto")
    {
        proxy.ForwardTo(port.Number);
        return $$"""
            kv {
              node.name = {{name}}, data-folder = "{{_folder.FullName}}", gateway.transport = {{transport}}
              consistency { voters = 3, timeout = 30s, leader-timeout = 10s }
            }
            akka { loglevel = DEBUG, cluster.debug.verbose-heartbeat-logging = on }
            akka.cluster.seed-nodes = ["akka.ssl.tcp://kvstore@localhost:{{seed.Port}}"]
            akka.remote.dot-netty.tcp {
              port = {{port.Number}}, public-hostname = localhost, {{proxy.Settings}}, send-buffer-size = 16384b
              enable-ssl = on, ssl { certificate.path = "{{Certificate}}", suppress-validation = on }
            }
            """;
    }

    private void WriteCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=node", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddYears(1));
        File.WriteAllBytes(Certificate, certificate.Export(X509ContentType.Pkcs12));
    }
}

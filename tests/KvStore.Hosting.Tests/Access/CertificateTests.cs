using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using static KvStore.Hosting.Tests.Access.Wire;

namespace KvStore.Hosting.Tests.Access;

/// <summary>Certificates that are only for servers between nodes, and a renewal by CONFIG SET.</summary>
public sealed class CertificateTests : IDisposable
{
    private const string ServerAuth = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuth = "1.3.6.1.5.5.7.3.2";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kvstore-certificates-");
    private readonly LogLines _log = new();
    private readonly X509Certificate2 _authority;

    public CertificateTests()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=authority", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        _authority = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(90));
        File.WriteAllText(PathOf("ca.pem"), _authority.ExportCertificatePem());
        Issue("server", ServerAuth);
    }

    public void Dispose()
    {
        _authority.Dispose();
        _log.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Nodes_show_a_separate_certificate_when_they_connect()
    {
        Issue("client", ClientAuth);
        var client = $$"""
            client-certificate { path = "{{PathOf("client.pem")}}", key-path = "{{PathOf("client.key")}}" }
            """;
        await using var first = await StartPeerAsync("first", client);
        await first.Client.SetAsync("key", "value");

        await using var second = await StartPeerAsync("second", client, first.PeerAddress);

        await Eventually.Holds(() => second.Problems.Count == 0);
        (await SendAsync(second, "EXISTS key")).ShouldBe(":1");
        _log.Has("extended key usage").ShouldBeFalse();
    }

    [Fact]
    public async Task Without_one_the_start_and_the_refusing_peer_name_the_usage_and_the_remedy()
    {
        await using var first = await StartPeerAsync("first", "");
        await Eventually.Holds(() => _log.Has("certificate.path lacks the extended key usage clientAuth"));
        _log.Has("tls-client-cert-file").ShouldBeTrue();

        await using var second = await StartPeerAsync("second", "", first.PeerAddress);

        await Eventually.Holds(() => _log.Has("'CN=server' lacks an extended key usage"));
    }

    [Fact]
    public async Task CONFIG_SET_loads_a_certificate_with_its_key_or_keeps_the_former_one()
    {
        Issue("renewed", ServerAuth);
        await using var node = await KvNode.StartAsync(new()
        {
            InMemory = true,
            Hocon = $$"""
                kv.gateway.tls { certificate-path = "{{PathOf("server.pem")}}", key-path = "{{PathOf("server.key")}}" }
                """,
        });
        Task SetAsync(params KvValue[] pairs) => node.Client.ExecuteAsync(["CONFIG", "SET", .. pairs]);

        await SetAsync("tls-cert-file", PathOf("server.pem"));
        var error = await Should.ThrowAsync<KvException>(() => SetAsync("tls-cert-file", PathOf("renewed.pem")));
        error.Message.ShouldContain("renewed.pem' can't be used");
        (await ShownAsync(node)).ShouldBe("CN=server");
        (await node.Client.ExecuteAsync("CONFIG", "GET", "tls-cert-file")).ToString().ShouldNotContain("renewed");

        await SetAsync("tls-cert-file", PathOf("renewed.pem"), "tls-key-file", PathOf("renewed.key"));
        (await ShownAsync(node)).ShouldBe("CN=renewed");
    }

    private async Task<string> ShownAsync(KvNode node)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(node.Gateway);
        await using var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            CertificateChainPolicy = new()
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                CustomTrustStore = { _authority },
                RevocationMode = X509RevocationMode.NoCheck,
            },
        });
        return tls.RemoteCertificate!.Subject;
    }

    private Task<KvNode> StartPeerAsync(string name, string more, params string[] seeds) => KvNode.StartAsync(new()
    {
        Name = name,
        InMemory = true,
        Seeds = seeds,
        LoggerFactory = _log,
        Hocon = $$"""
            akka.remote.dot-netty.tcp.enable-ssl = on
            akka.remote.dot-netty.tcp.ssl {
              certificate { path = "{{PathOf("server.pem")}}", key-path = "{{PathOf("server.key")}}" }
              trusted-certificates-path = "{{PathOf("ca.pem")}}"
              {{more}}
            }
            """,
    });

    private void Issue(string name, string usage)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var hosts = new SubjectAlternativeNameBuilder();
        hosts.AddDnsName("localhost");
        request.CertificateExtensions.Add(hosts.Build());
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(usage)], critical: false));
        var (from, until) = (new DateTimeOffset(_authority.NotBefore), new DateTimeOffset(_authority.NotAfter));
        using var issued = request.Create(_authority, from, until, RandomNumberGenerator.GetBytes(8));
        File.WriteAllText(PathOf($"{name}.pem"), issued.ExportCertificatePem());
        File.WriteAllText(PathOf($"{name}.key"), key.ExportPkcs8PrivateKeyPem());
    }

    private string PathOf(string name) => Path.Combine(_folder.FullName, name).Replace('\\', '/');
}

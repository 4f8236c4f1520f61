using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Engine.Tests.Transport;

public sealed class TlsTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kvstore");
    private readonly TestCertificates _ours = new("ours");
    private readonly TestCertificates _theirs = new("theirs");

    public void Dispose()
    {
        _ours.Dispose();
        _theirs.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Nodes_with_PEM_and_PFX_certificates_of_one_authority_exchange_encrypted_messages()
    {
        using var proxy = new TestProxy();
        await using var pem = await TestNode.StartAsync(Pem("a", _ours));
        await using var pfx = await TestNode.StartAsync($"{Pfx("b", _ours)}\n{proxy.Settings}");
        proxy.ForwardTo(pfx.Endpoint.BoundPort);
        pem.Send(pfx, "confidential");
        (await pfx.ReceiveAsync()).ShouldBe("confidential");
        pfx.Send(pem, "back");
        (await pem.ReceiveAsync()).ShouldBe("back");
        proxy.Recorded.Select(static bytes => bytes.AsSpan().IndexOf("confidential"u8)).Distinct().ShouldBe([-1]);
    }

    [Fact]
    public async Task A_certificate_of_another_authority_is_refused_in_both_directions()
    {
        await using var node = await TestNode.StartAsync(Pem("a", _ours));
        await using var stranger = await TestNode.StartAsync(Pem("b", _theirs));
        (await stranger.RefusalByAsync(node)).ShouldStartWith("TLS: ");
        (await node.FirstWarningAsync()).ShouldContain("the certificate 'CN=node' is not trusted");
        (await node.RefusalByAsync(stranger)).ShouldContain("the certificate 'CN=node' is not trusted");
        node.Endpoint.Context.Statistics(0, 0).RefusedPeers.ShouldBe(2);
        node.LoggingThread.ShouldBe("kv-worker");
    }

    [Fact]
    public async Task A_renewed_certificate_is_used_without_a_restart()
    {
        await using var node = await TestNode.StartAsync(Pem("a", _ours));
        await using var renewed = await TestNode.StartAsync(Pfx("b", _theirs));
        (await renewed.RefusalByAsync(node)).ShouldStartWith("TLS: ");
        Pfx("b", _ours);
        renewed.Send(node, "renewed");
        (await node.ReceiveAsync()).ShouldBe("renewed");
    }

    [Fact]
    public async Task A_renewed_certificate_that_cannot_be_read_leaves_the_previous_one_in_use()
    {
        await using var node = await TestNode.StartAsync(Pem("a", _ours));
        await using var renewed = await TestNode.StartAsync(Pfx("b", _ours));
        await File.WriteAllTextAsync(PathOf("b.pfx"), "half written");
        renewed.Send(node, "still here");
        (await node.ReceiveAsync()).ShouldBe("still here");
        renewed.Warnings.ShouldHaveSingleItem().ShouldStartWith("the renewed certificate can't be used");
    }

    [Fact]
    public async Task A_node_with_TLS_and_one_without_refuse_each_other()
    {
        await using var encrypted = new TestNode(Pem("a", _ours));
        await using var plain = new TestNode();
        (await encrypted.RefusalByAsync(plain)).ShouldStartWith("TLS: ");
        (await plain.FirstWarningAsync()).ShouldEndWith("it uses TLS, but this node has enable-ssl off");
        await plain.RefusalByAsync(encrypted);
        await Eventually.Holds(() => encrypted.Counters.TlsFailures == 2);
    }

    [IPv6Fact]
    public async Task A_certificate_for_an_IPv6_address_passes_the_host_name_check()
    {
        const string settings = "hostname = \"::1\"\nssl.validate-certificate-hostname = on\n";
        await using var a = await TestNode.StartAsync(settings + Pem("a", _ours, "::1"));
        await using var b = await TestNode.StartAsync(settings + Pem("b", _ours, "::1"));
        await using var misnamed = new TestNode(settings + Pem("c", _ours));
        (await a.RefusalByAsync(misnamed)).ShouldContain("does not match the peer's host name");
        a.Send(b, "named");
        (await b.ReceiveAsync()).ShouldBe("named");
    }

    [Fact]
    public async Task With_discovery_a_certificate_for_the_service_passes_the_host_name_check()
    {
        await using var a = new TestNode(
            "ssl.validate-certificate-hostname = on\n" + Pem("a", _ours), "kv.discovery.name = nodes.test");
        await a.StartSystemAsync();
        await using var b = await TestNode.StartAsync(Pem("b", _ours, "nodes.test"));
        await using var misnamed = new TestNode(Pem("c", _ours, "others.test"));
        (await a.RefusalByAsync(misnamed)).ShouldContain("does not match the peer's host name");
        a.Send(b, "named");
        (await b.ReceiveAsync()).ShouldBe("named");
    }

    [Theory]
    [InlineData("on", false)]
    [InlineData("off", true)]
    public async Task A_caller_without_a_certificate_is_accepted_only_if_none_is_required(string mutual, bool accepts)
    {
        await using var node = new TestNode($"{Pem("a", _ours)}\nssl.require-mutual-authentication = {mutual}");
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", node.Endpoint.BoundPort);
        await using var stream = new SslStream(client.GetStream(), false, static (_, _, _, _) => true);
        var hello = new Hello(Channel.Outside, new(node.Address.WithPort(1), 1), node.Address);

        var error = await Record.ExceptionAsync(async () =>
        {
            await stream.AuthenticateAsClientAsync("127.0.0.1");
            var handshake = new HandshakeStream(stream, new FrameReader(Frames.MaxHandshakeBytes), secret: null);
            (await handshake.CallAsync(hello, CancellationToken.None)).Accepted.ShouldNotBeNull();
        });

        (error is null).ShouldBe(accepts, $"{error}");
        if (!accepts)
            (await node.FirstWarningAsync()).ShouldContain("the peer presented no certificate");
    }

    [Theory]
    [InlineData("", "certificate.path is missing")]
    [InlineData("absent.pfx", "cannot be used")]
    [InlineData("a.roots", "cannot be used")]
    public void A_certificate_that_cannot_be_read_fails_the_start(string file, string reason) =>
        Should.Throw<ConfigurationException>(
                () => new TestNode(Settings("a", file == "" ? "" : $"path = \"{PathOf(file)}\"")))
            .Message.ShouldContain(reason);

    private string Pem(string name, TestCertificates authority, string host = "127.0.0.1")
    {
        using var certificate = authority.Issue(host);
        using var key = certificate.GetECDsaPrivateKey()!;
        File.WriteAllText(PathOf($"{name}.pem"), certificate.ExportCertificatePem());
        File.WriteAllText(PathOf($"{name}.key"), key.ExportPkcs8PrivateKeyPem());
        return Settings(name, $"path = \"{PathOf($"{name}.pem")}\", key-path = \"{PathOf($"{name}.key")}\"");
    }

    private string Pfx(string name, TestCertificates authority)
    {
        using var certificate = authority.Issue();
        File.WriteAllBytes(PathOf($"{name}.pfx"), certificate.Export(X509ContentType.Pkcs12, "password"));
        return Settings(name, $"path = \"{PathOf($"{name}.pfx")}\", password = password");
    }

    // Every node trusts our authority, so it is the other end that refuses a stranger.
    private string Settings(string name, string certificate)
    {
        var roots = PathOf($"{name}.roots");
        File.WriteAllText(roots, _ours.RootPem);
        return $"enable-ssl = on\nssl.trusted-certificates-path = \"{roots}\"\nssl.certificate {{ {certificate} }}";
    }

    private string PathOf(string file) => Path.Combine(_folder.FullName, file).Replace('\\', '/');
}

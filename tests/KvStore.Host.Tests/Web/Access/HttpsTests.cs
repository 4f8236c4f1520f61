using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using KvStore.Host.Tests.Configuration;

namespace KvStore.Host.Tests.Web.Access;

[Trait("Category", "Slow")]
public sealed class HttpsTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kv-https-");
    private readonly TlsFiles _files;
    private readonly X509Certificate2 _certificate;

    public HttpsTests()
    {
        _files = new TlsFiles(_folder.FullName);
        _certificate = X509CertificateLoader.LoadPkcs12FromFile(_files.Pfx, "secret");
    }

    [Fact]
    public async Task With_a_TLS_only_gateway_the_API_needs_HTTPS_and_probes_do_not()
    {
        await using var node = await StartAsync("kv.clients.password = secret");
        using var plain = node.Client(":secret");
        (await plain.GetAsync("/health/live")).Outcome.ShouldBe("200");
        (await plain.GetAsync("/metrics")).Outcome.ShouldBe("200");
        (await plain.GetAsync("keys")).Outcome.ShouldBe("403 HTTPSREQUIRED");
        (await node.SendRawAsync(
            "GET https://localhost/api/v1/keys HTTP/1.1\r\nHost: localhost\r\nX-Forwarded-Proto: https"))
            .ShouldContain("HTTPSREQUIRED");
        using var secure = Https(node);
        (await secure.PostAsync("session", """{"password": "secret"}""")).Headers.GetValues("Set-Cookie").Single()
            .ShouldContain("; secure;");
    }

    [Fact]
    public async Task With_a_separate_TLS_port_the_API_speaks_both()
    {
        await using var node = await StartAsync("kv.gateway.tls.port = 0");
        using var plain = node.Client();
        using var secure = Https(node);
        (await plain.PutAsync("keys/a", "1")).Outcome.ShouldBe("204");
        (await secure.GetAsync("keys/a"))["value"].ShouldBe("1");
    }

    [Fact]
    public async Task A_required_certificate_must_be_trusted_and_names_the_user()
    {
        await using var node = await StartAsync("""
            kv.clients.users = ["node on ~* +@read +acl|whoami"]
            kv.cluster.secret = ssssssssssssssssssssssssssssssss
            kv.gateway.tls { client-certificates = required, user-by-common-name = on }
            kv.gateway.tls.trusted-certificates-path = "{pem}"
            """);
        using var trusted = Https(node, _certificate);
        (await trusted.RunAsync("ACL WHOAMI")).ShouldBe("[\"node\"]");
        (await trusted.PutAsync("keys/a", "1")).Outcome.ShouldBe("403 NOPERM");

        using var sameName = X509CertificateLoader.LoadPkcs12FromFile(
            new TlsFiles(_folder.CreateSubdirectory("other").FullName).Pfx, "secret");
        using var untrusted = Https(node, sameName);
        using var anonymous = Https(node);
        using var plain = node.Client();
        await Should.ThrowAsync<HttpRequestException>(untrusted.GetAsync("keys"));
        await Should.ThrowAsync<HttpRequestException>(anonymous.GetAsync("keys"));
        (await plain.GetAsync("keys")).Outcome.ShouldBe("403 HTTPSREQUIRED");
    }

    public void Dispose()
    {
        _certificate.Dispose();
        _folder.Delete(recursive: true);
    }

    private Task<ApiNode> StartAsync(string settings) => ApiNode.StartAsync(
        _files.In("kv.gateway.tls { certificate-path = \"{pfx}\", password = secret }\n" + settings));

    // Accepts only the gateway's certificate.
    private ApiClient Https(ApiNode node, X509Certificate2? own = null) => new(
        $"https://{node.Web.EndPoint}",
        tls: new SslClientAuthenticationOptions
        {
            RemoteCertificateValidationCallback = (_, shown, _, _) =>
                shown?.GetCertHashString() == _certificate.Thumbprint,
            ClientCertificateContext = own is null ? null : SslStreamCertificateContext.Create(own, [], offline: true),
        });
}

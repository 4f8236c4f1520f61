using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using KvStore.Cli.Errors;

namespace KvStore.Cli.Tests;

/// <summary><c>kv</c> without <c>--tls</c> at a port that has it, and the reverse.</summary>
public sealed class TlsHintTests : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly X509Certificate2 _certificate;

    public TlsHintTests()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = TimeProvider.System.GetUtcNow();
        using var signed = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        // Windows cannot serve a key that exists only in memory.
        _certificate = X509CertificateLoader.LoadPkcs12(signed.Export(X509ContentType.Pkcs12), password: null);
        _listener.Start();
        _ = ServeAsync();
    }

    public void Dispose()
    {
        _listener.Dispose();
        _certificate.Dispose();
    }

    [Theory]
    [InlineData("ADDRESS PING")]
    [InlineData("-u redis://secret@ADDRESS GET k")]
    [InlineData("ADDRESS")]
    [InlineData("doctor --at ADDRESS")]
    public async Task The_error_names_the_option(string words)
    {
        var kv = new KvRun { Input = [.. "PING\n"u8] };
        var address = $"{_listener.LocalEndpoint}";

        (await kv.RunAsync(words.Replace("ADDRESS", address, StringComparison.Ordinal).Split(' ')))
            .ShouldBe(ExitCode.NoConnection);

        kv.Error.ShouldContain($"{address} expects TLS; add --tls");
    }

    [LinuxFact]
    public async Task A_plain_port_is_named_to_one_who_asks_for_TLS()
    {
        using var plain = new ScriptedServer(["-ERR Protocol error\r\n"]);
        var kv = new KvRun();

        (await kv.RunAsync("--tls", plain.Port, "PING")).ShouldBe(ExitCode.NoConnection);

        kv.Error.ShouldContain("does not answer in TLS");
    }

    private async Task ServeAsync()
    {
        while (true)
        {
            using var client = await _listener.AcceptTcpClientAsync();
            await using var tls = new SslStream(client.GetStream());
            try
            {
                await tls.AuthenticateAsServerAsync(_certificate);
            }
            catch (Exception error) when (error is AuthenticationException or IOException)
            {
                // As a node does, it closes the connection.
            }
        }
    }
}

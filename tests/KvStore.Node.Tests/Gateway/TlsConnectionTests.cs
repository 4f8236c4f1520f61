using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;

namespace KvStore.Node.Tests.Gateway;

/// <summary>Connections with TLS, on each transport.</summary>
public sealed class TlsConnectionTests : NodeSpec
{
    [Theory]
    [InlineData("auto")]
    [InlineData("sockets")]
    public async Task Long_requests_pushes_and_a_last_line_pass_and_a_damaged_record_does_not(string transport)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        await using var fixture = await StartNodeAsync(transport, certificate);

        var value = new string('v', 3_000_000);
        await using var talking = await ConnectAsync(fixture, certificate);
        await talking.WriteAsync(Encoding.ASCII.GetBytes($"*2\r\n$4\r\nECHO\r\n${value.Length}\r\n{value}\r\nPING"));
        await talking.ShutdownAsync();
        (await ReadToEndAsync(talking)).ShouldBe($"${value.Length}\r\n{value}\r\n+PONG\r\n");

        await using var subscriber = await ConnectAsync(fixture, certificate);
        await subscriber.WriteAsync("SUBSCRIBE news\n"u8.ToArray());
        await AwaitReplyAsync(fixture, "PUBLISH news hello\n", "1\n");
        await subscriber.WriteAsync("QUIT\n"u8.ToArray());
        (await ReadToEndAsync(subscriber)).ShouldBe("subscribe news 1\nmessage news hello\nOK\n");

        using var client = new TcpClient();
        await using var damaged = await ConnectAsync(fixture, certificate, client);
        await damaged.WriteAsync("SET a b"u8.ToArray());
        await AwaitClientCountAsync(fixture, 2);
        await client.GetStream().WriteAsync((byte[])[23, 3, 3, 0, 32, .. new byte[32]]);
        await AwaitClientCountAsync(fixture, 1);
        (await fixture.TalkAsync("EXISTS a\n")).ShouldBe("0\n");
    }

    private static async Task<SslStream> ConnectAsync(
        NodeFixture fixture, X509Certificate2 certificate, TcpClient? client = null)
    {
        client ??= new TcpClient();
        await client.ConnectAsync(fixture.Node.Endpoints.Encrypted!);
        var tls = new SslStream(
            client.GetStream(), leaveInnerStreamOpen: false, (_, shown, _, _) => certificate.Equals(shown));
        await tls.AuthenticateAsClientAsync("localhost");
        return tls;
    }

    private static async Task<string> ReadToEndAsync(SslStream tls)
    {
        using var reader = new StreamReader(tls);
        return await reader.ReadToEndAsync().WaitAsync(NodeFixture.Patience);
    }

    private async Task<NodeFixture> StartNodeAsync(string transport, X509Certificate2 certificate)
    {
        var path = Path.GetTempFileName();
        try
        {
            await File.WriteAllBytesAsync(path, certificate.Export(X509ContentType.Pkcs12, "secret"));
            return await StartNodeAsync($$"""
                kv.gateway.transport = {{transport}}
                kv.gateway.tls.port = 0
                kv.gateway.tls.password = secret
                kv.gateway.tls.certificate-path = {{JsonSerializer.Serialize(path)}}
                """);
        }
        finally
        {
            File.Delete(path);
        }
    }
}

using System.Net.Security;
using System.Net.Sockets;
using KvStore.EndToEnd.Tests.Processes;
using KvStore.Host.Tests.Configuration;
using StackExchange.Redis;

namespace KvStore.EndToEnd.Tests.Clients;

/// <summary>StackExchange.Redis with a user and TLS, on the nodes of a cluster that lets in no other user.</summary>
[Trait("Category", "Slow")]
public sealed class UserTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kvstore");
    private readonly TlsFiles _files;

    public UserTests() => _files = new TlsFiles(_folder.FullName);

    private string[] Settings =>
    [
        "--set", "kv.clients.password=secret",
        "--set", "kv.gateway.tls.port=0",
        "--set", $"kv.gateway.tls.certificate-path=\"{_files.Pfx}\"",
        "--set", "kv.gateway.tls.password=secret",
        "--set", "kv.gateway.tls.client-certificates=optional",
        "--set", $"kv.gateway.tls.trusted-certificates-path=\"{_files.Pem}\"",
        "--set", "kv.gateway.tls.user-by-common-name=on",
    ];

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_user_that_is_made_on_one_node_logs_in_with_TLS_on_all_and_after_a_restart()
    {
        await using var one = await NodeUnderTest.StartAsync("n1", more: Settings);
        await using var two = await NodeUnderTest.StartAsync("n2", seeds: [one.Remoting], more: Settings);
        (await one.AskAsync("GET k")).ShouldBe("ERR NOAUTH Authentication required.");
        await using (var admin = await ConnectAsync(one, "default", "secret"))
        {
            await Eventually.AreTrueAsync(
                async () => (await MakeUserAsync(admin)) == "OK", () => $"no user could be made:\n{one.Output}");
        }
        await UsesItsKeysAloneAsync(two);
        await one.KillAsync();
        await using var again = await NodeUnderTest.StartAsync(
            "n1", remoting: one.Remoting, seeds: [two.Remoting], dataFolder: one.DataFolder, more: Settings);
        await UsesItsKeysAloneAsync(again);
    }

    [Fact]
    public async Task A_certificate_is_as_good_as_a_password()
    {
        string[] user = ["--set", "kv.clients.users=[\"node on ~* +@all\"]"];
        await using var one = await NodeUnderTest.StartAsync("n1", more: [.. Settings, .. user]);
        await using var client = await ConnectAsync(one, user: null, password: null, certificate: _files.Pfx);
        ((string?)await client.GetDatabase().ExecuteAsync("ACL", "WHOAMI")).ShouldBe("node");
    }

    [Fact]
    public async Task A_renewed_certificate_is_shown_to_the_next_client()
    {
        await using var node = await NodeUnderTest.StartAsync("n1", more: Settings);
        var before = await ShownAsync(node);
        _ = new TlsFiles(_folder.FullName);
        File.SetLastWriteTimeUtc(_files.Pfx, DateTime.UtcNow.AddSeconds(1));
        (await ShownAsync(node)).ShouldNotBe(before);

        await File.WriteAllTextAsync(_files.Pfx, "nonsense");
        var renewed = await ShownAsync(node);
        await node.WaitForLineAsync(
            static l => l.Contains("cannot load the renewed certificate", StringComparison.Ordinal));
        (await ShownAsync(node)).ShouldBe(renewed);
    }

    private static async Task<string> ShownAsync(NodeUnderTest node)
    {
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", node.TlsPort);
        await using var stream = new SslStream(client.GetStream(), false, static (_, _, _, _) => true);
        await stream.AuthenticateAsClientAsync("node");
        return stream.RemoteCertificate!.GetCertHashString();
    }

    // While the node loads it makes no users.
    private static async Task<string?> MakeUserAsync(ConnectionMultiplexer admin)
    {
        try
        {
            return (string?)await admin.GetDatabase().ExecuteAsync(
                "ACL", "SETUSER", "alice", "on", ">pw", "~a:*", "+@all", "-@dangerous", "+info", "+config|get", "&*");
        }
        catch (RedisServerException error) when (error.Message.StartsWith("LOADING", StringComparison.Ordinal))
        {
            return null;
        }
    }

    private async Task UsesItsKeysAloneAsync(NodeUnderTest node)
    {
        await Eventually.AreTrueAsync(
            async () => await node.AskAsync("AUTH alice pw") == "OK", () => $"alice is not known:\n{node.Output}");
        await using var client = await ConnectAsync(node, "alice", "pw");
        var database = client.GetDatabase();
        await Eventually.AreTrueAsync(
            async () => await IsSetAsync(database), () => $"nothing could be written:\n{node.Output}");
        (await Should.ThrowAsync<RedisServerException>(() => database.StringGetAsync("b:1")))
            .Message.ShouldStartWith("NOPERM");
    }

    private static async Task<bool> IsSetAsync(IDatabase database)
    {
        try
        {
            return await database.StringSetAsync("a:1", "v");
        }
        catch (RedisServerException error) when (error.Message.StartsWith("LOADING", StringComparison.Ordinal)
            || error.Message.StartsWith("MISCONF This node is not registered", StringComparison.Ordinal))
        {
            return false;
        }
    }

    private Task<ConnectionMultiplexer> ConnectAsync(
        NodeUnderTest node, string? user, string? password, string? certificate = null)
    {
        var options = new ConfigurationOptions
        {
            EndPoints = { { "127.0.0.1", node.TlsPort } },
            User = user,
            Password = password,
            Ssl = true,
            SslHost = "node",
        };
        options.TrustIssuer(_files.Pem);
        if (certificate is not null)
            options.SetUserPfxCertificate(certificate, "secret");
        return ConnectionMultiplexer.ConnectAsync(SharedCluster.Patient(options));
    }
}

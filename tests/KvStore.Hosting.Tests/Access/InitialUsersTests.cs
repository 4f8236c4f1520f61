using System.Net.Sockets;
using System.Text;

namespace KvStore.Hosting.Tests.Access;

/// <summary>The ACL file gives a new database its users, and never changes those of an existing one.</summary>
public sealed class InitialUsersTests : IDisposable
{
    private const string Users = "# users\r\nuser default off\r\nuser shop on >secret ~* +@all\r\n";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kvstore-users-");
    private readonly LogLines _log = new();

    private string AclFile => Path.Combine(_folder.FullName, "users.acl").Replace('\\', '/');

    public void Dispose()
    {
        _log.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_new_database_stores_the_users_and_keeps_them_when_the_file_changes()
    {
        await File.WriteAllTextAsync(AclFile, Users);
        await using (var first = await StartAsync())
            (await SendAsync(first, "SET x 1", "AUTH shop secret", "SET x 1")).ShouldBe("-NOAUTH +OK +OK");
        await File.AppendAllTextAsync(AclFile, "user eve on nopass");

        await using var node = await StartAsync();

        await Eventually.Holds(() => _log.Has("users.acl': eve. Run ACL LOAD"));
        (await SendAsync(node, "PING", "AUTH eve x", "AUTH shop secret", "ACL LOAD", "AUTH eve x"))
            .ShouldBe("-NOAUTH -WRONGPASS +OK +OK +OK");
    }

    [Fact]
    public async Task A_joining_node_is_closed_until_it_has_the_users_of_the_database()
    {
        await using var first = await StartAsync();
        await Eventually.Holds(() => _log.Has("was not loaded: it does not exist"));
        await File.WriteAllTextAsync(AclFile, "user default off\nuser eve on nopass +@all");
        await using var joining = await KvNode.StartAsync(new()
        {
            Name = "joining",
            InMemory = true,
            LoggerFactory = _log,
            Hocon = $"""
                kv.cluster.start-alone = off
                kv.clients.acl-file = "{AclFile}"
                """,
        });

        (await SendAsync(joining, "INFO", "AUTH eve x", $"KVCLUSTER JOIN {first.PeerAddress}"))
            .ShouldStartWith("-NOAUTH +OK +");

        await Eventually.Holds(() => _log.Has("users.acl': default, eve"));
        foreach (var node in (KvNode[])[first, joining])
            (await SendAsync(node, "SET x 1", "AUTH eve x")).ShouldBe("+OK -WRONGPASS");
    }

    [Fact]
    public async Task An_invalid_file_stops_only_a_new_database()
    {
        await File.WriteAllTextAsync(AclFile, "user shop +nothing");
        (await Should.ThrowAsync<KvNodeException>(StartAsync)).Message.ShouldContain("'shop', rule 1:");
        await File.WriteAllTextAsync(AclFile, "user default off");
        await (await StartAsync()).DisposeAsync();
        await File.WriteAllTextAsync(AclFile, "user shop +nothing");

        await using var node = await StartAsync();

        await Eventually.Holds(() => _log.Has("was not loaded: user 'shop'"));
        (await SendAsync(node, "PING")).ShouldBe("-NOAUTH");
    }

    // Returns the first word of each line of the replies.
    private static async Task<string> SendAsync(KvNode node, params string[] commands)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(node.Gateway);
        using var reader = new StreamReader(client.GetStream());
        var words = new List<string?>();
        foreach (var command in commands)
        {
            await reader.BaseStream.WriteAsync(Encoding.UTF8.GetBytes(command + "\r\n"));
            words.Add((await reader.ReadLineAsync())?.Split(' ')[0]);
        }
        return string.Join(' ', words);
    }

    private Task<KvNode> StartAsync() => KvNode.StartAsync(
        new() { DataFolder = _folder.FullName, LoggerFactory = _log, Hocon = $"kv.clients.acl-file = \"{AclFile}\"" });
}

using static KvStore.Hosting.Tests.Access.Wire;

namespace KvStore.Hosting.Tests.Access;

/// <summary>The ACL file gives a new database its users, and applies again when it has changed.</summary>
public sealed class InitialUsersTests : IDisposable
{
    private const string Secret = "the secret of this test's cluster";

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
    public async Task A_new_database_stores_the_users_and_a_changed_file_applies_before_the_first_login()
    {
        await File.WriteAllTextAsync(AclFile, Users);
        await using (var first = await StartAsync())
            (await SendAsync(first, "SET x 1", "AUTH shop secret", "SET x 1")).ShouldBe("-NOAUTH +OK +OK");
        await File.WriteAllTextAsync(AclFile, "user shop on >new ~* +@all\nuser eve on nopass");

        await using var node = await StartAsync();

        (await SendAsync(node, "PING", "AUTH shop secret", "AUTH shop new", "AUTH eve x"))
            .ShouldBe("-NOAUTH -WRONGPASS +OK +OK");
    }

    [Theory]
    [InlineData("ACL LOAD")]
    [InlineData("ACL SAVE")]
    public async Task A_file_that_was_loaded_or_saved_does_not_undo_a_later_command(string command)
    {
        await File.WriteAllTextAsync(AclFile, "user shop on >first");
        await using (var first = await StartAsync())
        {
            await File.WriteAllTextAsync(AclFile, "user shop on >second");
            (await AskDoctorAsync(first)).ShouldStartWith("problem: kv.clients.acl-file");
            await AwaitDoctorAsync(first, "problem", "is not in force for these users: shop");
            (await SendAsync(first, command)).ShouldBe("+OK");
            (await AskDoctorAsync(first)).ShouldBe("");
            (await SendAsync(first, "ACL SETUSER shop resetpass >third")).ShouldBe("+OK");
        }
        await File.AppendAllTextAsync(AclFile, "\n# A comment is no change.\n");

        await using var node = await StartAsync();

        await AwaitDoctorAsync(node, "advice", "users.acl': shop");
        (await SendAsync(node, "AUTH shop third")).ShouldBe("+OK");
    }

    [Fact]
    public async Task A_joining_node_is_closed_until_it_has_the_users_of_the_database()
    {
        await File.WriteAllTextAsync(AclFile, "");
        await using var first = await StartAsync();
        await File.WriteAllTextAsync(AclFile, "user default off\nuser eve on nopass +@all");
        await using var joining = await KvNode.StartAsync(new()
        {
            Name = "joining",
            Secret = Secret,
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
    public async Task A_missing_file_does_not_leave_a_new_database_open() =>
        (await Should.ThrowAsync<KvNodeException>(StartAsync)).Message.ShouldContain("users.acl': it does not exist");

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

    private Task<KvNode> StartAsync() => KvNode.StartAsync(new()
    {
        DataFolder = _folder.FullName,
        Secret = Secret,
        LoggerFactory = _log,
        Hocon = $"kv.clients.acl-file = \"{AclFile}\"",
    });
}

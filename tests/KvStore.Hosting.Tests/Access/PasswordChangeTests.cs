using static KvStore.Hosting.Tests.Access.Wire;

namespace KvStore.Hosting.Tests.Access;

/// <summary>The ways to change a password in a cluster, and which source wins after a restart.</summary>
public sealed class PasswordChangeTests : IDisposable
{
    private const string First = "user shop on >first\nuser gone on nopass";
    private const string Second = "user shop on >second";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kvstore-passwords-");

    // What the next node starts with.
    private string _users = First;
    private string _password = "old";

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Each_version_of_the_file_applies_once_whichever_nodes_bring_it()
    {
        await using var cluster = await KvTestCluster.StartAsync(3, WithFile);
        (await SendAsync(cluster[0].Node, "ACL SETUSER own on nopass")).ShouldBe("+OK");
        await AcceptEverywhereAsync(cluster, "own x");

        await cluster.StopAsync(cluster[2]);
        await RestartAsync(cluster, 0, Second);
        await AcceptEverywhereAsync(cluster, "shop second");
        foreach (var node in cluster.Nodes.Take(2))
        {
            (await SendAsync(node.Node, "AUTH shop first", "AUTH gone x", "AUTH own x"))
                .ShouldBe("-WRONGPASS -WRONGPASS +OK");
        }

        // Neither the old file nor the one that has already applied undoes a command.
        (await SendAsync(cluster[0].Node, "ACL SETUSER shop resetpass >third")).ShouldBe("+OK");
        await RestartAsync(cluster, 2, Second);
        await AwaitDoctorAsync(cluster[2].Node, "advice", "shop");
        await RestartAsync(cluster, 1, First);
        await AwaitDoctorAsync(cluster[1].Node, "problem", "for these users: gone, shop");
        await AwaitDoctorAsync((await cluster.AddNodeAsync()).Node, "problem", "for these users: gone, shop");
        await AcceptEverywhereAsync(cluster, "shop third");

        // A node that had the newer file goes back on purpose.
        await RestartAsync(cluster, 0, First);
        await AcceptEverywhereAsync(cluster, "shop first");
    }

    [Fact]
    public async Task A_node_with_an_empty_folder_brings_a_new_file()
    {
        await using var cluster = await KvTestCluster.StartAsync(1, WithFile);
        _users = Second;

        await cluster.AddNodeAsync();

        await AcceptEverywhereAsync(cluster, "shop second");
        (await SendAsync(cluster[0].Node, "AUTH shop first", "AUTH gone x")).ShouldBe("-WRONGPASS -WRONGPASS");
    }

    [Fact]
    public async Task Commands_change_a_configured_password_until_the_configuration_has_a_new_one()
    {
        await using var cluster = await KvTestCluster.StartAsync(
            3, options => (options.Password, options.Secret) = (_password, new string('s', 32)));

        (await SendAsync(cluster[0].Node, "AUTH old", "ACL SETUSER default >both")).ShouldBe("+OK +OK");
        await AcceptEverywhereAsync(cluster, "both");
        await AcceptEverywhereAsync(cluster, "old");
        await cluster.StopAsync(cluster[2]);
        (await SendAsync(cluster[1].Node, "AUTH old", "CONFIG SET requirepass new", "PING")).ShouldBe("+OK +OK +PONG");
        await cluster.RestartAsync(cluster[2]);
        await AcceptEverywhereAsync(cluster, "new");
        foreach (var node in cluster.Nodes)
            (await SendAsync(node.Node, "AUTH old", "AUTH both", "PING")).ShouldBe("-WRONGPASS -WRONGPASS -NOAUTH");

        // The program that embeds the node still logs in with the configured password.
        await using (var client = cluster[0].Node.CreateClient())
            (await client.ExecuteAsync("ACL", "WHOAMI")).ToString().ShouldBe("default");
        await AwaitDoctorAsync(cluster[0].Node, "advice", "applies only while the node loads");

        _password = "recovery";
        await cluster.RestartAsync(cluster[0]);
        (await SendAsync(cluster[0].Node, "AUTH new", "AUTH recovery")).ShouldBe("-WRONGPASS +OK");
        (await AskDoctorAsync(cluster[0].Node)).ShouldBe("");
        (await SendAsync(cluster[0].Node, "AUTH recovery", "CONFIG SET requirepass last")).ShouldBe("+OK +OK");
        await AcceptEverywhereAsync(cluster, "last");
    }

    [Theory]
    [InlineData("ACL SETUSER default >second")]
    [InlineData("ACL SETUSER default -flushall")]
    [InlineData("CONFIG SET requirepass new")]
    public async Task The_doctor_advises_only_while_a_command_makes_the_default_user_differ(string change)
    {
        await using var cluster = await KvTestCluster.StartAsync(1, options => options.Password = _password);
        var node = cluster[0].Node;

        (await SendAsync(node, "AUTH old", change)).ShouldBe("+OK +OK");
        await AwaitDoctorAsync(node, "advice", "applies only while the node loads");

        (await node.Client.ExecuteAsync("ACL", "SETUSER", "default", "resetpass", ">old", "+@all")).ToString()
            .ShouldBe("OK");
        (await AskDoctorAsync(node)).ShouldBe("");
    }

    // No machine has this optional address, so the test listens only on loopback.
    [Fact]
    public async Task Protected_mode_keeps_a_password_on_a_node_that_is_meant_for_other_machines()
    {
        await using var node = await KvNode.StartAsync(
            new() { InMemory = true, Password = "old", Hocon = "kv.gateway.other-hosts = [\"-192.0.2.1\"]" });

        (await SendAsync(node, "AUTH old", "CONFIG SET requirepass ''", "ACL SETUSER default nopass"))
            .ShouldBe("+OK -ERR -ERR");
        (await SendAsync(node, "PING", "AUTH old", "CONFIG SET requirepass new")).ShouldBe("-NOAUTH +OK +OK");
    }

    private Task RestartAsync(KvTestCluster cluster, int node, string users)
    {
        _users = users;
        return cluster.RestartAsync(cluster[node]);
    }

    private void WithFile(KvNodeOptions options)
    {
        var path = Path.Combine(_folder.FullName, $"{options.Name}.acl").Replace('\\', '/');
        File.WriteAllText(path, _users);
        options.Hocon += $"\nkv.clients.acl-file = \"{path}\"";
    }
}

using System.Net;
using System.Net.Sockets;
using static KvStore.Hosting.Tests.Access.Wire;

namespace KvStore.Hosting.Tests.Access;

/// <summary>Neither the peer port, an empty node nor the console bypasses the clients' logins.</summary>
public sealed class ClosedByDefaultTests
{
    private const string Restricted = "kv.clients.users = [\"default on >pw ~* &* +@all\"]";

    [Fact]
    public async Task Every_member_requires_the_password_of_a_peer()
    {
        await using var first = await KvNode.StartAsync(new() { InMemory = true, PeerPort = 0, Password = "pw" });
        await using var second = await JoinAsync("second", first.PeerAddress, new() { Password = "pw" });
        await Eventually.Holds(() => second.Problems.Count == 0);

        foreach (var member in (KvNode[])[first, second])
            await ShouldRefuseStrangerAsync(member);
    }

    [Fact]
    public async Task A_lone_node_with_only_users_admits_no_peer()
    {
        await using var node = await KvNode.StartAsync(new() { InMemory = true, Hocon = Restricted });

        await ShouldRefuseStrangerAsync(node);
    }

    [Fact]
    public async Task A_node_with_only_users_needs_a_secret_for_its_seeds()
    {
        using var seed = Silent();

        var error = await Should.ThrowAsync<KvNodeException>(
            () => JoinAsync("n2", $"{seed.LocalEndpoint}", new() { Hocon = Restricted }));

        error.Message.ShouldContain("the same kv.cluster.secret-file");
    }

    [Fact]
    public async Task An_empty_node_reports_its_state_but_only_a_configured_user_administers_it()
    {
        using var seed = Silent();
        await using var node = await JoinAsync(
            "n2", $"{seed.LocalEndpoint}", new() { Hocon = "kv.clients.users = [\"admin on >pw +@all\"]" });

        (await SendAsync(node, "CLIENT PAUSE 0", "KVCLUSTER DOWN n1", $"KVCLUSTER JOIN {node.PeerAddress}"))
            .ShouldBe("-LOADING -LOADING -LOADING");
        (await SendAsync(node, "KVCLUSTER STATUS")).ShouldNotStartWith("-");
        (await SendAsync(node, "AUTH admin pw", "CLIENT PAUSE 0")).ShouldBe("+OK +OK");
    }

    [Fact]
    public async Task A_node_that_waits_for_JOIN_takes_it()
    {
        await using var node = await KvNode.StartAsync(
            new() { InMemory = true, Hocon = "kv.cluster.start-alone = off" });

        (await SendAsync(node, "CLIENT PAUSE 0", $"KVCLUSTER JOIN {node.PeerAddress}")).ShouldBe("-LOADING +OK");
    }

    [Theory]
    [InlineData("", HttpStatusCode.OK)]
    [InlineData("kv.web.hosts = [proxy]", HttpStatusCode.Forbidden)]
    [InlineData("kv.web { hosts = [proxy], api = open }", HttpStatusCode.OK)]
    public async Task On_a_shared_web_port_no_request_counts_as_local(string settings, HttpStatusCode status)
    {
        await using var node = await KvNode.StartAsync(new() { InMemory = true, ConsolePort = 0, Hocon = settings });
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = node.ConsoleUrl };

        using var api = await http.GetAsync(new Uri("/api/v1/overview", UriKind.Relative));
        using var metrics = await http.GetAsync(new Uri("/metrics", UriKind.Relative));

        (api.StatusCode, metrics.StatusCode).ShouldBe((status, HttpStatusCode.OK));
    }

    private static async Task ShouldRefuseStrangerAsync(KvNode member)
    {
        const string refusal = "the peer requires its password";
        using var log = new LogLines();
        await using var stranger = await JoinAsync("stranger", member.PeerAddress, new() { LoggerFactory = log });
        await Eventually.Holds(() => stranger.Problems.Count == 0 || log.Has(refusal));
        stranger.Problems.ShouldNotBeEmpty();
    }

    private static TcpListener Silent()
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return listener;
    }

    private static Task<KvNode> JoinAsync(string name, string seed, KvNodeOptions options)
    {
        (options.Name, options.InMemory, options.PeerPort, options.Seeds) = (name, true, 0, [seed]);
        return KvNode.StartAsync(options);
    }
}

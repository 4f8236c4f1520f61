using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.AnyNode;

/// <summary>Replies that must not depend on the client's node.</summary>
public abstract class AnyNodeSpec : IDisposable
{
    private protected AnyNodeSpec(TestGroups nodes)
    {
        Nodes = nodes;
        Nodes.Run(2_000);
        foreach (var host in Nodes.Hosts)
            host.Store.Parts.ShareSettings();
        Clients = [.. Nodes.Hosts.Select(host => Nodes.Connect(host.Replica.Administration.Settings.Name))];
    }

    private protected TestGroups Nodes { get; }

    /// <summary>One for each node.</summary>
    private protected TestClient[] Clients { get; }

    public void Dispose()
    {
        Nodes.Dispose();
        GC.SuppressFinalize(this);
    }

    [Theory]
    [InlineData("SET @ v", "SCAN", 1)]
    [InlineData("SADD c @", "SSCAN c", 1)]
    [InlineData("HSET c @ v", "HSCAN c", 2)]
    [InlineData("ZADD c 1 @", "ZSCAN c", 2)]
    public void A_scan_whose_pages_go_to_the_nodes_in_turn_returns_each_name_once(string add, string scan, int step)
    {
        var names = Enumerable.Range(0, 1_600).Select(static i => $"k{i}").ToList();
        foreach (var chunk in names.Chunk(200))
            Clients[0].Lines([.. chunk.Select(name => add.Replace("@", name, StringComparison.Ordinal))]);
        Nodes.Run(200);
        var (cursor, found) = ("0", new List<string>());

        for (var page = 0; page == 0 || cursor != "0"; page++)
        {
            page.ShouldBeLessThan(1_000);
            var words = Clients[page % Clients.Length].Lines($"{scan} {cursor} COUNT 10").Split(' ');
            ulong.Parse(cursor = words[0]).ShouldBeLessThan(1UL << 53);
            found.AddRange(words[1..].Chunk(step).Select(static pair => pair[0]).Where(static w => w[0] == 'k'));
        }

        found.Order(StringComparer.Ordinal).ShouldBe(names.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("SET t v", "DEL t")]
    [InlineData("SET t v", "UNLINK t")]
    [InlineData("HSET t f v other v", "HDEL t f")]
    public void Of_concurrent_deletes_exactly_one_finds_the_value(string write, string delete)
    {
        Clients[0].Lines(write);
        Nodes.Run(200);

        Array.ForEach(Clients, client => client.Begin(delete));

        Clients.Sum(static client => int.Parse(client.AwaitLines())).ShouldBe(1);
    }

    [Fact]
    public void A_setting_of_the_database_applies_to_all_nodes_until_it_is_unset()
    {
        Clients[1].Lines("CONFIG SET zset-max-ziplist-entries 7 slowlog-max-len 9").ShouldBe("OK");
        Nodes.Run(200);
        ValuesOf("zset-max-listpack-entries").ShouldAllBe(static value => value == "7");
        ValuesOf("slowlog-max-len").Count(static value => value == "9").ShouldBe(1);
        Clients[0].Lines("ACL USERS").ShouldBe("default");

        Clients[2].Lines("CONFIG UNSET zset-max-listpack-entries").ShouldBe("OK");
        Nodes.Run(200);
        ValuesOf("zset-max-ziplist-entries").ShouldAllBe(static value => value == "128");
    }

    [Fact]
    public void The_list_of_clients_has_those_of_all_nodes_unless_it_names_one()
    {
        Array.ForEach(Clients, static client => client.Lines("CLIENT SETNAME worker"));
        var first = Nodes.Hosts.First().Replica.Administration.Settings.Name;

        Clients[1].Lines("CLIENT LIST").AsSpan().Count("name=worker").ShouldBe(Clients.Length);
        Clients[1].Resp("HELLO 3", "CLIENT LIST").AsSpan().Count("name=worker").ShouldBe(Clients.Length);
        Clients[2].Lines($"KVCLUSTER ON {first} CLIENT LIST").AsSpan().Count("name=worker").ShouldBe(1);
    }

    [Fact]
    public void A_client_of_another_node_can_be_unblocked_and_killed()
    {
        var last = Nodes.Hosts.Last();
        var waiter = Nodes.Connect(last.Replica.Administration.Settings.Name).Begin("BLPOP q 0");
        Nodes.Run(200);

        Clients[0].Lines($"CLIENT UNBLOCK {waiter.Session.Id}").ShouldBe("1");
        waiter.AwaitLines().ShouldBe("(nil)");
        Clients[0].Lines($"CLIENT KILL ID {waiter.Session.Id}").ShouldBe("1");
        last.Store.ServerInfo.Disconnected.ShouldBe([waiter.Session]);
    }

    private List<string> ValuesOf(string setting) =>
        [.. Clients.Select(client => client.Lines($"CONFIG GET {setting}").Split(' ')[^1])];
}

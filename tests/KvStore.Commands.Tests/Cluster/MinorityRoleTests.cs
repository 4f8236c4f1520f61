using KvStore.Commands.Tests.Consensus;
using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.Cluster;

/// <summary>n1 has led and is cut off. It must not look like a master to any client.</summary>
public sealed class MinorityRoleTests : RoundSpec
{
    public MinorityRoleTests()
    {
        foreach (var (i, host) in Nodes.Hosts.Index())
        {
            var view = host.Store.Parts.Sentinel;
            (view.IsEnabled, view.MasterName) = (true, "shop");
            host.Replica.Administration.Gateway = $"n{i + 1}:6100";
        }
        Nodes.Run(1_000);
        Isolate("n1");
        Nodes.Run(3_000);
    }

    [Fact]
    public void It_is_the_replica_of_a_master_that_is_down_until_the_network_heals()
    {
        var client = Nodes.Connect("n1");

        client.Lines("INFO replication").ShouldMatch("role:slave master_host:n[23] .*master_link_status:down");
        client.Lines("ROLE").ShouldMatch("^slave n[23] 6100 connect ");
        client.Lines("HELLO").ShouldContain("role replica");
        Heal();
        Nodes.Run(3_000);

        client.Lines("INFO replication").ShouldContain("role:master");
    }

    [Fact]
    public void A_person_reads_the_cause_and_goes_on_at_level_one()
    {
        var client = Connect("n1", "default");

        client.Lines("GET k").ShouldBe(
            "ERR READONLY no majority: this node reaches 1 of 3 voters, and needs 2 (not reachable: n2, n3); "
            + "not applied. Use another node, or start the missing ones. CONSISTENCY one uses this node's own data, "
            + "as all commands do with kv.consistency.without-majority = serve.");

        client.Session.Closing.ShouldBeFalse();
        client.Lines("CONSISTENCY one", "GET k").ShouldBe("OK (nil)");
    }

    [Theory]
    [InlineData("n1", true)]
    [InlineData("n2", false)]
    public void Its_sentinel_ends_a_handshake_so_that_the_client_tries_the_next(string node, bool isClosed)
    {
        var sentinel = Sentinel(node);

        (sentinel.Resp("HELLO 3").Length == 0).ShouldBe(isClosed);

        sentinel.Session.Closing.ShouldBe(isClosed);
    }

    [Fact]
    public void Its_sentinel_names_no_master()
    {
        Sentinel("n1").Lines("SENTINEL get-master-addr-by-name shop").ShouldContain("IDONTKNOW");
        Sentinel("n3").Lines("SENTINEL get-master-addr-by-name shop").ShouldBe("n2 6100");
    }

    private TestClient Sentinel(string node)
    {
        var client = Nodes.Connect(node);
        client.Session.SentinelOffset = 20_000;
        return client;
    }
}

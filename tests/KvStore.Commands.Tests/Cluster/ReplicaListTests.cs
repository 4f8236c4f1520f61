using KvStore.Commands.Tests.Consensus;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Messaging;

namespace KvStore.Commands.Tests.Cluster;

/// <summary>What libraries learn about a node's peers: from INFO, ROLE, WAITAOF and a message.</summary>
public sealed class ReplicaListTests : RoundSpec
{
    private const string Hint = "$7 message $26 __Booksleeve_MasterChanged $1 *";

    private readonly Dictionary<TestHost, TopologyHints> _hints = [];

    public ReplicaListTests()
        : base(new ReplicaSettings { Durable = true })
    {
        foreach (var (i, host) in Nodes.Hosts.Index())
        {
            host.Replica.Administration.Gateway = $"n{i + 1}:6100";
            _hints[host] = new(host.Replica, host.Store.Channels.Subscriptions, host.Store.ServerInfo);
        }
        Pass(1_000);
    }

    [Fact]
    public void INFO_and_ROLE_list_the_peers_with_what_they_have_acknowledged()
    {
        var client = Connect("n1", "leader");
        client.Lines("SET a 1", "SET b 2", "WAIT 2 0").ShouldBe("OK OK 2");

        client.Lines("ROLE").ShouldBe("master 2 n2 6100 2 n3 6100 2");
        client.Lines("INFO replication").ShouldContain(
            "connected_slaves:2 slave0:ip=n2,port=6100,state=online,offset=2,lag=0 slave1:ip=n3,");
    }

    [Fact]
    public void A_lost_peer_is_not_listed()
    {
        Isolate("n1");
        Pass(70_000);

        Connect("n2", "one").Lines("INFO replication").ShouldContain("connected_slaves:1 slave0:ip=n3,");
    }

    [Theory]
    [InlineData("n1", "leader")]
    [InlineData("n3", "leader")]
    [InlineData("n3", "one")]
    [InlineData("n3", "linearizable")]
    public void WAITAOF_causes_the_syncs_that_it_waits_for_and_needs_no_status(string node, string level)
    {
        var client = Connect(node, level);
        Nodes.Net.Syncs = static replica => replica.Quorum.AwaitsSync;
        client.Lines("SET a 1").ShouldBe("OK");
        Nodes.Net.Loses = static (_, _, message) => message is ReplicaStatus;

        client.Lines("WAITAOF 1 2 400").ShouldBe("1 2");
        Nodes.Hosts.ShouldAllBe(static host => !host.Replica.Quorum.AwaitsSync);
    }

    [Fact]
    public void WAITAOF_counts_no_peer_whose_sync_has_not_ended()
    {
        var (client, slow) = (Connect("n1", "leader"), Nodes["n2"].Replica);
        Nodes.Net.Syncs = replica => replica != slow;

        client.Lines("SET a 1", "WAITAOF 1 2 400").ShouldBe("OK 1 1");
    }

    [Fact]
    public void StackExchange_Redis_is_told_once_to_check_its_servers_when_a_node_falls_silent()
    {
        var (subscriber, library, other) = (Nodes.Connect("n3"), Nodes.Connect("n3"), Nodes.Connect("n3"));
        subscriber.Resp("SUBSCRIBE shop:__Booksleeve_MasterChanged");
        library.Resp("HELLO 3", "CLIENT SETINFO LIB-NAME SE.Redis");
        other.Resp("HELLO 3", "PSUBSCRIBE *");
        Pass(1_000);
        library.TakePushes().ShouldBeEmpty();

        Isolate("n1");
        Pass(5_000);

        library.TakePushes().ShouldBe($">3 {Hint}");
        subscriber.TakePushes().ShouldBe("*3 $7 message $31 shop:__Booksleeve_MasterChanged $1 *");
        other.TakePushes().ShouldBeEmpty();
    }

    [Fact]
    public void A_node_that_loads_fails_the_handshake_of_StackExchange_Redis_only()
    {
        var (library, other) = (Nodes.Connect("n3"), Nodes.Connect("n3"));
        Nodes["n3"].Store.ServerInfo.Loading = true;

        library.Lines("CLIENT SETINFO LIB-NAME SE.Redis", "ECHO tracer").ShouldStartWith("OK ERR LOADING");
        other.Lines("ECHO tracer").ShouldBe("tracer");
    }

    private void Pass(long ms)
    {
        for (var passedMs = 0; passedMs < ms; passedMs += 100)
        {
            Nodes.Run(100);
            foreach (var host in Nodes.Hosts)
            {
                _hints[host].Tick();
                host.Store.Parts.Replicas.Tick();
            }
        }
    }
}

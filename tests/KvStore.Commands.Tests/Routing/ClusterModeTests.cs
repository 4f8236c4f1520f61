using KvStore.Commands.Tests.Streams;

namespace KvStore.Commands.Tests.Routing;

/// <summary>Two groups of two nodes with <c>kv.gateway.cluster-mode</c> on. Key a is in g2, and key b in g1.</summary>
public sealed class ClusterModeTests : IDisposable
{
    private readonly TestGroups _groups = new();
    private readonly TestClient _client;

    public ClusterModeTests()
    {
        var port = 7001;
        foreach (var host in _groups.Hosts)
        {
            host.Store.ServerInfo.IsClusterMode = true;
            host.Replica.Administration.Gateway = $"[::1]:{port++}";
        }
        _groups.Run(1_000);
        _client = _groups.Connect("g1-2");
    }

    public void Dispose() => _groups.Dispose();

    [Fact]
    public void The_nodes_of_a_group_share_a_shard_id()
    {
        var ids = _groups.Hosts.Select(static host => host.Store.Send("CLUSTER MYSHARDID\n").TrimEnd()).ToList();

        ids.Select(id => ids.IndexOf(id)).ShouldBe([0, 0, 2, 2]);
        ids[0].ShouldMatch("^[0-9a-f]{40}$");
    }

    [Fact]
    public void The_topology_lists_each_groups_leader_as_its_master()
    {
        var ids = _groups.Hosts.Select(static host => host.Store.Send("CLUSTER MYID\n").TrimEnd()).ToList();
        var epoch = _groups.Cluster.Map.Epoch;
        string Node(int index) => $"*4 $3 ::1 :{7001 + index} $40 {ids[index]} *0";

        ids.Distinct().Count().ShouldBe(4);
        _client.Resp("CLUSTER SLOTS")
            .ShouldBe($"*2 *4 :0 :8191 {Node(0)} {Node(1)} *4 :8192 :16383 {Node(2)} {Node(3)}");
        _client.Lines("CLUSTER NODES").ShouldStartWith(
            $"{ids[0]} ::1:7001@0 master - 0 0 {epoch} connected 0-8191 "
            + $"{ids[1]} ::1:7002@0 myself,slave {ids[0]} 0 0 {epoch} connected {ids[2]} ");
        _client.Resp("CLUSTER SHARDS")
            .ShouldStartWith($"*2 *4 $5 slots *2 :0 :8191 $5 nodes *2 *14 $2 id $40 {ids[0]} $4 port :7001 ");
        _client.Lines("CLUSTER INFO").ShouldContain("cluster_enabled:1");
    }

    [Fact]
    public void Another_groups_key_gets_MOVED_to_a_live_node()
    {
        _client.Resp("SET b 1", "GET a", "BLPOP a 0").ShouldBe("+OK -MOVED 15495 ::1:7003 -MOVED 15495 ::1:7003");

        _groups.Net.Crash(_groups["g2-1"].Replica);
        _groups.Run(3_000);
        _client.Resp("GET a").ShouldBe("-MOVED 15495 ::1:7004");
    }

    [Fact]
    public void A_transaction_runs_in_the_group_that_owns_its_slot_at_EXEC()
    {
        _client.Resp("MULTI", "INCR a", "EXEC").ShouldBe("+OK +QUEUED *1 :1");
        _client.Resp("MULTI", "INCR b").ShouldBe("+OK +QUEUED");
        _groups.Rebalance("g1");

        _client.Resp("EXEC", "GET b").ShouldBe("*1 :1 -MOVED 3300 ::1:7003");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_that_stops_or_loads_names_one_that_serves(bool isStopping)
    {
        var (leader, server) = (_groups.Connect("g1-1"), _groups["g1-1"].Store.ServerInfo);
        (server.Stopping, server.Loading) = (isStopping, !isStopping);

        leader.Resp("INCR b", "GET a").ShouldBe("-MOVED 3300 ::1:7002 -MOVED 15495 ::1:7003");
        leader.Resp("MULTI", "INCR b", "EXEC").ShouldStartWith("+OK -MOVED 3300 ::1:7002 -EXECABORT ");
        leader.Resp("PING").ShouldStartWith("-LOADING ");
        leader.Resp("KVCLUSTER FORWARD", "INCR b").ShouldStartWith("+OK -LOADING ");
    }

    [Fact]
    public void A_blocked_command_follows_when_its_node_stops_unless_the_whole_group_does()
    {
        var leader = _groups.Connect("g1-1").Begin("BLPOP b 0");
        _groups["g1-1"].Store.ServerInfo.Stopping = true;
        leader.AwaitLines().ShouldBe("ERR MOVED 3300 ::1:7002");

        _groups["g1-2"].Replica.Leadership.Declines = true;
        _groups.Run(1_000);
        leader.Resp("INCR b").ShouldStartWith("-LOADING ");
    }

    [Fact]
    public void A_group_whose_members_were_all_removed_keeps_its_last_node_in_the_topology()
    {
        RemoveSecondGroup();

        _client.Resp("CLUSTER SLOTS").ShouldMatch(@" \*3 :8192 :16383 \*4 \$3 ::1 :7004 \$40 \w+ \*0$");
        _client.Lines("CLUSTER NODES").ShouldMatch(@"::1:7004@0 master,fail - 0 0 \d+ disconnected 8192-16383$");
        _client.Resp("GET a", "INCR b").ShouldMatch("^-CLUSTERDOWN .* :1$");
    }

    [Fact]
    public void A_node_that_never_heard_of_a_dead_group_lists_its_own_group_for_those_slots()
    {
        RemoveSecondGroup();
        var replica = _groups.Cluster.Start("g1-3", "g1");
        _groups.Net.Run(10_000);
        using var store = new TestStore(replica: replica);

        store.Resp("KVCLUSTER", "SLOTS").ReplaceLineEndings(" ").ShouldContain(":8192 :16383 *4 $3 ::1 :7001 ");
    }

    [Fact]
    public void A_follower_has_the_role_that_the_topology_gives_it()
    {
        _client.Lines("INFO replication").ShouldContain("role:slave master_host:::1 master_port:7001 ");
        _client.Resp("HELLO").ShouldContain("role $7 replica");
        _client.Resp("ROLE").ShouldStartWith("*5 $5 slave $3 ::1 :7001 $9 connected :");

        _client.Resp("KVCLUSTER FORWARD");
        foreach (var client in (TestClient[])[_client, _groups.Connect("g1-1")])
        {
            client.Lines("INFO replication").ShouldContain("role:master ");
            client.Resp("HELLO").ShouldContain("role $6 master");
            client.Resp("ROLE").ShouldStartWith("*3 $6 master ");
        }
    }

    [Fact]
    public void The_keyspace_section_counts_the_same_keys_as_DBSIZE()
    {
        _client.Lines("MSET a 1 b 2");
        _groups.Run(2_000);

        _client.Lines("INFO keyspace", "DBSIZE").ShouldMatch("db0:keys=1,.* 1$");
        _client.Lines("KVCLUSTER FORWARD", "INFO keyspace", "DBSIZE").ShouldMatch("db0:keys=2,.* 2$");
    }

    [Fact]
    public void RESTORE_ASKING_is_forwarded_because_MIGRATE_does_not_follow_MOVED()
    {
        _client.Lines("SET b 7");
        var payload = _groups["g1-2"].Store.Dump("b");

        _client.BeginRaw(TestStore.Encode("RESTORE-ASKING", "a", "0", payload)).AwaitLines().ShouldBe("+OK");
        _client.Lines("KVCLUSTER FORWARD", "GET a").ShouldBe("OK 7");
    }

    [Fact]
    public void Commands_on_all_keys_cover_one_group_unless_the_connection_asks_for_forwarding()
    {
        var other = _groups.Connect("g2-1");
        other.Lines("MSET a 1 b 2", "FLUSHDB", "SET a 3").ShouldBe("OK OK OK");
        _groups.Run(200);

        _client.Resp("DBSIZE", "KEYS *", "SCAN 0 COUNT 100000").ShouldBe(":1 *1 $1 b *2 $1 0 *1 $1 b");
        other.Resp("SCAN 0 COUNT 100000").ShouldBe("*2 $1 0 *1 $1 a");
        _client.Lines("KVCLUSTER FORWARD", "DBSIZE", "GET a").ShouldBe("OK 2 3");
    }

    [Fact]
    public void The_keys_of_a_slot_are_counted_and_listed()
    {
        _client.Lines("SET b 1", "SADD {b}x 1 2", "SET other 1");

        _client.Lines("CLUSTER KEYSLOT {b}x", "CLUSTER COUNTKEYSINSLOT 3300", "CLUSTER COUNTKEYSINSLOT 3301")
            .ShouldBe("3300 2 0");
        _client.Resp("CLUSTER GETKEYSINSLOT 3300 1").ShouldBeOneOf("*1 $1 b", "*1 $4 {b}x");
        _client.Lines("CLUSTER COUNTKEYSINSLOT 16384", "CLUSTER GETKEYSINSLOT 0 -1", "READONLY")
            .ShouldBe("ERR Invalid slot ERR Invalid slot or number of keys OK");
    }

    [Fact]
    public void Without_cluster_mode_only_KVCLUSTER_tells_the_slots()
    {
        var slots = _client.Resp("CLUSTER SLOTS");
        _groups["g1-2"].Store.ServerInfo.IsClusterMode = false;

        _client.Resp("CLUSTER NODES").ShouldBe("-ERR This instance has cluster support disabled");
        _client.Resp("KVCLUSTER SLOTS").ShouldBe(slots);
    }

    private void RemoveSecondGroup() => _groups.Cluster.Of("g2").ToList().ForEach(_groups.Net.Kill);
}

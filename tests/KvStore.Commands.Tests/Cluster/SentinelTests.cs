namespace KvStore.Commands.Tests.Cluster;

public sealed class SentinelTests : SentinelSpec
{
    [Fact]
    public void Sentinel_names_the_leader_and_after_its_death_the_next()
    {
        var sentinel = Sentinel("n3");
        Client.Lines("SENTINEL masters").ShouldContain("kv.gateway.sentinel-offset");
        sentinel.Lines(Address).ShouldBe("n1 6100");
        sentinel.Lines("SENTINEL sentinels shop").AsSpan().Count("port 26100").ShouldBe(2);

        Nodes.Net.Crash(Nodes["n1"].Replica);
        Pass(2_000);

        sentinel.Lines("SENTINEL masters").ShouldContain("name shop ip n2 port 6100");
        sentinel.Lines("SENTINEL replicas shop").AsSpan().Count("s_down").ShouldBe(1);
        sentinel.Lines("SENTINEL get-master-addr-by-name other").ShouldBe("(nil)");
        sentinel.Lines("SENTINEL master other").ShouldEndWith("No such master with that name");
    }

    [Fact]
    public void A_follower_that_is_cut_off_names_no_master_and_announces_no_switch()
    {
        var listener = Listen("n3", "SUBSCRIBE +switch-master");
        Isolate("n3");
        Pass(5_000);

        Sentinel("n3").Lines(Address).ShouldContain("IDONTKNOW");
        Sentinel("n3").Lines("SENTINEL FAILOVER shop").ShouldContain("IDONTKNOW");
        Heal();
        Pass(2_000);
        listener.TakePushes().ShouldBeEmpty();
    }

    [Fact]
    public void A_leader_that_is_cut_off_names_no_master_until_it_hears_its_successor()
    {
        var listener = Listen("n1", "SUBSCRIBE +switch-master");
        Isolate("n1");
        Pass(3_000);

        Sentinel("n1").Lines(Address).ShouldContain("IDONTKNOW");
        Sentinel("n1").Resp("SENTINEL masters").ShouldBe("*0");
        Heal();
        Pass(2_000);
        listener.TakePushes().ShouldBe("*3 $7 message $14 +switch-master $20 shop n1 6100 n2 6100");
    }

    [Fact]
    public void A_subscriber_to_all_channels_gets_the_events_of_a_failover_and_no_application_message()
    {
        var (all, named) = (Listen("n3", "PSUBSCRIBE *"), Listen("n3", "SUBSCRIBE orders"));
        Client.Lines("PUBLISH orders hello", "PUBLISH +switch-master hello").ShouldBe("1 0");

        Nodes.Net.Crash(Nodes["n1"].Replica);
        Pass(2_000);

        named.TakePushes().ShouldEndWith("hello");
        var events = all.TakePushes();
        events.ShouldNotContain("hello");
        events.ShouldContain("+sdown $19 master shop n1 6100");
        events.ShouldContain("+switch-master $20 shop n1 6100 n2 6100");
        events.ShouldContain("+slave $36 slave n3:6100 n3 6100 @ shop n2 6100");
        all.Resp("PUNSUBSCRIBE").ShouldEndWith("* :0");
    }

    [Fact]
    public void FAILOVER_moves_the_leader_to_a_node_that_serves()
    {
        Nodes.Net.Crash(Nodes["n2"].Replica);
        Pass(2_000);

        Sentinel("n1").Lines("SENTINEL FAILOVER shop").ShouldBe("OK");
        Pass(1_000);

        Sentinel("n1").Lines(Address).ShouldBe("n3 6100");
        Sentinel("n1").Lines("SENTINEL FAILOVER other").ShouldEndWith("No such master with that name");
    }

    [Fact]
    public void A_node_that_loads_answers_as_a_sentinel()
    {
        var sentinel = Sentinel("n3");
        Nodes["n3"].Store.ServerInfo.Loading = true;

        sentinel.Lines(Address).ShouldBe("n1 6100");
    }

    [Fact]
    public void A_listed_replica_has_the_role_that_clients_check()
    {
        Connect("n1").Lines("ROLE").ShouldStartWith("master");
        Client.Lines("ROLE").ShouldStartWith("slave n1 6100 connected");
    }

    [Fact]
    public void The_port_answers_probes_and_ordinary_commands()
    {
        var sentinel = Sentinel("n3");

        sentinel.Lines("SENTINEL ckquorum shop").ShouldStartWith("OK 3 usable Sentinels");
        Sentinel("n2").Lines("SENTINEL sentinels shop").ShouldContain($"runid {sentinel.Lines("SENTINEL myid")} ");
        sentinel.Lines("INFO sentinel").ShouldEndWith("name=shop,status=ok,address=n1:6100,slaves=2,sentinels=3");
        Client.Lines("INFO all").ShouldNotContain("sentinel_masters");
        sentinel.Lines("SET k v").ShouldBe("OK");
    }
}

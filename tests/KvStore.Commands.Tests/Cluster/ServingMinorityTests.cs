namespace KvStore.Commands.Tests.Cluster;

/// <summary>With <c>without-majority = serve</c>, a node that is cut off goes on answering.</summary>
public sealed class ServingMinorityTests() : SentinelSpec(new() { Durable = true, ServesWithoutMajority = true })
{
    [Theory]
    [InlineData("n1")]
    [InlineData("n3")]
    public void It_runs_commands_up_to_level_leader_and_they_merge_later(string node)
    {
        Isolate(node);
        Pass(3_000);

        Connect(node).Lines("SET k 1").ShouldStartWith("ERR NOQUORUM");
        Nodes.Connect(node).Lines("INCR n", "GET k").ShouldBe("1 (nil)");
        Connect(node, "leader").Lines("SET lock mine NX").ShouldBe("OK");
        Nodes.Connect("n2").Lines("INCR m").ShouldBe("1");
        Heal();
        Pass(5_000);

        OnEachNode("MGET n lock m").ShouldAllBe(static values => values == "1 mine 1");
    }

    [Fact]
    public void A_follower_that_is_cut_off_names_its_last_master_and_announces_no_switch()
    {
        var listener = Listen("n3", "SUBSCRIBE +switch-master");
        Isolate("n3");
        Pass(5_000);

        Sentinel("n3").Lines(Address).ShouldBe("n1 6100");
        Sentinel("n3").Lines("SENTINEL ckquorum shop").ShouldContain("NOQUORUM 1 usable");
        Heal();
        Pass(2_000);
        listener.TakePushes().ShouldBeEmpty();
    }

    [Fact]
    public void FAILOVER_is_refused_where_the_leader_is_already_lost()
    {
        Isolate("n3");
        Pass(3_000);

        Sentinel("n3").Lines("SENTINEL FAILOVER shop").ShouldContain("INPROG");
    }

    [Fact]
    public void Without_a_leader_a_read_only_script_reads_its_own_copy()
    {
        Client.Lines("BF.ADD k a");
        Nodes.Run(500);
        Isolate("n3");

        Nodes.Connect("n3").Begin("EVAL_RO \"BF.CARD $1\" 1 k").AwaitLines().ShouldBe(":1");
    }

    [Fact]
    public void Its_lost_peers_stay_listed_so_that_a_library_waits_for_them()
    {
        Isolate("n1");
        for (var passedMs = 0; passedMs < 70_000; passedMs += 100)
        {
            Nodes.Run(100);
            Nodes["n1"].Store.Parts.Replicas.Tick();
        }

        var cutOff = Connect("n1", "leader");
        cutOff.Lines("INFO replication").ShouldContain("connected_slaves:2 ");
        cutOff.Lines("SET lock mine NX", "WAITAOF 1 2 1000").ShouldBe("OK 1 0");
    }
}

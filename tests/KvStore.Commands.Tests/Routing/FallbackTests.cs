using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Routing;

/// <summary>With <c>without-majority = serve</c>, plain commands outlive their leader.</summary>
public sealed class FallbackTests() : FallbackSpec(new() { ServesWithoutMajority = true })
{
    /// <summary>After a cut link, commands wait until the role has moved to a node that reaches both ends.</summary>
    private const long MaxMoveMs = 2_500;

    [Theory]
    [InlineData("crashed", MaxPauseMs)]
    [InlineData("alone", MaxPauseMs)]
    [InlineData("link cut", MaxMoveMs)]
    [InlineData("no mutations", MaxPauseMs)]
    [InlineData("no requests", MaxPauseMs)]
    public void A_read_pauses_for_about_one_leader_timeout_and_later_commands_do_not(string fault, long maxMs)
    {
        Nodes.Connect("n2").Lines("GET k");
        Cause(fault);
        var sinceMs = Nodes.Net.NowMs;

        Client.Lines("GET k").ShouldBe("old");
        for (var i = 0; i < 20; i++)
            Client.Lines($"SET other {i}", "GET other").ShouldBe($"OK {i}");

        (Nodes.Net.NowMs - sinceMs).ShouldBeLessThan(maxMs);
    }

    [Theory]
    [InlineData("alone")]
    [InlineData("no mutations")]
    [InlineData("no requests")]
    public void A_write_that_the_leader_may_have_run_does_not_run_again_and_the_next_falls_back(string fault)
    {
        Cause(fault);

        Client.Lines("SET k first").ShouldStartWith("ERR TIMEOUT");
        Own.Status.LastNumber.ShouldBe(0);
        Client.Lines("SET k second").ShouldBe("OK");
        Nodes.Net.Loses = static (_, _, _) => false;
        Nodes.Run(3_000);

        Nodes.Connect("n1").Lines("GET k").ShouldBe("second");
    }

    [Fact]
    public void A_command_that_needs_the_leader_does_not_fall_back_while_its_node_has_a_majority()
    {
        Cause("no requests");
        Client.Lines("GET k").ShouldBe("old");

        Client.Lines("INCR n").ShouldStartWith("ERR");

        Own.Status.LastNumber.ShouldBe(0);
    }

    [Fact]
    public void No_command_falls_back_during_the_election_of_a_majority()
    {
        Cause("crashed");

        Client.Lines("SET a 1", "INCR n", "SET b 2", "INCR n", "MGET a b n").ShouldBe("OK 1 OK 2 1 2 2");

        Own.Status.LastNumber.ShouldBe(0);
    }

    [Theory]
    [InlineData("n1", "n2")]
    [InlineData("n2", "n1")]
    public void Either_node_of_a_pair_goes_on_alone(string lost, string left)
    {
        using var pair = TestGroups.OfDefaultGroup(Settings, "n1", "n2");
        pair.Run(2_000);
        pair.Net.Crash(pair[lost].Replica);
        pair.Run(2_000);
        var sinceMs = pair.Net.NowMs;

        pair.Connect(left).Lines("SET k v", "INCR n", "GET k").ShouldBe("OK 1 v");

        (pair.Net.NowMs - sinceMs).ShouldBeLessThan(MaxPauseMs);
    }

    [Fact]
    public void A_node_uses_its_leader_again_once_that_answers()
    {
        Cause("no mutations");
        Client.Lines("GET k");
        Nodes.Net.Loses = static (_, _, _) => false;
        Nodes.Run(2_000);
        var written = Own.Status.LastNumber;

        Nodes.Connect("n1").Lines("SET k new");

        Client.Lines("GET k", "SET k newer").ShouldBe("new OK");
        Own.Status.LastNumber.ShouldBe(written);
    }

    [Fact]
    public void A_leader_that_refuses_writes_leaves_them_to_its_successor()
    {
        Nodes["n1"].Store.ServerInfo.WriteRefusal = "MISCONF the disk is full";
        Leader.Leadership.Declines = true;

        Client.Lines("SET k new", "INCR n").ShouldBe("OK 1");

        Own.Leadership.Forwards.Fallbacks.ShouldBe(0);
    }

    [Fact]
    public void Another_node_in_a_long_command_does_not_delay_the_fallback()
    {
        Cause("no requests");
        Own.Health.NoteLongTurn(Nodes["n2"].Replica.Incarnation);
        var sinceMs = Nodes.Net.NowMs;

        Client.Lines("GET k").ShouldBe("old");

        (Nodes.Net.NowMs - sinceMs).ShouldBeLessThan(MaxPauseMs);
        Own.Leadership.Forwards.Fallbacks.ShouldBe(1);
    }

    [Fact]
    public void A_leader_in_a_long_command_is_waited_for()
    {
        Nodes.Delays = (to, message) => to == Leader && message is LinkMessage;
        Client.Begin("SET k new");
        for (var tick = 0; tick < 40; tick++)
        {
            Own.Health.NoteLongTurn(Leader.Incarnation);
            Nodes.Run(100);
        }

        Client.IsWaiting.ShouldBeTrue();
        Nodes.Delays = static (_, _) => false;
        Client.AwaitLines().ShouldBe("OK");
        Own.Status.LastNumber.ShouldBe(0);
    }

    [Theory]
    [InlineData("g1-1")]
    [InlineData("g2-1")]
    public void Commands_on_several_groups_work_without_the_leader_of_either(string leader)
    {
        using var groups = new TestGroups(replicas: 3, settings: Settings);
        var (client, near, far) = (groups.Connect("g1-2"), groups.KeyOf("g1"), groups.KeyOf("g2"));
        var (own, cut) = (groups["g1-2"].Replica.Incarnation, groups[leader].Replica.Incarnation);
        client.Lines($"MSET {near} 1 {far} 1");
        groups.Net.Loses = (from, to, _) => (from == cut && to == own) || (from == own && to == cut);
        var sinceMs = groups.Net.NowMs;

        client.Lines($"MSET {near} 2 {far} 2", $"SET {far} 3", $"MGET {near} {far}").ShouldBe("OK OK 2 3");
        client.Lines($"DEL {near} {far}", "FLUSHALL", "DBSIZE").ShouldBe("2 OK 0");

        (groups.Net.NowMs - sinceMs).ShouldBeLessThan(MaxMoveMs);
    }
}

using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Routing;

/// <summary>At protocol 20, a plain write that its leader does not answer runs again at level one.</summary>
public sealed class Protocol20FallbackTests() : FallbackSpec(new() { NewestProtocol = ProtocolVersion.Oldest })
{
    public static TheoryData<string, string, string> FaultsAndCommands()
    {
        var data = new TheoryData<string, string, string>();
        foreach (var fault in new[] { "crashed", "alone", "link cut", "no mutations", "no requests" })
        {
            data.Add(fault, "GET k", "old");
            data.Add(fault, "SET k new", "OK");
            data.Add(fault, "DEL k", "1");
        }

        return data;
    }

    [Theory]
    [MemberData(nameof(FaultsAndCommands))]
    public void A_plain_command_pauses_for_one_leader_timeout_and_later_ones_do_not(
        string fault, string command, string reply)
    {
        Nodes.Connect("n2").Lines("GET k");
        Cause(fault);
        var sinceMs = Nodes.Net.NowMs;

        Client.Lines(command).ShouldBe(reply);
        for (var i = 0; i < 20; i++)
            Client.Lines($"SET other {i}", "GET other").ShouldBe($"OK {i}");

        (Nodes.Net.NowMs - sinceMs).ShouldBeLessThan(MaxPauseMs);
    }

    [Fact]
    public void A_write_that_fell_back_does_not_run_at_the_leader_after_a_later_one()
    {
        var late = new List<PeerMessage>();
        Nodes.Net.Loses = (_, to, message) =>
        {
            if (to == Leader.Incarnation && message is LinkSegment)
                late.Add(message);
            return message is LinkMessage;
        };
        Client.Lines("SET k first").ShouldBe("OK");
        Client.Lines("SET k second").ShouldBe("OK");

        Nodes.Net.Loses = static (_, _, _) => false;
        late.ForEach(message => Nodes["n1"].Turn(() => Nodes["n1"].Receive(message)));
        Nodes.Run(2_000);

        Nodes.Connect("n1").Lines("GET k").ShouldBe("second");
    }

    [Fact]
    public void A_write_does_not_fall_back_while_its_leader_may_still_run_it()
    {
        // The leader stays behind this node's own write, and keeps the request with a valid lease.
        Nodes.Net.Loses = (_, to, message) => to == Leader.Incarnation && message is Mutations or TransferChunk;
        Nodes.Connect("n3").Lines("CONSISTENCY one", "SET unseen 1");
        Client.Begin("SET k first");
        Nodes.Run(1_300);
        Nodes.Delays = (to, message) => to == Leader && message is LinkMessage;

        Client.AwaitLines().ShouldBe("OK");
        Client.Lines("SET k second").ShouldBe("OK");
        Nodes.Net.Loses = static (_, _, _) => false;
        Nodes.Run(2_000);

        Leader.Leadership.Forwards.Run.ShouldBe(1, "only the first write of the test has run there");
        Nodes.Delays = static (_, _) => false;
        Nodes.Connect("n1").Lines("GET k").ShouldBe("second");
    }

    [Fact]
    public void The_commands_that_need_the_leader_do_not_fail_their_plain_neighbours()
    {
        Cause("crashed");

        Client.Lines("SET a 1", "INCR n", "SET b 2", "INCR n", "MGET a b n")
            .ShouldMatch("^OK ERR TIMEOUT .* OK ERR TIMEOUT .* 1 2 \\(nil\\)$");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_repeated_write_that_is_refused_does_not_deny_its_first_run(bool isSplit)
    {
        using var groups = new TestGroups(replicas: 1, settings: Settings);
        var (client, far) = (groups.Connect("g1-1"), groups.KeyOf("g2"));
        client.Lines($"SET {far} 1");
        groups.Net.Crash(groups["g2-1"].Replica);

        client.Lines(isSplit ? "FLUSHALL" : $"SET {far} 2").ShouldStartWith("ERR TIMEOUT the leader failed");
        client.Lines($"SET {far} 3").ShouldStartWith("ERR CLUSTERDOWN");
    }

    [Fact]
    public void A_local_write_that_travels_between_two_others_is_not_repeated()
    {
        Client.Lines("CONSISTENCY one CONDITIONAL leader");
        Cause("crashed");

        Client.Lines("INCR n", "SET k new", "INCR n", "GET k").ShouldMatch("^(ERR TIMEOUT [^A-Z]*){3}old$");
    }

    [Theory]
    [InlineData("DEL list")]
    [InlineData("SWAPDB 0 1")]
    public void A_write_that_would_do_harm_twice_is_not_repeated(string command)
    {
        Client.Lines("RPUSH list job");
        Cause("crashed");

        Client.Lines(command).ShouldStartWith("ERR TIMEOUT");
    }

    [Theory]
    [InlineData("g1-1")]
    [InlineData("g2-1")]
    public void Commands_on_several_groups_work_without_the_leader_of_either(string leader)
    {
        using var groups = new TestGroups(replicas: 3, settings: Settings);
        groups.Net.TurnCopiesOff();
        var (client, near, far) = (groups.Connect("g1-2"), groups.KeyOf("g1"), groups.KeyOf("g2"));
        var (own, cut) = (groups["g1-2"].Replica.Incarnation, groups[leader].Replica.Incarnation);
        client.Lines($"MSET {near} 1 {far} 1");
        groups.Net.Loses = (from, to, _) => (from == cut && to == own) || (from == own && to == cut);
        var sinceMs = groups.Net.NowMs;

        client.Lines($"MSET {near} 2 {far} 2", $"SET {far} 3", $"MGET {near} {far}").ShouldBe("OK OK 2 3");
        client.Lines($"DEL {near} {far}", "FLUSHALL", "DBSIZE").ShouldBe("2 OK 0");

        (groups.Net.NowMs - sinceMs).ShouldBeLessThan(MaxPauseMs);
    }
}

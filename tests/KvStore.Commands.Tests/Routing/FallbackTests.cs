using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Routing;

/// <summary>Plain commands outlive their leader, which is n1 or the first node of a group.</summary>
public sealed class FallbackTests : IDisposable
{
    /// <summary>The leader timeout, and a few ticks to notice it.</summary>
    private const long MaxPauseMs = 1_900;

    private readonly TestGroups _nodes = TestGroups.OfDefaultGroup("n1", "n2", "n3");
    private readonly TestClient _client;

    public FallbackTests()
    {
        _nodes.Net.TurnCopiesOff();
        (_client = _nodes.Connect("n3")).Lines("SET k old");
    }

    private Replica Leader => _nodes["n1"].Replica;

    private Replica Own => _nodes["n3"].Replica;

    public void Dispose() => _nodes.Dispose();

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
        _nodes.Connect("n2").Lines("GET k");
        Cause(fault);
        var sinceMs = _nodes.Net.NowMs;

        _client.Lines(command).ShouldBe(reply);
        for (var i = 0; i < 20; i++)
            _client.Lines($"SET other {i}", "GET other").ShouldBe($"OK {i}");

        (_nodes.Net.NowMs - sinceMs).ShouldBeLessThan(MaxPauseMs);
    }

    [Fact]
    public void A_node_uses_its_leader_again_once_that_answers()
    {
        Cause("no mutations");
        _client.Lines("GET k");
        _nodes.Net.Loses = static (_, _, _) => false;
        _nodes.Run(2_000);
        var written = Own.Status.LastNumber;

        _nodes.Connect("n1").Lines("SET k new");

        _client.Lines("GET k", "SET k newer").ShouldBe("new OK");
        Own.Status.LastNumber.ShouldBe(written);
    }

    [Fact]
    public void A_write_that_fell_back_does_not_run_at_the_leader_after_a_later_one()
    {
        var late = new List<PeerMessage>();
        _nodes.Net.Loses = (_, to, message) =>
        {
            if (to == Leader.Incarnation && message is LinkSegment)
                late.Add(message);
            return message is LinkMessage;
        };
        _client.Lines("SET k first").ShouldBe("OK");
        _client.Lines("SET k second").ShouldBe("OK");

        _nodes.Net.Loses = static (_, _, _) => false;
        late.ForEach(message => _nodes["n1"].Turn(() => _nodes["n1"].Receive(message)));
        _nodes.Run(2_000);

        _nodes.Connect("n1").Lines("GET k").ShouldBe("second");
    }

    [Fact]
    public void A_write_does_not_fall_back_while_its_leader_may_still_run_it()
    {
        // The leader stays behind this node's own write, and keeps the request with a valid lease.
        _nodes.Net.Loses = (_, to, message) => to == Leader.Incarnation && message is Mutations or TransferChunk;
        _nodes.Connect("n3").Lines("CONSISTENCY one", "SET unseen 1");
        _client.Begin("SET k first");
        _nodes.Run(1_300);
        _nodes.Delays = (to, message) => to == Leader && message is LinkMessage;

        _client.AwaitLines().ShouldBe("OK");
        _client.Lines("SET k second").ShouldBe("OK");
        _nodes.Net.Loses = static (_, _, _) => false;
        _nodes.Run(2_000);

        Leader.Leadership.Forwards.Run.ShouldBe(1, "only the first write of the test has run there");
        _nodes.Delays = static (_, _) => false;
        _nodes.Connect("n1").Lines("GET k").ShouldBe("second");
    }

    [Fact]
    public void The_commands_that_need_the_leader_do_not_fail_their_plain_neighbours()
    {
        Cause("crashed");

        _client.Lines("SET a 1", "INCR n", "SET b 2", "INCR n", "MGET a b n")
            .ShouldMatch("^OK ERR TIMEOUT .* OK ERR TIMEOUT .* 1 2 \\(nil\\)$");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_repeated_write_that_is_refused_does_not_deny_its_first_run(bool isSplit)
    {
        using var groups = new TestGroups(replicas: 1);
        var (client, far) = (groups.Connect("g1-1"), groups.KeyOf("g2"));
        client.Lines($"SET {far} 1");
        groups.Net.Crash(groups["g2-1"].Replica);

        client.Lines(isSplit ? "FLUSHALL" : $"SET {far} 2").ShouldStartWith("ERR TIMEOUT the leader failed");
        client.Lines($"SET {far} 3").ShouldStartWith("ERR CLUSTERDOWN");
    }

    [Fact]
    public void A_local_write_that_travels_between_two_others_is_not_repeated()
    {
        _client.Lines("CONSISTENCY one CONDITIONAL leader");
        Cause("crashed");

        _client.Lines("INCR n", "SET k new", "INCR n", "GET k").ShouldMatch("^(ERR TIMEOUT [^A-Z]*){3}old$");
    }

    [Theory]
    [InlineData("DEL list")]
    [InlineData("SWAPDB 0 1")]
    public void A_write_that_would_do_harm_twice_is_not_repeated(string command)
    {
        _client.Lines("RPUSH list job");
        Cause("crashed");

        _client.Lines(command).ShouldStartWith("ERR TIMEOUT");
    }

    [Fact]
    public void A_leader_that_refuses_writes_leaves_them_to_its_successor()
    {
        _nodes["n1"].Store.ServerInfo.WriteRefusal = "MISCONF the disk is full";
        Leader.Leadership.Declines = true;

        _client.Lines("SET k new", "INCR n").ShouldBe("OK 1");

        Own.Leadership.Forwards.Fallbacks.ShouldBe(0);
    }

    [Fact]
    public void Another_node_in_a_long_command_does_not_delay_the_fallback()
    {
        Cause("no requests");
        Own.Health.NoteLongTurn(_nodes["n2"].Replica.Incarnation);
        var sinceMs = _nodes.Net.NowMs;

        _client.Lines("GET k").ShouldBe("old");

        (_nodes.Net.NowMs - sinceMs).ShouldBeLessThan(MaxPauseMs);
        Own.Leadership.Forwards.Fallbacks.ShouldBe(1);
    }

    [Fact]
    public void A_leader_in_a_long_command_is_waited_for()
    {
        _nodes.Delays = (to, message) => to == Leader && message is LinkMessage;
        _client.Begin("SET k new");
        for (var tick = 0; tick < 40; tick++)
        {
            Own.Health.NoteLongTurn(Leader.Incarnation);
            _nodes.Run(100);
        }

        _client.IsWaiting.ShouldBeTrue();
        _nodes.Delays = static (_, _) => false;
        _client.AwaitLines().ShouldBe("OK");
        Own.Status.LastNumber.ShouldBe(0);
    }

    [Theory]
    [InlineData("g1-1")]
    [InlineData("g2-1")]
    public void Commands_on_several_groups_work_without_the_leader_of_either(string leader)
    {
        using var groups = new TestGroups(replicas: 3);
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

    private void Cause(string fault)
    {
        var (own, leader) = (Own.Incarnation, Leader.Incarnation);
        _nodes.Net.Loses = fault switch
        {
            "alone" => (from, to, _) => from == own || to == own,
            "link cut" => (from, to, _) => (from == own && to == leader) || (from == leader && to == own),
            "no mutations" => (_, to, message) => to == own && message is Mutations or TransferChunk,
            "no requests" => (from, _, message) => from == own && message is LinkMessage,
            _ => _nodes.Net.Loses,
        };
        if (fault == "crashed")
            _nodes.Net.Crash(Leader);
        else
            _nodes.Connect("n1").Lines("SET unseen 1");
    }
}

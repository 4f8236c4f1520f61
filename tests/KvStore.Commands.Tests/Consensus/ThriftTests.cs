using KvStore.Core;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Consensus;

/// <summary>Which voters a round asks. No time passes unless a test says so.</summary>
public sealed class ThriftTests : RoundSpec
{
    private readonly List<IncarnationId> _asked = [];
    private readonly IncarnationId _quick;
    private readonly IncarnationId _other;
    private IncarnationId _silent;

    public ThriftTests()
    {
        (_quick, _other) = (Nodes["n2"].Replica.Incarnation, Nodes["n3"].Replica.Incarnation);
        Nodes.Net.Loses = (from, to, message) =>
        {
            if (message is Accept)
                _asked.Add(to);
            return message is Accepted && from == _silent;
        };
        _silent = _other;
        Client.Lines("SET k 1").ShouldBe("OK");
        (_silent, Leader.Thrift.IsEnabled) = (IncarnationId.None, true);
        _asked.Clear();
    }

    private Quorum Leader => Nodes["n1"].Replica.Quorum;

    [Fact]
    public void A_round_asks_only_the_last_majority_and_all_replicas_get_its_entry()
    {
        Client.Lines("INCR k").ShouldBe("2");
        Connect("n1").Lines("GET k").ShouldBe("2");

        _asked.ShouldBe([_quick, _quick]);
        OnEachNode("GET k").ShouldBe(["2", "2", "2"]);
    }

    [Fact]
    public void The_hedge_replaces_a_silent_voter_for_this_round_and_the_next()
    {
        _silent = _quick;
        Client.Begin("INCR k");
        Nodes.RunUntil(() => _asked.Count > 0);
        Leader.Thrift.HedgeAtMs.ShouldBe(Nodes["n1"].Replica.ElapsedMs + Thrift.HedgeMs);

        Nodes.Net.Turn(Nodes["n1"].Replica, static replica => replica.Quorum.Hedge());
        Connect("n1").Lines("GET k").ShouldBe("2");

        _asked.ShouldBe([_quick, _other, _other]);
    }

    [Fact]
    public void A_tick_hedges_too_and_the_round_after_a_slow_one_asks_all()
    {
        _silent = _quick;
        Client.Lines("INCR k").ShouldBe("2");
        _asked.ShouldBe([_quick, _other]);

        AssertAsksAllAtOnce(() => Client.Lines("INCR k").ShouldBe("3"));
    }

    [Fact]
    public void The_first_round_after_a_tick_asks_all()
    {
        Nodes.Run(100);
        AssertAsksAllAtOnce(() => Client.Lines("INCR k").ShouldBe("2"));
    }

    [Theory]
    [InlineData("GET k", "1")]
    [InlineData("INCR k", "2")]
    public void Level_all_waits_for_no_hedge(string command, string reply) =>
        AssertAsksAllAtOnce(() => Connect("n1", "all").Lines(command).ShouldBe(reply));

    [Fact]
    public void An_entry_that_is_too_large_to_be_published_goes_to_every_voter()
    {
        AssertAsksAllAtOnce(() => Client.Resp($"SET k {new string('v', 300_000)}").ShouldBe("+OK"));
        OnEachNode("STRLEN k").ShouldBe(["300000", "300000", "300000"]);
    }

    [Theory]
    [InlineData("EXPIRE text 200", ":1")]
    [InlineData("HEXPIRE hash 200 FIELDS 1 f", "*1 :1")]
    [InlineData("JSON.SET document $.n 2", "+OK")]
    public void An_entry_that_needs_earlier_values_goes_to_every_voter(string command, string reply)
    {
        var text = new string('v', 20_000);
        Client
            .Resp($"SET text {text} EX 100", $"HSET hash f {text}", $$"""JSON.SET document $ {"n":1,"t":"{{text}}"}""")
            .ShouldBe("+OK :1 +OK");

        AssertAsksAllAtOnce(() => Client.Resp(command).ShouldBe(reply));
    }

    private void AssertAsksAllAtOnce(Action command)
    {
        var beganMs = Nodes.Net.NowMs;
        _asked.Clear();
        command();
        _asked.Take(2).ShouldBe([_quick, _other], ignoreOrder: true);
        Nodes.Net.NowMs.ShouldBe(beganMs);
    }
}

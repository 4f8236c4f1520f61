using KvStore.Core.Replication.MutationStreams;
using KvStore.Simulator.Cluster;
using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

/// <summary><c>wait-for-copy</c> on three whole nodes, in virtual time.</summary>
public partial class OneCopyTests : IDisposable
{
    private const double LeaderTimeout = 1.5;
    private const double Hedge = 0.02;

    private readonly FaultyDiskStage _stage;
    private readonly Machine _leader;
    private readonly Machine[] _followers;

    public OneCopyTests()
        : this(hasTerms: true)
    {
    }

    private OneCopyTests(bool hasTerms)
    {
        _stage = new(3, vary: plan => plan with { HasTerms = hasTerms });
        (_leader, _followers) = (_stage.Leader, _stage.Followers);
        _stage.Ask(_followers[0], "CONFIG SET wait-for-copy yes").ShouldBe("OK");
        _stage.Ask(_leader, "RPUSH jobs a b", "SET n 1").ShouldBe("OK");
        _stage.Run(seconds: 1);
    }

    public void Dispose()
    {
        _stage.Dispose();
        GC.SuppressFinalize(this);
    }

    [Theory]
    [InlineData("INCR n")]
    [InlineData("MULTI", "INCR n", "EXEC")]
    [InlineData("EVAL return(redis.call('INCR','n')) 0")]
    [InlineData("BLPOP jobs 0")]
    [InlineData("CONSISTENCY one", "SET n 2")]
    public void Every_kind_of_write_waits_for_a_peer(params string[] commands)
    {
        // A new script would also wait for the other follower.
        _stage.Ask(_leader, "SCRIPT LOAD return(redis.call('INCR','n'))");
        Mute(_leader);
        var replies = _stage.Send(_leader, commands);
        _stage.Run(seconds: 0.5);
        replies.Count.ShouldBeLessThan(commands.Length);

        _stage.Cluster.Network.Mend(_leader.Name, _followers[1].Name);
        _stage.Run(seconds: 0.5);
        replies.Count.ShouldBe(commands.Length);
        ReplicaOf(_leader).CopyWait.State.ShouldBe(CopyState.On);
    }

    [Fact]
    public void A_read_waits_for_the_write_that_it_shows_and_a_status_command_does_not()
    {
        var blocked = _stage.Send(_leader, "BLPOP empty 0");
        _stage.Run(seconds: 0.1);
        Mute(_leader);
        _stage.Send(_leader, "INCR n", "RPUSH empty job");
        _stage.Run(seconds: 0.1);

        var (read, ping) = (_stage.Send(_leader, "GET n"), _stage.Send(_leader, "PING"));
        _stage.Run(seconds: 0.3);

        (read.Count, blocked.Count, ping.Count).ShouldBe((0, 0, 1));
    }

    [Theory]
    [InlineData("INCR n", "LLEN jobs", true)]
    [InlineData("INCR n", "GET absent", true)]
    [InlineData("INCR n", "MGET absent n", false)]
    [InlineData("INCR n", "DBSIZE", false)]
    [InlineData("DEL n", "EXISTS n", false)]
    [InlineData("LPOP jobs", "LLEN jobs", false)]
    [InlineData("DEL jobs", "LLEN jobs", false)]
    [InlineData("PEXPIRE n 50", "GET n", false)]
    [InlineData("FLUSHDB", "GET n", false)]
    [InlineData("FLUSHALL", "GET n", false)]
    public void A_read_waits_only_if_a_write_without_a_copy_may_have_changed_its_keys(
        string write, string read, bool isAnswered)
    {
        _stage.Ask(_leader, "SET copied 1");
        Mute(_leader);
        _stage.Send(_leader, write);
        _stage.Run(seconds: 0.1);

        var replies = _stage.Send(_leader, read);
        _stage.Run(seconds: 0.3);

        replies.Count.ShouldBe(isAnswered ? 1 : 0);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_dead_follower_delays_no_write_for_more_than_a_hedge(int dead)
    {
        _stage.Ask(_leader, "INCR n");
        _stage.Cluster.CutPower(_followers[dead]);

        for (var n = 3; n < 8; n++)
        {
            var replies = _stage.Send(_leader, "INCR n");
            _stage.Run(Hedge);
            replies.ShouldBe([$"{n}"]);
        }
    }

    [Fact]
    public void A_single_node_is_healthy()
    {
        using var single = new FaultyDiskStage(1);

        single.Ask(single.Leader, "CONFIG SET wait-for-copy yes", "INCR n").ShouldBe("1");

        single.Run(seconds: 2);
        single.Ask(single.Leader, "INFO doctor").ShouldNotContain("without a copy");
    }

    [Fact]
    public void Neither_is_one_whose_pipeline_waits_beyond_the_timeout()
    {
        _stage.Ask(_leader, "CONFIG SET min-replicas-to-write 1");
        Mute(_leader);

        var replies = _stage.Send(_leader, "INCR n", "WAIT 1 3000");
        _stage.Run(seconds: 4);

        replies[0].ShouldContain("TIMEOUT");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_pop_that_nobody_received_is_discarded_when_its_leader_returns(bool hasSaved)
    {
        PopAndDie(afterSeconds: 0.3, hasSaved).ShouldBeEmpty();

        Return();

        _stage.Cluster.Running.ShouldAllBe(machine => _stage.Ask(machine, "LLEN jobs") == "2");
        _stage.Ask(_leader, "INFO replication").ShouldContain("mutations_lost_in_discards:1\r\n");
        _stage.Ask(_leader, "INFO replication").ShouldContain("discards:0\r\n");
    }

    [Fact]
    public void A_pop_stays_discarded_if_the_peers_have_restarted_since_their_takeover()
    {
        PopAndDie(afterSeconds: 0.3);
        Array.ForEach(_followers, _stage.Cluster.CutPower);
        Array.ForEach(_followers, follower => _stage.Cluster.Start(follower));
        _stage.Run(seconds: 30);

        Return();

        _stage.Cluster.Running.ShouldAllBe(machine => _stage.Ask(machine, "LLEN jobs") == "2");
    }

    [Fact]
    public void A_write_is_kept_if_a_peer_that_could_have_confirmed_it_has_restarted_before_the_takeover()
    {
        Isolate(_leader);
        _stage.Send(_leader, "LPOP jobs");
        _stage.Cluster.CutPower(_followers[0]);
        _stage.Cluster.Start(_followers[0]);
        _stage.Run(seconds: 0.3);
        _stage.Cluster.Kill(_leader);
        _stage.Run(seconds: 30);
        _stage.Cluster.Network.MendAll();

        Return();

        _stage.Cluster.Running.ShouldAllBe(machine => _stage.Ask(machine, "LLEN jobs") == "1");
    }

    private void Mute(Machine machine)
    {
        foreach (var other in _stage.Cluster.Machines)
            _stage.Cluster.Network.Cut(machine.Name, other.Name);
    }

    // A leader that still hears the others would learn of its successor.
    private void Isolate(Machine machine)
    {
        Mute(machine);
        foreach (var other in _stage.Cluster.Machines)
            _stage.Cluster.Network.Cut(other.Name, machine.Name);
    }

    private List<string> PopAndDie(double afterSeconds, bool hasSaved = false)
    {
        Isolate(_leader);
        var replies = _stage.Send(_leader, "LPOP jobs");
        _stage.Run(Hedge);
        if (hasSaved)
            _stage.Send(_leader, "BGSAVE");
        _stage.Run(afterSeconds);
        _stage.Cluster.Kill(_leader);
        _stage.Run(seconds: 3);
        _stage.Cluster.Network.MendAll();
        return replies;
    }

    private void Return()
    {
        _stage.Cluster.Start(_leader);
        _stage.Run(seconds: 30);
    }
}

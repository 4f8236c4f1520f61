namespace KvStore.Commands.Tests.Diagnostics;

public sealed class ForwardedStatisticsTests : IDisposable
{
    private readonly TestNodes _nodes = new();

    public void Dispose() => _nodes.Dispose();

    [Theory]
    [InlineData("leader", false)]
    [InlineData("linearizable", false)]
    [InlineData("linearizable", true)]
    public void A_node_counts_its_clients_commands_and_the_metrics_count_each_once(string level, bool isAtLeader)
    {
        var node = isAtLeader ? _nodes.Leader : _nodes.Follower;
        string[] transaction = ["MULTI", "INCR list", "INCR n", "INCR list", "EXEC"];
        _nodes.Lines(node, $"CONSISTENCY {level}");
        _nodes.Lines(node, ["RPUSH list a", "INCR list", .. transaction, "BLPOP list 0", "RPUSH list a"]);
        _nodes.Lines(node, [.. transaction, "BLPOP n 0"]);

        var info = _nodes.Lines(node, "INFO commandstats errorstats");
        info.ShouldMatch("cmdstat_incr:calls=7,[^ ]*failed_calls=5");
        info.ShouldMatch("cmdstat_blpop:calls=2,[^ ]*failed_calls=1");
        info.ShouldMatch("cmdstat_exec:calls=2,[^ ]*failed_calls=0");
        info.ShouldContain("cmdstat_multi:calls=2,");
        info.ShouldContain("errorstat_WRONGTYPE:count=6");
        var metrics = new[] { _nodes.Leader.Parts.Statistics.Figures(), _nodes.Follower.Parts.Statistics.Figures() };
        metrics.SelectMany(static m => m.Commands).Sum(static c => c.Name == "incr" ? c.Calls : 0).ShouldBe(7);
        metrics.SelectMany(static m => m.Errors).Sum(static error => error.Count).ShouldBe(6);
        _nodes.Lines(node, "CONFIG RESETSTAT", "INFO commandstats").ShouldNotContain("incr");
    }

    [Fact]
    public void A_slow_round_trip_is_divided_among_its_commands_and_quick_ones_are_not_logged()
    {
        _nodes.Follower.Time.Step = TimeSpan.Zero;
        _nodes.HostOf(_nodes.Follower).Turn(() => _nodes.Follower.Send("INCR n\nEVAL PING 0\n"));
        _nodes.Follower.Time.Advance(TimeSpan.FromMilliseconds(40));
        _nodes.Exchange();
        _nodes.Follower.Resume().ShouldStartWith("1\n");

        _nodes.Lines(_nodes.Follower, "SLOWLOG LEN", "SLOWLOG GET").ShouldMatch("^1 .* 20000 EVAL PING 0 ");
        _nodes.Lines(_nodes.Follower, "INFO commandstats").ShouldContain("cmdstat_incr:calls=1,usec=20000,");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_blocking_command_enters_the_slow_log_when_it_is_served(bool isAtLeader)
    {
        var node = isAtLeader ? _nodes.Leader : _nodes.Follower;
        var log = node.Parts.Statistics.SlowLog;
        log.Threshold = 0;
        _nodes.HostOf(node).Turn(() => node.Send("BLPOP list 0\n"));
        _nodes.Exchange();
        log.Count.ShouldBe(0);

        _nodes.Lines(_nodes.Other, "RPUSH list a");
        _nodes.Exchange();
        node.Resume().ShouldStartWith("list\na\n");
        log.Entries.Count(static entry => entry.Arguments[0].AsSpan().SequenceEqual("BLPOP"u8)).ShouldBe(1);
    }
}

namespace KvStore.Commands.Tests.Blocking;

public sealed class StreamWaitTests : IDisposable
{
    private const string ReadGroup = "XREADGROUP GROUP g c BLOCK 0 STREAMS s >";

    private readonly BlockingCluster _cluster = new();

    public StreamWaitTests() => _cluster.Send(0, "XADD s 1-0 f old", "XGROUP CREATE s g $");

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("one")]
    [InlineData("leader")]
    public void XREAD_waits_on_its_gateway_with_the_id_that_it_resolved_and_needs_no_leader(string level)
    {
        var reader = _cluster.Send(2, "CONSISTENCY READ " + level, "XREAD BLOCK 0 STREAMS s $");
        _cluster.Nodes.Cluster.Crash(_cluster[0].Replica);

        _cluster.Send(1, "CONSISTENCY one", "XADD s 2-0 f new");

        reader.Replies.ShouldBe("OK s 2-0 f new");
    }

    [Fact]
    public void An_entry_goes_to_every_reader_and_to_the_first_waiter_of_a_group()
    {
        var (first, second) = (_cluster.Send(1, ReadGroup), _cluster.Send(0, ReadGroup));
        var reader = _cluster.Send(0, "XREAD BLOCK 0 STREAMS s $");

        _cluster.Send(2, "XADD s 2-0 f v");

        (first.Replies, second.Replies, reader.Replies).ShouldBe(("s 2-0 f v", "", "s 2-0 f v"));
    }

    [Theory]
    [InlineData("DEL s", "NOGROUP")]
    [InlineData("SET s text", "WRONGTYPE")]
    [InlineData("FLUSHALL", "NOGROUP")]
    [InlineData("PEXPIRE s 50", "NOGROUP")]
    public void The_end_of_a_stream_fails_XREADGROUP_and_leaves_XREAD_waiting(string command, string code)
    {
        var (member, reader) = (_cluster.Send(1, ReadGroup), _cluster.Send(1, "XREAD BLOCK 0 STREAMS s $"));

        _cluster.Send(2, command);
        _cluster.Pass(1_500);

        member.Replies.ShouldStartWith("ERR " + code);
        reader.Replies.ShouldBeEmpty();
    }

    [Fact]
    public void Destroying_the_group_fails_its_waiters()
    {
        var member = _cluster.Send(1, ReadGroup);

        _cluster.Send(2, "XGROUP DESTROY s g");

        member.Replies.ShouldStartWith("ERR NOGROUP ");
    }

    [Fact]
    public void Acknowledgements_and_claims_do_not_run_the_waiters_of_a_stream()
    {
        _cluster.Send(0, "XADD s 2-0 f v", "XREADGROUP GROUP g other STREAMS s >");
        var member = _cluster.Send(0, ReadGroup);
        var lookups = _cluster[0].Parts.Statistics.Counters.Hits;

        _cluster.Ask(0, "XCLAIM s g third 0 2-0 JUSTID", "XACK s g 2-0").ShouldBe("2-0 1");
        _cluster[0].Parts.Statistics.Counters.Hits.ShouldBe(lookups);

        _cluster.Send(0, "XGROUP SETID s g 1-0");
        member.Replies.ShouldBe("s 2-0 f v");
    }
}

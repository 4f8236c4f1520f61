using KvStore.Commands.Tests.Streams;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.Blocking;

public sealed class ServingTests : IDisposable
{
    private readonly BlockingCluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Waiters_of_all_gateways_are_served_in_order_before_the_next_command(int producer)
    {
        int[] gateways = [2, 0, 1, 0, 2];
        var waiters = gateways.Select(node => _cluster.Send(node, "BLPOP q q 0")).ToList();

        _cluster.Ask(producer, "RPUSH q a b c d", "LPOP q").ShouldBe("4 (nil)");

        waiters.Select(static w => w.Replies).ShouldBe(["q a", "q b", "q c", "q d", ""]);
    }

    [Fact]
    public void A_pop_takes_from_the_key_that_woke_it_and_leaves_the_other_to_an_earlier_waiter()
    {
        var (first, second) = (_cluster.Send(1, "BLPOP a 0"), _cluster.Send(2, "BLPOP a b 0"));

        _cluster.Send(0, "MULTI", "RPUSH b 1", "RPUSH a 2", "EXEC");

        (first.Replies, second.Replies).ShouldBe(("a 2", "b 1"));
    }

    [Fact]
    public void An_element_travels_through_a_chain_of_moves_before_the_next_command()
    {
        var last = _cluster.Send(1, "BLPOP c 0");
        _cluster.Send(0, "BLMOVE b c LEFT LEFT 0");
        _cluster.Send(2, "BRPOPLPUSH a b 0");

        _cluster.Ask(1, "RPUSH a x", "EXISTS a b c").ShouldBe("1 0");
        last.Replies.ShouldBe("c x");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_waiter_sees_only_the_end_of_a_transaction_and_only_its_own_type_and_database(int node)
    {
        var waiter = _cluster.Send(1, "BLPOP q 0");

        _cluster.Send(node, "MULTI", "RPUSH q a", "DEL q", "ZADD q 1 m", "EXEC", "DEL q", "SELECT 1", "RPUSH q b");
        waiter.Replies.ShouldBe("");
        _cluster.Send(node, "MULTI", "LPUSH q c", "LPUSH q d", "EXEC");
        waiter.Replies.ShouldBe("q d");
    }

    [Theory]
    [InlineData("RPUSH s a", "RENAME s q")]
    [InlineData("RPUSH s a", "COPY s q")]
    [InlineData("SELECT 1", "RPUSH q a", "MOVE q 0")]
    [InlineData("SADD s a", "SORT s ALPHA STORE q")]
    [InlineData("CONSISTENCY one", "RPUSH q a")]
    public void Any_write_of_the_key_serves_a_waiter_even_a_mutation_of_a_peer(params string[] lines)
    {
        var waiter = _cluster.Send(1, "BLPOP q 0");

        _cluster.Send(2, lines);

        waiter.Replies.ShouldBe("q a");
    }

    [Fact]
    public void RESTORE_serves_a_waiter()
    {
        _cluster.Send(0, "RPUSH s a");
        var waiter = _cluster.Send(1, "BLPOP q 0");

        _cluster.Post(0, TestStore.Encode("RESTORE", "q", "0", _cluster[0].Dump("s")));
        _cluster.Settle();

        waiter.Replies.ShouldBe("q a");
    }

    [Theory]
    [InlineData("BLPOP q 0", "*-1")]
    [InlineData("BLMOVE q r LEFT LEFT 0", "$-1")]
    [InlineData("BZMPOP 0 1 q MIN", "*-1")]
    public void A_blocking_command_does_not_wait_in_a_script(string command, string reply)
    {
        using var store = new TestStore();

        store.Resp("EVAL", command, "0").ShouldBe($"+{reply}\r\n");
    }

    [Theory]
    [InlineData(40_000, 1)]
    [InlineData(200, 60_000)]
    public void One_command_cannot_take_the_room_of_all_waiters(int keys, int longestKey)
    {
        using var store = new TestStore();

        store.Resp(["BLPOP", new string('k', longestKey), .. Enumerable.Repeat("q", keys), "0"])
            .ShouldStartWith("-ERR a blocked command may take at most");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Earlier_commands_of_the_pipeline_are_answered_and_later_ones_wait(int node)
    {
        var waiter = _cluster.Send(node, "INCR n", "BZPOPMIN z 0", "INCR n");
        waiter.Replies.ShouldBe("1");
        _cluster.Ask(node, "GET n").ShouldBe("1");

        _cluster.Send(2, "ZADD z 5 m");

        (waiter.Replies, waiter.Status).ShouldBe(("1 z m 5 2", BatchStatus.Done));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_blocking_command_does_not_wait_in_a_transaction(int node) =>
        _cluster.Ask(node, "MULTI", "BLPOP q 0", "EXEC").ShouldBe("OK QUEUED (nil)");

    [Fact]
    public void A_move_to_a_key_of_another_type_fails_and_the_next_waiter_gets_the_element()
    {
        var (first, second) = (_cluster.Send(1, "BRPOPLPUSH q s 0"), _cluster.Send(0, "BLPOP q 0"));

        _cluster.Send(2, "SET s text", "RPUSH q a");

        first.Replies.ShouldContain("WRONGTYPE");
        second.Replies.ShouldBe("q a");
        _cluster.Ask(0, "INFO commandstats").ShouldMatch("cmdstat_brpoplpush:calls=1,[^ ]*failed_calls=1");
    }

    [Fact]
    public void A_pop_breaks_a_watch_and_a_wait_does_not()
    {
        _cluster.Nodes.Lines(_cluster[2], "WATCH to");
        _cluster.Send(1, "BLMOVE q to LEFT LEFT 0");
        _cluster.Nodes.Lines(_cluster[2], "MULTI", "INCR n", "EXEC").ShouldBe("OK QUEUED 1");
        _cluster.Nodes.Lines(_cluster[2], "WATCH to");

        _cluster.Send(0, "RPUSH q a");

        _cluster.Nodes.Lines(_cluster[2], "MULTI", "INCR n", "EXEC").ShouldBe("OK QUEUED (nil)");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void The_command_is_monitored_and_counted_once_and_its_pop_is_published(int node)
    {
        var (monitor, subscriber) = (TestStore.Connect(50), TestStore.Connect(51));
        _cluster[0].Notify("El");
        _cluster[0].SendAs(subscriber, "SUBSCRIBE __keyevent@0__:lpop\n");
        _cluster[node].SendAs(monitor, "MONITOR\n");
        _cluster.Send(node, "BLPOP q 0");

        _cluster.Send(2, "RPUSH q a");

        Pushes(monitor).Count(static line => line.Contains("BLPOP", StringComparison.Ordinal)).ShouldBe(1);
        Pushes(subscriber).Count.ShouldBe(1);
        _cluster.Ask(0, "INFO commandstats").ShouldContain("cmdstat_blpop:calls=1,");
    }

    [Theory]
    [InlineData("x", "-ERR timeout is not a float or out of range\r\n")]
    [InlineData(" 1", "-ERR timeout is not a float or out of range\r\n")]
    [InlineData("nan", "-ERR timeout is not a float or out of range\r\n")]
    [InlineData("-1", "-ERR timeout is negative\r\n")]
    [InlineData("inf", "-ERR timeout is out of range\r\n")]
    [InlineData("1e17", "-ERR timeout is out of range\r\n")]
    [InlineData("-0.0001", "")]
    [InlineData("0x10", "")]
    [InlineData("1e-30", "*-1\r\n")]
    [InlineData("0.05", "*-1\r\n")]
    public void The_timeout_is_read_as_Redis_reads_it(string seconds, string expected)
    {
        var waiter = _cluster.Post(0, TestStore.Encode("BLPOP", "q", seconds));

        _cluster.Pass(100);

        waiter.Output.ShouldBe(expected);
    }

    private static List<string> Pushes(ClientSession session)
    {
        List<string> messages = [];
        while (session.Pushes!.TryTake(out var message))
            messages.Add(System.Text.Encoding.Latin1.GetString(message));
        return messages;
    }
}

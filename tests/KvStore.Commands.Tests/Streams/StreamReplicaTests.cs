using KvStore.Core.TestKit;

namespace KvStore.Commands.Tests.Streams;

/// <summary>Two nodes write one stream at level one. Until <c>Heal</c>, neither sees the other's writes.</summary>
public sealed class StreamReplicaTests : IDisposable
{
    internal const string EveryCommand =
        """
        XLEN s
        XRANGE s - + COUNT 1
        XREVRANGE s + - COUNT 1
        XREAD COUNT 2 STREAMS s 0
        XINFO STREAM s
        XINFO STREAM s FULL
        XINFO GROUPS s
        XINFO CONSUMERS s g
        XPENDING s g
        XPENDING s g - + 9
        XPENDING s g - + 9 c
        DUMP s
        XREADGROUP GROUP g c STREAMS s s 0 >
        XCLAIM s g d 0 1 3 FORCE
        XAUTOCLAIM s g c 0 -
        XACK s g 0 1
        XGROUP DELCONSUMER s g c
        XGROUP SETID s g $
        XDEL s 0 1
        XADD s MAXLEN ~ 1 * f v
        XSETID s 9000000000000
        XTRIM s MAXLEN 0
        XGROUP DESTROY s g
        """;

    private readonly ReplicaCluster _cluster = new(0) { NowMs = TestStore.StartMs };
    private readonly TestStore _left;
    private readonly TestStore _right;

    public StreamReplicaTests()
    {
        (_left, _right) = (Start(), Start());
        Send(_left, "XADD s 1 f old\nXGROUP CREATE s g 0");
        Heal();
    }

    public static TheoryData<int> Seeds => [.. Enumerable.Range(TestSeed.Value, 8)];

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("XLEN s", "4")]
    [InlineData("XRANGE s (1 + COUNT 1", "2-0 f a 2-0 f b")]
    [InlineData("XREVRANGE s (3-0 - COUNT 1", "2-0 f b 2-0 f a")]
    [InlineData("XREAD COUNT 1 STREAMS s 1", "s 2-0 f a 2-0 f b")]
    [InlineData("XDEL s 2\nXLEN s", "2 2")]
    [InlineData("XTRIM s MINID 2\nXTRIM s MINID 3", "1 2")]
    [InlineData("XREADGROUP GROUP g c COUNT 2 STREAMS s >\nXPENDING s g", "s 1-0 f old 2-0 f a 2-0 f b 2 1-0 2-0 c 2")]
    [InlineData("XCLAIM s g c 0 2 FORCE\nXREADGROUP GROUP g c STREAMS s 0", "2-0 f a 2-0 f b s 2-0 f a 2-0 f b")]
    [InlineData("XCLAIM s g c 0 2 FORCE JUSTID\nXACK s g 2\nXAUTOCLAIM s g c 0 -", "2-0 1 0-0")]
    public void Entries_that_share_an_id_are_handled_together(string commands, string expected)
    {
        Merge("XADD s 2 f a", "XADD s 2 f b\nXADD s 3 f c");

        Send(_left, commands).ShouldBe(expected);
    }

    [Theory]
    [InlineData("XPENDING s g", "2 1-0 1-0 c 1 d 1")]
    [InlineData("XPENDING s g - + 1", "1-0 c 10001 1 1-0 d 10000 1")]
    [InlineData(
        "XACK s g 1\nXINFO CONSUMERS s g",
        "1 name c pending 0 idle 10001 inactive 10001 name d pending 0 idle 10000 inactive 10000")]
    [InlineData("XCLAIM s g c 0 1 JUSTID\nXPENDING s g", "1-0 1 1-0 1-0 c 1")]
    [InlineData("XGROUP DELCONSUMER s g c\nXPENDING s g", "1 1 1-0 1-0 d 1")]
    public void An_entry_that_both_sides_delivered_is_pending_for_both_consumers(string commands, string expected)
    {
        Merge("XREADGROUP GROUP g c STREAMS s >", "XREADGROUP GROUP g d STREAMS s >");

        Send(_left, commands).ShouldBe(expected);
    }

    [Theory]
    [InlineData("XGROUP DESTROY s g", "")]
    [InlineData("DEL s", "")]
    [InlineData("XGROUP DESTROY s g\nXGROUP CREATE s g 0", "")]
    [InlineData("XGROUP DESTROY s g", "XGROUP CREATE s g 0")]
    [InlineData("DEL s", "XGROUP CREATE s g 0 MKSTREAM")]
    public void Using_a_group_on_one_side_does_not_revive_it_on_the_other(string destroy, string afterwards)
    {
        Merge(destroy, "XREADGROUP GROUP g c STREAMS s >");
        if (afterwards.Length > 0)
            Send(_left, afterwards).ShouldBe("OK");

        var groups = Send(_left, "XINFO GROUPS s");
        if ((destroy + afterwards).Contains("CREATE", StringComparison.Ordinal))
            groups.ShouldStartWith("name g consumers 0 pending 0 last-delivered-id 0-0 ");
        else
            groups.ShouldNotContain("name g");
    }

    [Theory]
    [InlineData("DEL s", "TYPE s\nDBSIZE\nKEYS *", "none 0")]
    [InlineData("FLUSHALL", "EXISTS s\nDBSIZE", "0 0")]
    [InlineData("SET s text", "GET s\nDBSIZE", "text 1")]
    [InlineData("DEL s\nHSET s f v", "HGET s f\nHDEL s f\nDBSIZE", "v 1 0")]
    [InlineData("DEL s", "RPUSH s a\nLRANGE s 0 -1\nDBSIZE", "1 a 1")]
    [InlineData("DEL s", "XADD s 1 f v\nDBSIZE\nXINFO GROUPS s", "1-0 1")]
    public void Polls_neither_revive_a_stream_nor_hide_its_successor(string removal, string commands, string expected)
    {
        foreach (var consumers in (int[])[1, 5, 300])
        {
            Send(_left, "DEL s\nXGROUP CREATE s g $ MKSTREAM");
            Heal();
            var polls = Enumerable.Range(0, consumers)
                .Select(static n => n % 2 == 0 ? $"XREADGROUP GROUP g c{n} STREAMS s >" : $"XAUTOCLAIM s g c{n} 0 -");

            Merge(removal, string.Join('\n', polls));

            (Send(_left, commands), Send(_right, commands)).ShouldBe((expected, expected));
            Heal();
        }
    }

    [Fact]
    public void A_stream_that_is_renamed_back_gets_no_consumers_from_its_remnant()
    {
        Merge("RENAME s t", "XAUTOCLAIM s g c 0 -");

        Send(_left, "RENAMENX t s\nXINFO CONSUMERS s g").ShouldBe("1");
    }

    [Fact]
    public void An_entry_that_is_pending_for_a_deleted_consumer_can_be_found_and_claimed()
    {
        Send(_left, "XGROUP CREATECONSUMER s g c");
        Heal();
        Merge("XREADGROUP GROUP g c STREAMS s >", "XGROUP DELCONSUMER s g c");

        Send(_left, "XPENDING s g\nXAUTOCLAIM s g d 0 -").ShouldBe("1 1-0 1-0 c 1 0-0 1-0 f old");
    }

    [Fact]
    public void The_lag_is_zero_once_a_group_has_read_the_entries_of_both_sides()
    {
        Merge("XADD s 2 f a\nXADD s 4 f a\nXADD s 5 f a", "XADD s 3 f b\nXADD s 6 f b");

        Send(_left, "XREADGROUP GROUP g c STREAMS s >\nXINFO GROUPS s").ShouldEndWith(" lag 0");
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Any_order_loss_and_duplication_keeps_every_entry_and_a_usable_stream(int seed)
    {
        var random = new Random(seed);
        var added = new List<(string Id, string Value)> { ("1-0", "old") };
        var deleted = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < 150; i++)
        {
            var node = random.Next(2) == 0 ? _left : _right;
            var id = added[^Math.Min(added.Count, random.Next(1, 6))].Id;
            var kind = random.Next(12);
            if (kind < 5)
                added.Add((Send(node, $"XADD s * f e{i}"), $"e{i}"));
            else if (kind > 5)
                Send(node, GroupCommand(random, id));
            else if (Send(node, $"XDEL s {id}") != "0")
                deleted.Add(id);
            _cluster.NowMs += random.Next(4) / 3;
            DeliverBadly(random);
        }
        Heal();

        var entries = Send(_left, "XRANGE s - +").Split(' ').Chunk(3).Select(static e => (e[0], e[2])).ToList();
        entries.ShouldBeSubsetOf(added);
        added.Where(entry => !deleted.Contains(entry.Id)).ShouldBeSubsetOf(entries);
        _cluster.Turn(_left.Replica, _ => _left.Resp("RESTORE", "copy", "0", _left.Dump("s")).ShouldBe("+OK\r\n"));
        Send(_left, "XRANGE copy - +").ShouldBe(Send(_left, "XRANGE s - +"));
        Send(_left, EveryCommand);
        _left.ServerInfo.Failures.Concat(_right.ServerInfo.Failures).ShouldBeEmpty();
    }

    private static string GroupCommand(Random random, string id)
    {
        var consumer = random.Next(2) == 0 ? "c" : "d";
        return random.Next(12) switch
        {
            < 4 => $"XREADGROUP GROUP g {consumer} COUNT 2 STREAMS s >",
            4 => $"XREADGROUP GROUP g {consumer} STREAMS s 0",
            5 or 6 => $"XACK s g {id}",
            7 => $"XCLAIM s g {consumer} 0 {id} FORCE",
            8 => $"XAUTOCLAIM s g {consumer} 0 - COUNT 2",
            9 => $"XGROUP DELCONSUMER s g {consumer}",
            10 => $"XGROUP SETID s g {id}",
            _ => "XGROUP DESTROY s g\nXGROUP CREATE s g 0",
        };
    }

    private void DeliverBadly(Random random)
    {
        while (_cluster.UnderWay.Count > 0 && random.Next(2) == 0)
        {
            var index = random.Next(_cluster.UnderWay.Count);
            var (_, to, message) = _cluster.UnderWay[index];
            _cluster.UnderWay.RemoveAt(index);
            var receiver = to == _left.Replica.Incarnation ? _left : _right;
            for (var copies = random.Next(3); copies > 0; copies--)
                _cluster.Turn(receiver.Replica, replica => replica.Receive(message));
        }
    }

    private TestStore Start()
    {
        var store = new TestStore(replica: _cluster.Start());
        _cluster.Run(2_000);
        store.Resp("CONSISTENCY", "one");
        return store;
    }

    private string Send(TestStore node, string lines)
    {
        var reply = "";
        _cluster.Turn(node.Replica, _ => reply = node.Words(lines));
        return reply;
    }

    private void Merge(string earlier, string later)
    {
        Send(_left, earlier);
        _cluster.NowMs++;
        Send(_right, later);
        Heal();
    }

    private void Heal()
    {
        _cluster.Run(10_000);
        _cluster.CheckIdentical();
        Send(_left, "XINFO STREAM s FULL COUNT 0").ShouldBe(Send(_right, "XINFO STREAM s FULL COUNT 0"));
    }
}

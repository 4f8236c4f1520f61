using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Commands.Tests.Lists;

/// <summary>Two nodes write one list at level one. Until <c>Heal</c>, neither sees the other's writes.</summary>
public sealed class ListReplicaTests : IDisposable
{
    private const int MessageBytes = 256;

    private readonly ReplicaCluster _cluster =
        new(0, new ReplicaSettings { MessageBytes = MessageBytes }) { NowMs = TestStore.StartMs };

    private readonly TestStore _left;
    private readonly TestStore _right;

    public ListReplicaTests() => (_left, _right) = (Start(), Start());

    public static TheoryData<int> Seeds => [.. Enumerable.Range(TestSeed.Value, 8)];

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("RPUSH l x", "RPUSH l y", "a b x y")]
    [InlineData("LPUSH l x", "LPUSH l y", "y x a b")]
    [InlineData("LINSERT l AFTER a x", "LINSERT l AFTER a y", "a x y b")]
    [InlineData("RPUSH l x", "RPUSH l y\nRPOP l", "a b x")]
    [InlineData("RPUSH l x", "LPOP l 2", "x")]
    [InlineData("RPUSH l x", "LTRIM l 100 -1", "x")]
    [InlineData("RPUSH l x", "LTRIM l 1 0", "")]
    [InlineData("LPOP l", "LPOP l", "b")]
    [InlineData("LSET l 0 x", "LSET l 0 y", "y b")]
    [InlineData("LSET l 0 x", "LPOP l", "b")]
    [InlineData("LPOP l", "LSET l 0 y", "y b")]
    [InlineData("COPY l m\nCOPY m l REPLACE", "LPOP l", "a b")]
    [InlineData("RENAME l m\nRENAME m l", "LPOP l", "a b")]
    public void Concurrent_writes_merge(string earlier, string later, string expected)
    {
        Send(_left, "RPUSH l a b");
        Heal();
        Send(_left, earlier);
        _cluster.NowMs++;
        Send(_right, later);

        Heal().ShouldBe(expected.Split(' ', StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    public void A_list_hides_a_concurrent_hash_until_its_last_pop()
    {
        Send(_left, "HSET l f v");
        _cluster.NowMs++;
        Send(_right, "RPUSH l x");
        Heal().ShouldBe(["x"]);
        _left.Replica.Status.Counters.Conflicts.ShouldBe(1);

        Send(_left, "LPOP l\nTYPE l").ShouldBe("x\nhash");
    }

    [Fact]
    public void A_list_that_follows_an_expired_set_is_no_conflict()
    {
        Send(_left, "SADD l m\nPEXPIRE l 10");
        _cluster.DeliverAll();
        _cluster.NowMs += 20;

        Send(_right, "RPUSH l x");
        _cluster.DeliverAll();

        Send(_left, "LRANGE l 0 -1").ShouldBe("x");
        _left.Replica.Status.Counters.Conflicts.ShouldBe(0);
    }

    [Fact]
    public void A_list_that_overtakes_its_writers_deletion_of_a_set_is_no_conflict()
    {
        Send(_left, "SADD l m");
        _cluster.DeliverAll();
        Send(_left, "DEL l");
        _cluster.UnderWay.Clear();

        Send(_left, "RPUSH l x");

        Heal().ShouldBe(["x"]);
        var counters = _right.Replica.Status.Counters;
        (counters.Conflicts, counters.PossibleConflicts).ShouldBe((0, 0));
    }

    [Fact]
    public void A_pop_from_one_restored_list_does_not_reach_the_next()
    {
        Send(_left, "RPUSH m a b");
        var payload = _left.Resp("DUMP", "m").Split("\r\n", 2)[1][..^2];
        _cluster.Turn(_left.Replica, _ => _left.Resp("RESTORE", "l", "0", payload));
        Heal();
        _cluster.Turn(_left.Replica, _ => _left.Resp("RESTORE", "l", "0", payload, "REPLACE"));
        _cluster.NowMs++;
        Send(_right, "LPOP l").ShouldBe("a");

        Heal().ShouldBe(["a", "b"]);
    }

    [Theory]
    [InlineData("RPUSH a {0}", "LMOVE a b LEFT LEFT")]
    [InlineData("SET a {0}", "RENAME a b")]
    public void A_move_is_one_message_although_its_first_write_fills_one(string setup, string move)
    {
        Send(_left, setup.Replace("{0}", new string('x', MessageBytes), StringComparison.Ordinal));
        var published = new List<Mutations>();
        _cluster.Published = published.Add;

        Send(_left, move);

        published.ShouldHaveSingleItem().Count.ShouldBe(2);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Any_order_loss_and_duplication_keeps_exactly_the_elements_that_were_not_taken(int seed)
    {
        var random = new Random(seed);
        var expected = new HashSet<string>(StringComparer.Ordinal);
        var known = new List<string> { "none" };
        _cluster.AheadMs[_right.Replica] = random.Next(50);
        for (var i = 0; i < 200; i++)
        {
            var node = random.Next(2) == 0 ? _left : _right;
            var (element, other) = ($"e{i}", known[^Math.Min(known.Count, random.Next(1, 9))]);
            var (end, side) = random.Next(2) == 0 ? ("L", "BEFORE") : ("R", "AFTER");
            var kind = random.Next(8);
            if (kind < 2)
                expected.Remove(Send(node, $"{end}POP l"));
            else if (kind == 2 && Send(node, $"LREM l 1 {other}") == "1")
                expected.Remove(other);
            else if (Send(node, kind < 6 ? $"{end}PUSH l {element}" : $"LINSERT l {side} {other} {element}")
                is not ("0" or "-1"))
                expected.Add(element);
            known.Add(element);
            _cluster.NowMs += random.Next(2);
            DeliverBadly(random);
        }

        Heal().ShouldBe(expected, ignoreOrder: true);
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
        _cluster.Turn(node.Replica, _ => reply = node.Send(lines + "\n").TrimEnd('\n'));
        return reply;
    }

    private string[] Heal()
    {
        _cluster.Run(10_000);
        _cluster.CheckIdentical();
        var elements = ListStorageTests.Elements(_left);
        ListStorageTests.Elements(_right).ShouldBe(elements);
        return elements;
    }
}

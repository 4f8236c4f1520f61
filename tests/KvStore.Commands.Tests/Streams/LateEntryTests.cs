using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;

namespace KvStore.Commands.Tests.Streams;

/// <summary>Entries that reach a node after its consumer group has read past them.</summary>
[Trait("Category", "Gate")]
public sealed class LateEntryTests : IDisposable
{
    private const string Read = "XREADGROUP GROUP g c STREAMS s >";
    private const string ReadOne = "XREADGROUP GROUP g c COUNT 1 STREAMS s >";
    private const string Nothing = "(nil)";

    private readonly ReplicaCluster _cluster = new(0, new ReplicaSettings { Durable = true, BacklogBytes = 4_000 })
    {
        NowMs = TestStore.StartMs,
    };

    private readonly TestStore _old;
    private TestStore _new;

    public LateEntryTests()
    {
        (_old, _new) = (Start(), Start());
        Send(_old, $"XADD s 1 f first\nXGROUP CREATE s g 0\n{Read}\nXACK s g 1");
        _cluster.Run(1_000);
    }

    public static TheoryData<int> Seeds => [.. Enumerable.Range(TestSeed.Value, 8)];

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_late_entry_is_not_deleted_as_acknowledged()
    {
        Send(_old, "XADD s 2 f late");
        Send(_new, $"XADD s 3 f b\n{Read}\nXACK s g 3");
        Heal();

        Send(_new, $"XDELEX s ACKED IDS 2 1 2\nXTRIM s MAXLEN 0 ACKED\n{Read}").ShouldBe("1 2 1 s 2-0 f late");
    }

    [Theory]
    [InlineData("stream")]
    [InlineData("backfill")]
    [InlineData("sync session")]
    public void A_late_entry_counts_as_lag_and_is_delivered_once_before_new_ones(string path)
    {
        Send(_old, "XADD s 2 f late");
        if (path == "sync session")
            Send(_old, $"SET filler {new string('v', 3_900)}");
        if (path != "stream")
            _cluster.UnderWay.Clear();
        Send(_new, $"XADD s 3 f b\n{Read}\nXACK s g 3\nXADD s 4 f c");
        Heal();

        Send(_old, "XINFO GROUPS s").ShouldEndWith(" lag 2");
        Send(_new, $"{ReadOne}\nXPENDING s g").ShouldBe("s 2-0 f late 1 2-0 2-0 c 1");
        Send(_new, $"{Read}\n{Read}").ShouldBe($"s 4-0 f c {Nothing}");
        Heal();
        Send(_old, $"{Read}\nXINFO GROUPS s").ShouldMatch(@"^\(nil\) .* lag 0$");
    }

    [Theory]
    [InlineData(Read, "s 2-0 f late 3-0 f late")]
    [InlineData("XAUTOCLAIM s g d 3600000 0\nXPENDING s g", "0-0 2-0 f late 3-0 f late 3-0 f b 2 2-0 3-0 d 2")]
    [InlineData("XREADGROUP GROUP g c NOACK STREAMS s s > >\nXPENDING s g - + 9", "s 2-0 f late 3-0 f late")]
    [InlineData("RENAME s t\nXREADGROUP GROUP g c STREAMS t >\nRENAME t s", "OK t 2-0 f late 3-0 f late OK")]
    [InlineData($"MULTI\n{Read}\nSETRANGE k 600000000 x\nEXEC\n{Read}", "s 2-0 f late 3-0 f late")]
    [InlineData("XGROUP SETID s g $", "OK")]
    public void Late_entries_are_taken_once_also_if_one_shares_its_id(string commands, string expected)
    {
        Merge("XADD s 2 f late\nXADD s 3 f late", $"XADD s 3 f b\n{Read}\nXACK s g 3");

        Send(_new, commands).ShouldEndWith(expected);

        Send(_new, Read).ShouldBe(Nothing);
    }

    [Fact]
    public void A_late_entry_wakes_a_blocked_consumer()
    {
        Send(_old, "XADD s 2 f late");
        Send(_new, $"XADD s 3 f b\n{Read}");
        Send(_new, "XREADGROUP GROUP g c BLOCK 0 STREAMS s >").ShouldBeEmpty();

        _cluster.DeliverAll();
        _cluster.Turn(_new.Replica, _ => _new.Dispatcher.ServeWaiters());

        _new.Resume().ShouldContain("late");
    }

    [Fact]
    public void An_entry_that_the_other_side_delivered_is_not_delivered_again()
    {
        Merge($"XADD s 2 f a\n{Read}\nXACK s g 2", $"XADD s 3 f b\n{Read}\nXACK s g 3");

        Send(_new, Read).ShouldBe(Nothing);
    }

    [Fact]
    public void An_entry_is_not_skipped_because_a_later_one_of_its_writer_arrived_first()
    {
        // The writer is the follower, since a leader's mutations are applied in order.
        Send(_new, "XADD s 2 f late");
        _cluster.UnderWay.Clear();
        Send(_new, "XADD s 3 f early");
        _cluster.Loses = static (_, _, message) => message is BackfillRequest;
        _cluster.DeliverAll();
        Send(_old, Read).ShouldBe("s 3-0 f early");

        _cluster.Loses = static (_, _, _) => false;
        Heal();

        Send(_old, $"{Read}\n{Read}").ShouldBe($"s 2-0 f late {Nothing}");
    }

    [Fact]
    public void A_late_entry_is_delivered_after_a_restart()
    {
        Merge("XADD s 2 f late", $"XADD s 3 f b\n{Read}");
        Restart();

        Send(_new, $"{Read}\n{Read}").ShouldBe($"s 2-0 f late {Nothing}");
    }

    [Theory]
    [InlineData("XGROUP SETID s g $")]
    [InlineData("XGROUP DESTROY s g\nXGROUP CREATE s g $")]
    [InlineData("XCLAIM s g c 0 1 LASTID 3")]
    public void Entries_that_were_skipped_on_purpose_stay_skipped(string skip)
    {
        Send(_old, "XADD s 2 f a\nXADD s 3 f a");
        Heal();
        Send(_new, $"{skip}\nXADD s 4 f b\n{Read}");
        Heal();

        Send(_old, $"{Read}\nXINFO GROUPS s").ShouldMatch(@"^\(nil\) .* lag 0$");
    }

    [Fact]
    public void A_position_that_was_stored_without_a_floor_has_no_late_entries()
    {
        Send(_old, "XADD s 2 f a\nXADD s 3 f a");
        _cluster.Turn(_old.Replica, static replica =>
        {
            // The member of the position follows that of the group.
            var position = replica.Data.Members("s"u8, out _)[1].Name;
            var name = new StorageKey(0, "s"u8, KeyType.Stream, position).ToArray();
            replica.Writes.Set(name, Convert.FromHexString("000000000000000300000000000000000000000000000003"));
        });
        Heal();

        Send(_new, $"XADD s 4 f b\n{Read}\n{Read}").ShouldBe($"4-0 s 4-0 f b {Nothing}");
    }

    [Fact]
    public void The_marks_of_earlier_processes_are_deleted_after_their_entries()
    {
        var counts = new List<int>();
        for (var i = 0; i < 6; i++)
        {
            Restart();
            Send(_new, "XADD s MAXLEN 1 * f v\nXREADGROUP GROUP g c NOACK STREAMS s >");
            counts.Add(_new.Replica.Data.Members("s"u8, out _).Count);
        }

        counts[^1].ShouldBe(counts[1]);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void With_any_order_and_loss_of_messages_every_entry_is_delivered(int seed)
    {
        var random = new Random(seed);
        var (added, delivered) = (new List<string>(), new List<string>());
        for (var i = 0; i < 200; i++)
        {
            var node = random.Next(2) == 0 ? _old : _new;
            if (random.Next(2) == 0)
                delivered.AddRange(Send(node, ReadOne).Split(' '));
            else if (Send(node, $"XADD s 7-* f e{i}").Length > 0)
                added.Add($"e{i}");
            _cluster.UnderWay.RemoveAll(_ => random.Next(8) == 0);
            if (random.Next(6) == 0)
                _cluster.DeliverAll();
        }
        Heal();

        delivered.AddRange(Send(_new, Read).Split(' '));

        added.ShouldBeSubsetOf(delivered);
        Send(_new, Read).ShouldBe(Nothing);
    }

    private TestStore Start(Core.Replication.Replica? replica = null)
    {
        var store = new TestStore(replica: replica ?? _cluster.Start());
        _cluster.Run(5_000);
        store.Resp("CONSISTENCY", "one");
        return store;
    }

    private void Restart()
    {
        _cluster.Run(1_000);
        var incarnation = _new.Replica.Incarnation;
        _cluster.Kill(_new.Replica);
        _new = Start(_cluster.Join(_cluster.StartAgain(incarnation)));
    }

    private string Send(TestStore node, string lines)
    {
        var reply = "";
        _cluster.Turn(node.Replica, _ => reply = node.Words(lines));
        return reply;
    }

    private void Merge(string onOld, string onNew)
    {
        Send(_old, onOld);
        _cluster.NowMs++;
        Send(_new, onNew);
        Heal();
    }

    private void Heal()
    {
        _cluster.Run(10_000);
        _cluster.CheckIdentical();
    }
}

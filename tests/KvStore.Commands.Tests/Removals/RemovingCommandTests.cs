using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.Removals;

/// <summary>Each command that removes in slices, compared with the same command in a transaction.</summary>
public sealed class RemovingCommandTests
{
    private const int Length = 5_000;

    [Theory]
    [InlineData("LTRIM k 100 199")]
    [InlineData("LTRIM k 9999 -1")]
    [InlineData("LREM k 0 x")]
    [InlineData("LREM k 4100 x")]
    [InlineData("LREM k -4100 x")]
    [InlineData("ZREMRANGEBYRANK k 0 -1")]
    [InlineData("ZREMRANGEBYSCORE k (10 +inf")]
    [InlineData("ZREMRANGEBYLEX k [m0100 (m4900")]
    [InlineData("XTRIM k MAXLEN 0")]
    [InlineData("XTRIM k MINID 4500")]
    [InlineData("XADD k MAXLEN 10 9999-0 f v")]
    [InlineData("XTRIM k MAXLEN 0 DELREF")]
    [InlineData("XTRIM k MINID 2400 ACKED")]
    [InlineData("XADD k DELREF MAXLEN 3000 9999-0 f v")]
    [InlineData("XADD k ACKED MINID 900 9999-0 f v")]
    [InlineData("XGROUP DESTROY k g")]
    [InlineData("XGROUP DELCONSUMER k g c")]
    public void Slices_are_bounded_and_have_the_result_and_events_of_one_step(string command)
    {
        using TestStore whole = Filled(command), sliced = Filled(command);
        var (wholeEvents, slicedEvents) = (Listen(whole), Listen(sliced));
        whole.Send("MULTI\n" + command + "\n");
        var expected = whole.Resp("EXEC");

        var (batch, session) = (new CommandBatch(sliced.Limits), TestStore.Connect(9));
        var request = Encoding.Latin1.GetBytes(TestStore.Encode(command.Split(' ')));
        new RequestParser(sliced.Limits, StoreCommands.Table).Parse(request, batch);
        var written = sliced.Replica.Status.LastNumber;
        sliced.Dispatcher.Run(batch, session).ShouldBe(BatchStatus.Suspended);
        while (sliced.Removals.HasWork)
        {
            (sliced.Replica.Status.LastNumber - written).ShouldBeLessThanOrEqualTo(MemberRemoval.SliceMembers);
            written = sliced.Replica.Status.LastNumber;
            sliced.Removals.RunSlice();
        }
        (sliced.Replica.Status.LastNumber - written).ShouldBeLessThanOrEqualTo(MemberRemoval.SliceMembers + 1);
        sliced.Dispatcher.Run(batch, session).ShouldBe(BatchStatus.Done);

        ("*1\r\n" + Encoding.Latin1.GetString(batch.Output.Written)).ShouldBe(expected);
        sliced.Replica.Status.LastNumber.ShouldBe(whole.Replica.Status.LastNumber);
        sliced.Resp("DUMP", "k").ShouldBe(whole.Resp("DUMP", "k"));
        var events = whole.SendAs(wholeEvents, "PING\n");
        events.ShouldContain("__keyspace@0__:k");
        sliced.SendAs(slicedEvents, "PING\n").ShouldBe(events);
    }

    private static Sessions.ClientSession Listen(TestStore store)
    {
        var listener = TestStore.Connect(8);
        store.Notify("KA");
        store.SendAs(listener, "SUBSCRIBE __keyspace@0__:k\n");
        return listener;
    }

    private static TestStore Filled(string command)
    {
        var store = new TestStore();
        var lines = Enumerable.Range(1, Length).Select(i => command[0] switch
        {
            'L' => $"RPUSH k {(i % 10 == 0 ? i : "x")}\n",
            'Z' => $"ZADD k {(command.Contains("LEX", StringComparison.Ordinal) ? 0 : i / 3)} m{i:D4}\n",
            _ => $"XADD k {i}-0 f v\n",
        });
        store.Send(string.Concat(lines));
        if (command.Split(' ').Any(static word => word is "XGROUP" or "ACKED" or "DELREF"))
        {
            store.Send("XGROUP CREATE k g 0\nXREADGROUP GROUP g a COUNT 5 STREAMS k >\n");
            store.Send("XREADGROUP GROUP g c COUNT 2500 STREAMS k >\nXREADGROUP GROUP g d COUNT 5 STREAMS k >\n");
            store.Send("XACK k g 1000 1001\n");
        }
        return store;
    }
}

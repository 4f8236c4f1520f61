using System.Text;
using KvStore.Core.Replication.Writes;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.Removals;

/// <summary>Each command that removes in slices, compared with the same command in a transaction.</summary>
public sealed class RemovingCommandTests
{
    private const int Length = 5_000;
    private const int Slice = ClientWrites.SinglesPerSlice;

    [Theory]
    [InlineData("LTRIM k 100 199")]
    [InlineData("LTRIM k 9999 -1")]
    [InlineData("XTRIM k MAXLEN 0")]
    [InlineData("XTRIM k MINID 4500")]
    [InlineData("XADD k MAXLEN 10 9999-0 f v")]
    [InlineData("XTRIM k MAXLEN 0 DELREF")]
    [InlineData("XTRIM k MINID 2400 ACKED")]
    [InlineData("XADD k DELREF MAXLEN 3000 9999-0 f v")]
    [InlineData("XADD k ACKED MINID 900 9999-0 f v")]
    public void Slices_are_bounded_and_have_the_result_and_events_of_one_step(string command)
    {
        using TestStore whole = Filled(command), sliced = Filled(command);
        var (wholeEvents, slicedEvents) = (Listen(whole), Listen(sliced));
        whole.Send("MULTI\n" + command + "\n");
        var expected = whole.Resp("EXEC");

        var (batch, session) = (new CommandBatch(sliced.Limits), TestStore.Connect(9));
        var request = Encoding.Latin1.GetBytes(TestStore.Encode(command.Split(' ')));
        new RequestParser(sliced.Limits, StoreCommands.Table).Parse(request, batch);
        var live = sliced.Replica.Data.CountMembers("k"u8).Live;
        sliced.Dispatcher.Run(batch, session).ShouldBe(BatchStatus.Suspended);
        for (var hasWork = true; hasWork; sliced.Removals.RunSlice())
        {
            (live - (live = sliced.Replica.Data.CountMembers("k"u8).Live)).ShouldBeLessThanOrEqualTo(Slice);
            hasWork = sliced.Removals.HasWork;
        }
        sliced.Dispatcher.Run(batch, session).ShouldBe(BatchStatus.Done);

        ("*1\r\n" + Encoding.Latin1.GetString(batch.Output.Written)).ShouldBe(expected);
        sliced.Replica.Data.CountMembers("k"u8).ShouldBe(whole.Replica.Data.CountMembers("k"u8));
        sliced.Resp("DUMP", "k").ShouldBe(whole.Resp("DUMP", "k"));
        var events = whole.SendAs(wholeEvents, "PING\n");
        events.ShouldContain("__keyspace@0__:k");
        sliced.SendAs(slicedEvents, "PING\n").ShouldBe(events);
    }

    private static ClientSession Listen(TestStore store)
    {
        var listener = TestStore.Connect(8);
        store.Notify("KA");
        store.SendAs(listener, "SUBSCRIBE __keyspace@0__:k\n");
        return listener;
    }

    private static TestStore Filled(string command)
    {
        var store = new TestStore(settings: new() { TrimSliceMembers = Slice });
        var lines = Enumerable.Range(1, Length)
            .Select(i => command[0] == 'L' ? $"RPUSH k {i}\n" : $"XADD k {i} f v\n");
        store.Send(string.Concat(lines));
        if (command.Split(' ').Any(static word => word is "ACKED" or "DELREF"))
        {
            store.Send("XGROUP CREATE k g 0\nXREADGROUP GROUP g a COUNT 5 STREAMS k >\n");
            store.Send("XREADGROUP GROUP g c COUNT 2500 STREAMS k >\nXREADGROUP GROUP g d COUNT 5 STREAMS k >\n");
            store.Send("XACK k g 1000 1001\n");
        }
        return store;
    }
}

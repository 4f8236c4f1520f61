using System.Text;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Commands.Tests.Execution;

/// <summary>A reply of many values that would exceed the limit is refused before it is built.</summary>
public sealed class ReplyLimitTests
{
    private const int Limit = 1 << 20;
    private const string Refusal = "-ERR reply exceeds kv.limits.reply (1048576 bytes)\r\n";

    private static readonly string Value = new('v', 10_000);

    public static TheoryData<string, string, int> Commands() => new()
    {
        { "MGET", "k", 200 },
        { "MGET", "k", 2000 },
        { "HMGET h", "f0", 200 },
        { "HGETALL h", "", 0 },
        { "HVALS h", "", 0 },
        { "HKEYS names", "", 0 },
        { "HSCAN h 0", "", 0 },
        { "HRANDFIELD h 150 WITHVALUES", "", 0 },
        { "HRANDFIELD h -150 WITHVALUES", "", 0 },
        { "HRANDFIELD one -500 WITHVALUES", "", 0 },
        { "HRANDFIELD one -500000", "", 0 },
        { "DUMP h", "", 0 },
        { "KEYS *", "", 0 },
        { "SCAN 0 COUNT 100000", "", 0 },
    };

    [Theory]
    [MemberData(nameof(Commands))]
    public void A_long_reply_is_refused_without_taking_memory(string command, string repeated, int times)
    {
        using var store = Filled(Limit, count: 200);
        var request = TestStore.Encode([.. command.Split(' '), .. Enumerable.Repeat(repeated, times)]);
        RunInLittleMemory(store, request).ShouldBe(Refusal);
        RunInLittleMemory(store, TestStore.Encode("MULTI") + request + TestStore.Encode("EXEC"))
            .ShouldBe("+OK\r\n+QUEUED\r\n*1\r\n" + Refusal);
    }

    [Theory]
    [InlineData("MGET", "k nothing", 40)]
    [InlineData("MGET", "k nothing nothing nothing", 100)]
    [InlineData("HMGET h", "f0 nothing", 40)]
    [InlineData("HGETALL h", "", 0)]
    [InlineData("HKEYS names", "", 0)]
    [InlineData("HSCAN h 0", "", 0)]
    [InlineData("HRANDFIELD h 20 WITHVALUES", "", 0)]
    [InlineData("HRANDFIELD one -50 WITHVALUES", "", 0)]
    [InlineData("KEYS *", "", 0)]
    [InlineData("SCAN 0 COUNT 40", "", 0)]
    public void A_reply_that_is_measured_first_is_the_same(string command, string repeated, int times)
    {
        using var measured = Filled(Limit, count: 50);
        using var direct = Filled(256 * Limit, count: 50);
        var line = string.Join(' ', [command, .. Enumerable.Repeat(repeated, times)]);
        foreach (var request in (string[])[TestStore.Encode(line.Split(' ')), $"{line}\n", $"MULTI\n{line}\nEXEC\n"])
        {
            var expected = Complete(direct, request);
            expected.Length.ShouldBeGreaterThan(Limit / 8);
            Complete(measured, request).ShouldBe(expected);
        }
        measured.Parts.Statistics.Figures().ShouldSatisfyAllConditions(
            figures => figures.Hits.ShouldBe(direct.Parts.Statistics.Figures().Hits),
            figures => figures.Misses.ShouldBe(direct.Parts.Statistics.Figures().Misses));
    }

    private static TestStore Filled(int limit, int count)
    {
        var store = new TestStore(RequestLimits.Default with { MaxReplyBytes = limit });
        store.Resp("SET", "k", Value);
        store.Resp("HSET", "one", "f", Value);
        for (var i = 0; i < count; i++)
        {
            store.Resp("HSET", "h", $"f{i}", Value);
            store.Resp("HSET", "names", $"{Value}{i}", "1");
            store.Resp("SET", $"{Value}{i}", "1");
        }
        // Every step of a sliced command ends its slice.
        store.Time.Step = TimeSpan.FromMilliseconds(1);
        return store;
    }

    private static string Complete(TestStore store, string request)
    {
        var reply = store.Send(request);
        while (store.IsSuspended)
            reply += store.Resume();
        return reply;
    }

    private static string RunInLittleMemory(TestStore store, string request)
    {
        var batch = new CommandBatch(store.Limits);
        new RequestParser(store.Limits, StoreCommands.Table).Parse(Encoding.Latin1.GetBytes(request), batch);
        var before = GC.GetAllocatedBytesForCurrentThread();
        BatchStatus status;
        do
            status = store.Dispatcher.Run(batch, store.Session);
        while (status != BatchStatus.Done);
        // The buffer may come from a pool, and so not count as allocated.
        batch.Output.Bytes.Length.ShouldBeLessThan(Limit / 4);
        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(Limit / 2);
        return Encoding.Latin1.GetString(batch.Output.Written);
    }
}

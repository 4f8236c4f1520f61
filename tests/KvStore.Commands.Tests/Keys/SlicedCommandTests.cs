using System.Globalization;

namespace KvStore.Commands.Tests.Keys;

/// <summary>Commands over many keys, which let other clients have their turn.</summary>
[Trait("Category", "Gate")]
public sealed class SlicedCommandTests : IDisposable
{
    private const int Keys = 60_000;

    private readonly TestStore _store = new();

    public SlicedCommandTests()
    {
        for (var i = 0; i < Keys; i++)
            _store.Replica.Writes.Set(Encode($"key:{i}"), Encode($"{i}"));
    }

    [Fact]
    public void Keys_of_many_keys_lets_others_have_their_turn_and_shows_each_key_once()
    {
        var reply = _store.Resp("KEYS", "key:*");
        reply.ShouldBeEmpty();
        var slices = 1;
        for (; _store.IsSuspended; slices++)
        {
            // Another client is served meanwhile, and may make the table grow.
            _store.SendAs(TestStore.Connect(slices), $"SET other:{slices} 1\n").ShouldBe("OK\n");
            reply += _store.Resume();
        }
        slices.ShouldBeGreaterThan(3);
        reply.ShouldStartWith($"*{Keys}\r\n$");
        var found = reply.Split("\r\n").Where(static l => l.StartsWith("key:", StringComparison.Ordinal)).ToList();
        found.Count.ShouldBe(Keys);
        found.Distinct().Count().ShouldBe(Keys);
    }

    [Fact]
    public void What_stands_behind_a_long_command_is_answered_behind_it()
    {
        var reply = _store.Send("KEYS nothing*\nPING\n");
        while (_store.IsSuspended)
            reply += _store.Resume();
        reply.ShouldBe("\nPONG\n");
    }

    [Fact]
    public void A_scan_with_a_huge_count_is_sliced_and_answers_as_a_whole()
    {
        var reply = _store.Resp("SCAN", "0", "COUNT", "1000000");
        _store.IsSuspended.ShouldBeTrue();
        while (_store.IsSuspended)
            reply += _store.Resume();
        reply.ShouldStartWith($"*2\r\n$1\r\n0\r\n*{Keys}\r\n$");
    }

    [Theory]
    [InlineData(1, "$5\r\nkey:0\r\n")]
    [InlineData(0, "$-1\r\n")]
    public void Randomkey_among_expired_keys_is_sliced(int liveKeys, string expected)
    {
        for (var i = liveKeys; i < Keys; i++)
            _store.Replica.Writes.Set(Encode($"key:{i}"), "v"u8, TestStore.StartMs + 1);
        _store.Replica.Advance(TestStore.StartMs + 2);
        _store.Time.Step = TimeSpan.FromMilliseconds(1);
        var reply = _store.Resp("RANDOMKEY");
        _store.IsSuspended.ShouldBeTrue();
        while (_store.IsSuspended)
            reply += _store.Resume();
        reply.ShouldBe(expected);
    }

    [Fact]
    public void Mget_of_many_keys_is_sliced_and_keeps_their_order()
    {
        const int times = 6;
        var keys = Enumerable.Range(0, times * Keys).Select(static i => $"key:{i % Keys}");
        var reply = _store.Resp(["MGET", .. keys]);
        _store.IsSuspended.ShouldBeTrue();
        while (_store.IsSuspended)
            reply += _store.Resume();
        reply.ShouldStartWith($"*{times * Keys}\r\n$1\r\n0\r\n$1\r\n1\r\n");
        var values = reply.Split("\r\n").Skip(1).Where(static l => l is not "" and not ['$', ..]);
        values.ShouldBe(Enumerable.Range(0, times * Keys)
            .Select(static i => (i % Keys).ToString(CultureInfo.InvariantCulture)));
    }

    [Fact]
    public void Within_a_transaction_a_long_command_is_executed_at_once()
    {
        _store.Resp("MULTI");
        _store.Resp("KEYS", "*");
        _store.Resp("EXEC").ShouldStartWith($"*1\r\n*{Keys}\r\n$");
        _store.IsSuspended.ShouldBeFalse();
    }

    public void Dispose() => _store.Dispose();

    private static byte[] Encode(string text) => System.Text.Encoding.ASCII.GetBytes(text);
}

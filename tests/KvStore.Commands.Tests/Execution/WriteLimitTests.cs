using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.Execution;

public sealed class WriteLimitTests : IDisposable
{
    private const string Refusal = "-ERR each member repeats the key";

    // With this key, 1,024 members reach the limit.
    private static readonly string Key = new('k', RequestLimits.LongestKeyBytes);
    private static readonly string[] Numbers = [.. Enumerable.Range(1, 2_050).Select(static i => $"{i}")];

    private readonly TestStore _store = new(new RequestLimits { MaxKeyBytes = Key.Length });

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("RPUSH")]
    [InlineData("SADD")]
    [InlineData("ZADD")]
    [InlineData("HSET")]
    public void A_long_key_takes_few_members_but_not_many(string command)
    {
        _store.Resp([command, Key, .. Numbers]).ShouldStartWith(Refusal);
        _store.Resp("DBSIZE").ShouldBe(":0\r\n");

        _store.Resp(command, Key, "1", "2").ShouldStartWith(":");
    }

    [Theory]
    [InlineData("RENAME s KEY")]
    [InlineData("COPY s KEY REPLACE")]
    [InlineData("SUNIONSTORE KEY s")]
    [InlineData("ZUNIONSTORE KEY 1 s")]
    [InlineData("SORT s STORE KEY")]
    public void A_large_collection_is_not_stored_under_a_long_key(string command)
    {
        _store.Resp(["SADD", "s", .. Numbers]);
        _store.Resp("SET", Key, "old");

        _store.Resp([.. command.Split(' ').Select(static word => word == "KEY" ? Key : word)]).ShouldStartWith(Refusal);

        (_store.Resp("GET", Key), _store.Resp("SCARD", "s")).ShouldBe(("$3\r\nold\r\n", ":2050\r\n"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void An_entry_under_a_long_key_is_not_claimed_many_times()
    {
        _store.Resp("XADD", Key, "1", "f", "v");
        _store.Resp("XGROUP", "CREATE", Key, "g", "0");

        _store.Resp(["XCLAIM", Key, "g", "c", "0", .. Enumerable.Repeat("1", 513), "FORCE"]).ShouldStartWith(Refusal);

        _store.Resp("XPENDING", Key, "g").ShouldStartWith("*4\r\n:0\r\n");
    }
}

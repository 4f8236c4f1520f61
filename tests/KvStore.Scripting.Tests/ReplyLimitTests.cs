using System.Text;
using KvStore.Commands;
using KvStore.Protocol.Resp;

namespace KvStore.Scripting.Tests;

public sealed class ReplyLimitTests : IDisposable
{
    private const int Limit = 1 << 20;

    private readonly LuaScripts _scripts = Scripts.Create();
    private readonly TestStore _store;

    public ReplyLimitTests()
    {
        _store = new TestStore(RequestLimits.Default with { MaxReplyBytes = Limit }, scripts: _scripts);
        _store.Resp("SET", "k", new string('v', 10_000));
    }

    public void Dispose()
    {
        _store.Dispose();
        _scripts.Dispose();
    }

    [Theory]
    [InlineData("local s, t = redis.call('get', 'k'), {} for i = 1, 200 do t[i] = {s} end return t")]
    [InlineData("local t = {} for i = 1, 200 do t[i] = 'k' end return redis.call('mget', unpack(t))")]
    public void A_long_reply_is_refused_before_it_is_built(string script)
    {
        var batch = new CommandBatch(_store.Limits);
        new RequestParser(_store.Limits, StoreCommands.Table)
            .Parse(Encoding.Latin1.GetBytes(TestStore.Encode("EVAL", script, "0")), batch);
        _store.Dispatcher.Run(batch, _store.Session);
        Encoding.Latin1.GetString(batch.Output.Written).ShouldStartWith("-ERR reply exceeds kv.limits.reply");
        batch.Output.Bytes.Length.ShouldBeLessThan(Limit / 4);
    }

    [Fact]
    public void A_reply_that_is_measured_first_is_complete()
    {
        var bulk = $"$10000\r\n{new string('v', 10_000)}\r\n";
        _store.Resp("EVAL", "return {redis.call('mget', 'k', 'k', 'k'), 7, {ok = 'done'}}", "0")
            .ShouldBe($"*3\r\n*3\r\n{bulk}{bulk}{bulk}:7\r\n+done\r\n");
    }
}

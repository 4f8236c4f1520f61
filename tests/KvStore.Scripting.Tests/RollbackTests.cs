using KvStore.Core.Replication.Context;
using KvStore.Protocol.Resp;

namespace KvStore.Scripting.Tests;

/// <summary>A script that fails because of a limit that Redis does not have leaves no write.</summary>
public sealed class RollbackTests : IDisposable
{
    private const string Write = "redis.call('set', 'k', 'new') redis.call('publish', 'news', 'm') ";
    private const string Old = "$3\r\nold\r\n";
    private const string New = "$3\r\nnew\r\n";

    private readonly LuaScripts _scripts = Scripts.Create(new ScriptSettings { MemoryBytes = 16 << 20 });
    private readonly TestStore _store;

    public RollbackTests()
    {
        var limits = new RequestLimits { MaxKeyBytes = 100, MaxValueBytes = 2_000, MaxReplyBytes = 64 * 1024 };
        _store = new TestStore(limits, new ReplicaSettings(), _scripts);
        _store.Resp("SET", "k", "old");
    }

    public static TheoryData<string, string> Excesses => new()
    {
        { "redis.call('set', 'v', string.rep('x', 2001))", "kv.limits.value" },
        { "redis.call('set', string.rep('x', 101), 'v')", "kv.limits.key" },
        { "redis.call('setrange', 'v', 2000, 'x')", "string exceeds" },
        { "return redis.pcall('setrange', 'v', 2000, 'x')", "string exceeds" },
        { "return string.rep('x', 1e6)", "kv.limits.reply" },
        { "local s = 'x' while true do s = s .. s end", "kv.scripts.memory" },
        { "coroutine.wrap(function() local s = 'x' while true do s = s .. s end end)()", "kv.scripts.memory" },
        { "local s, t = string.rep('x', 1e6), {} for i = 1, 99 do t[i] = s end cjson.encode(t)", "kv.scripts.memory" },
    };

    public void Dispose()
    {
        _store.Dispose();
        _scripts.Dispose();
    }

    [Theory]
    [InlineData("for i = 1, 1000 do redis.call('copy', 'long', i) end")]
    [InlineData("local t = {} for i = 1, 1000 do t[i] = 'long' end redis.call('mget', unpack(t))")]
    public void A_script_that_outgrows_the_memory_of_its_node_is_undone(string excess)
    {
        var settings = new ReplicaSettings { MachineMemoryBytes = 32 << 20, LongestMessageBytes = 1 << 20 };
        using var store = new TestStore(settings: settings, scripts: _scripts);
        store.Resp("MSET", "k", "old", "long", new string('v', 8_000));

        var reply = store.Resp("EVAL", Write + excess, "0");

        reply.ShouldStartWith("-OOM the request ");
        (store.Resp("GET", "k"), store.Resp("DBSIZE")).ShouldBe((Old, ":2\r\n"));
    }

    [Theory]
    [MemberData(nameof(Excesses))]
    public void Its_writes_and_messages_are_undone(string excess, string reason)
    {
        var reply = _store.Resp("EVAL", Write + excess, "0");

        reply.ShouldContain(reason);
        reply.ShouldEndWith("; the script's writes were undone\r\n");
        _store.Resp("GET", "k").ShouldBe(Old);
        _store.Channels.Forwarded.ShouldBeEmpty();
    }

    [Theory]
    [MemberData(nameof(Excesses))]
    public void The_transaction_around_it_is_discarded(string excess, string reason)
    {
        _store.Send("MULTI\nSET k new\n");
        _store.Resp("EVAL", excess, "0");

        var reply = _store.Resp("EXEC");

        reply.ShouldStartWith("-EXECABORT ");
        reply.ShouldContain(reason);
        _store.Resp("GET", "k").ShouldBe(Old);
    }

    [Theory]
    [InlineData("redis.pcall('setrange', 'v', 2000, 'x') return 1")]
    [InlineData("error('mine')")]
    [InlineData("redis.call('incr', 'k')")]
    public void Writes_stay_if_it_handles_the_limit_or_fails_as_it_would_in_Redis(string rest)
    {
        _store.Resp("EVAL", Write + rest, "0").ShouldNotContain("undone");

        _store.Resp("GET", "k").ShouldBe(New);
        _store.Channels.Forwarded.ShouldBe(["news: m"]);
    }

    [Fact]
    public void A_collection_that_it_fills_and_deletes_is_freed_while_it_runs()
    {
        const int rounds = 20_000;
        var script = $"for i = 1, {rounds} do redis.call('hset', 't', 'f', ARGV[1]) redis.call('del', 't') end";

        _store.Resp("EVAL", script, "0", new string('v', 1_900)).ShouldBe("$-1\r\n");

        _store.Replica.Data.Memory.Reserved.ShouldBeLessThan(rounds * 1_900 / 2);
    }

    [Fact]
    public void The_memory_limit_does_not_stop_it_in_a_transaction_that_has_written()
    {
        var limit = _store.Replica.Data.MemoryBytes + 100;
        _store.Replica.Administration.ChangeMemoryLimit(limit, default);
        _store.Send($"MULTI\nSET large {new string('v', 1_000)}\n");
        _store.Resp("EVAL", Write, "0");

        _store.Resp("EXEC").ShouldBe("*2\r\n+OK\r\n$-1\r\n");

        _store.Resp("GET", "k").ShouldBe(New);
    }
}

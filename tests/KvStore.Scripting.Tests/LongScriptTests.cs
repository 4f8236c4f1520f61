using System.Buffers;
using System.Text;
using KvStore.Commands;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Scripting.Tests;

/// <summary>Other clients during a script that has passed <c>busy-reply-threshold</c>.</summary>
public sealed class LongScriptTests : ILongScriptHost, IDisposable
{
    private const string Endless = "redis.call('set', 'k', 1) while true do pcall(function() while true do end end) end";

    private readonly LuaScripts _scripts = Scripts.Create(time: new SteppingTime());
    private readonly TestStore _store;
    private readonly List<LongScript> _announced = [];
    private readonly CommandBatch _other = new(RequestLimits.Default);
    private readonly ClientSession _session = TestStore.Connect(2);

    public LongScriptTests()
    {
        _store = Scripts.Store(_scripts);
        _store.Parts.LongScripts.Host = this;
        _store.Resp("CONFIG", "SET", "lua-time-limit", "100");
    }

    [Fact]
    public void Nobody_sees_the_writes_of_a_script_that_is_killed()
    {
        var commands = "GET k\nMULTI\nSET j 1\nEXEC\nFUNCTION KILL\nSCRIPT KILL\n"u8.ToArray();
        new RequestParser(_store.Limits, StoreCommands.Table).Parse(new ReadOnlySequence<byte>(commands), _other);

        _store.Resp("EVAL", Endless, "0").ShouldStartWith("-ERR Script killed by user");

        Encoding.ASCII.GetString(_other.Output.Written)
            .ShouldMatch("^ERR BUSY.*\nOK\nERR BUSY.*\nERR EXECABORT.*BUSY.*\nERR BUSY.*\nOK\n$");
        _store.Resp("EXISTS", "k", "j").ShouldBe(":0\r\n");
        _announced.Select(static script => script.HasEnded).ShouldBe([false, true]);
    }

    [Fact]
    public void The_time_limit_still_ends_a_script_and_a_late_kill_spares_the_next()
    {
        _store.Resp("EVAL", Endless, "0").ShouldContain("kv.scripts.time-limit");
        _store.Parts.LongScripts.Receive(new KillScript(_announced[0].Sender, _announced[0].Run));
        _store.Resp("EVAL", Endless, "0").ShouldContain("kv.scripts.time-limit");
    }

    [Fact]
    public void A_kill_is_repeated_until_the_other_node_falls_silent()
    {
        var (script, sent) = (new LongScript(new(99), 1, HasEnded: false, 100, []), new List<KillScript>());
        _store.Parts.LongScripts.Receive(script, sent.Add);
        _store.Send("PING\nSCRIPT KILL\n").ShouldBe("PONG\nOK\n");
        _store.Parts.LongScripts.Receive(script, sent.Add);
        sent.ShouldBe([new(new(99), 1), new(new(99), 1)]);

        _store.Replica.Advance(_store.Replica.NowMs + 1500);
        _store.Resp("SCRIPT", "KILL").ShouldStartWith("-NOTBUSY");
    }

    [Fact]
    public void A_transaction_does_not_commit_after_its_watch_was_refused()
    {
        var commands = new ReadOnlySequence<byte>("WATCH j\nSCRIPT KILL\n"u8.ToArray());
        new RequestParser(_store.Limits, StoreCommands.Table).Parse(commands, _other);
        _store.Resp("EVAL", Endless, "0");

        _store.SendAs(_session, "MULTI\nSET j 1\nEXEC\n").ShouldStartWith("OK\nQUEUED\n");

        _store.Resp("EXISTS", "j").ShouldBe(":0\r\n");
    }

    void ILongScriptHost.Announce(LongScript script) => _announced.Add(script);

    void ILongScriptHost.ServeClients() => _store.Dispatcher.RunInScript(_other, _session);

    public void Dispose()
    {
        _store.Dispose();
        _scripts.Dispose();
    }
}

using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;

namespace KvStore.Scripting.Tests;

/// <summary>Function libraries on one node.</summary>
public sealed class FunctionTests : IDisposable
{
    private readonly LuaScripts _scripts = Scripts.Create(time: new SteppingTime());
    private readonly TestStore _store;

    public FunctionTests() => _store = Scripts.Store(_scripts);

    [Fact]
    public void A_function_gets_keys_and_arguments_and_outlives_the_flushes_of_keys_and_scripts()
    {
        Load("lib", "add", "return server.call('incrby', keys[1], args[1])").ShouldBe("$3\r\nlib\r\n");
        _store.Send("FLUSHALL\nSCRIPT FLUSH\n");
        _store.Resp("FCALL", "ADD", "1", "n", "5").ShouldBe(":5\r\n");
        _store.Resp("FCALL_RO", "add", "1", "n", "5").ShouldStartWith("-ERR Can not execute a script with write");
        _store.Resp("FUNCTION", "DELETE", "lib").ShouldBe("+OK\r\n");
        _store.Resp("FCALL", "add", "0").ShouldBe("-ERR Function not found\r\n");
    }

    [Theory]
    [InlineData("not lua", "Error compiling function")]
    [InlineData("return 1", "No functions registered")]
    [InlineData("redis.register_function('f', function() end) while true do end", "FUNCTION LOAD timeout")]
    [InlineData("redis.call('set', 'k', 1)", "nonexistent global variable 'call'")]
    [InlineData("redis.register_function('TAKEN', function() end)", "Function TAKEN already exists")]
    [InlineData("redis.register_function{function_name='f', callback=function() end, flags={1}}", "unknown flag")]
    [InlineData("local s = 'f' for i = 1, 19 do s = s .. s end redis.register_function(s, function() end)", "exceed")]
    public void A_refused_library_leaves_the_one_that_it_would_replace(string body, string error)
    {
        Load("lib", "f", "return math.floor(1.5)");
        Load("other", "taken", "return 2");
        _store.Resp("FUNCTION", "LOAD", "REPLACE", "#!lua name=lib\n" + body).ShouldContain(error);
        _store.Resp("FCALL", "f", "0").ShouldBe(":1\r\n");
    }

    [Fact]
    public void A_dump_is_restored_by_its_policy()
    {
        Load("lib", "f", "return 1");
        var dump = _store.Resp("FUNCTION", "DUMP").Split("\r\n", 2)[1][..^2];
        Load("lib", "f", "return 2");
        Load("other", "g", "return 3");
        _store.Resp("FUNCTION", "RESTORE", dump).ShouldBe("-ERR Library lib already exists\r\n");
        _store.Resp("FUNCTION", "RESTORE", dump[1..], "FLUSH").ShouldContain("checksum");
        _store.Resp("FUNCTION", "RESTORE", dump, "REPLACE").ShouldBe("+OK\r\n");
        _store.Send("FCALL f 0\nFCALL g 0\n").ShouldBe("1\n3\n");
        _store.Resp("FUNCTION", "RESTORE", dump, "FLUSH").ShouldBe("+OK\r\n");
        _store.Send("FCALL f 0\nFCALL g 0\n").ShouldBe("1\nERR Function not found\n");
    }

    [Fact]
    public void Of_two_replicated_libraries_with_one_function_name_the_first_by_name_wins()
    {
        Load("b", "f", "return 2");
        _store.Replica.Definitions.PutLibraries(("a", Code("a", "f", "return 1")), ("broken", "\nnot lua"));
        _store.Resp("FCALL", "f", "0").ShouldBe(":1\r\n");
        _store.Resp("FCALL", "g", "0").ShouldContain("library 'broken' did not load on this node");
    }

    [Fact]
    public void Libraries_are_bounded_and_leave_room_for_users()
    {
        var comment = $"--{new string('x', DefinitionSet.MaxLibraryBytes / 3)}\n";
        Load("a", "a", comment).ShouldBe("$1\r\na\r\n");
        Load("b", "b", comment).ShouldBe("$1\r\nb\r\n");
        Load("c", "c", comment).ShouldStartWith("-ERR too many libraries");
        _store.Resp("ACL", "SETUSER", "ann", "on").ShouldBe("+OK\r\n");
    }

    [Fact]
    public void A_cached_script_shows_its_source()
    {
        var digest = _store.Send("SCRIPT LOAD return\n").Trim();
        _store.Resp("SCRIPT", "SHOW", digest).ShouldBe("$6\r\nreturn\r\n");
        _store.Resp("SCRIPT", "SHOW", "0").ShouldStartWith("-NOSCRIPT");
    }

    [Fact]
    public void Slow_libraries_are_compiled_over_several_commands_and_refused_in_one_dump()
    {
        using var scripts = Scripts.Create(
            new ScriptSettings { TimeLimit = TimeSpan.FromMilliseconds(100) }, time: new SteppingTime());
        using var store = Scripts.Store(scripts);
        store.Replica.Definitions.PutLibraries(
            [.. Enumerable.Range(100, 300).Select(static i => ($"l{i}", Code($"l{i}", $"f{i}", "return 1")))]);

        store.Resp("FCALL", "f399", "0").ShouldContain("still compiling");
        store.Resp("FUNCTION", "LOAD", Code("new", "f399", "")).ShouldContain("still compiling");
        store.Send(string.Concat(Enumerable.Repeat("FCALL f399 0\n", 20))).ShouldEndWith("\n1\n");

        var dump = store.Resp("FUNCTION", "DUMP").Split("\r\n", 2)[1][..^2];
        store.Resp("FUNCTION", "RESTORE", dump, "FLUSH").ShouldContain("too long");
        store.Resp("FCALL", "f100", "0").ShouldBe(":1\r\n");
    }

    [Fact]
    public void A_library_that_lacked_memory_is_retried_after_a_pause()
    {
        const string Grow = "for i = 1, 2^18 do t[i] = i end";
        using var scripts = Scripts.Create(new ScriptSettings { MemoryBytes = 8 << 20 });
        using var store = Scripts.Store(scripts);
        store.Replica.Definitions.PutLibraries(
            ("a", $"\nlocal t = {{}} {Grow} redis.register_function('free', function() t = nil return 0 end)"),
            ("b", $"{Code("b", "f", "return 1")} local t = {{}} {Grow}"));
        store.Send("FCALL f 0\nFCALL f 0\nFCALL free 0\n").ShouldEndWith("\n0\n");
        store.Resp("FCALL", "f", "0").ShouldContain("not enough memory");

        store.Replica.Advance(store.Replica.NowMs + 1500);

        store.Resp("FCALL", "f", "0").ShouldBe(":1\r\n");
    }

    [Fact]
    public void Of_many_changes_in_one_turn_only_the_newest_registry_is_logged_and_sent()
    {
        using var store = new TestStore(settings: new() { Durable = true });
        var (libraries, outbox) = (store.Replica.Definitions, store.Replica.Outbox);
        store.Serve();
        store.Replica.MemberUp("node-2");

        for (var i = 0; i < 3; i++)
            libraries.PutLibraries(("lib", $"code {i}"));

        DefinitionSet.Decode(outbox.Items.OfType<UsersItem>().ShouldHaveSingleItem().State)
            .Libraries.ShouldBe([("lib", "code 2")]);
        outbox.Effects.Select(static effect => effect.Message).OfType<UsersUpdate>().ShouldHaveSingleItem()
            .Definitions.ShouldBeSameAs(libraries.Current);
        outbox.Clear();
        libraries.PutLibraries();
        outbox.Effects.ShouldBeEmpty();
    }

    public void Dispose()
    {
        _store.Dispose();
        _scripts.Dispose();
    }

    private static string Code(string library, string function, string body) =>
        $"#!lua name={library}\nredis.register_function('{function}', function(keys, args) {body} end)";

    private string Load(string library, string function, string body) =>
        _store.Resp("FUNCTION", "LOAD", "REPLACE", Code(library, function, body));
}

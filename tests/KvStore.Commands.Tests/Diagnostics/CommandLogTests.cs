namespace KvStore.Commands.Tests.Diagnostics;

/// <summary>Valkey's COMMANDLOG.</summary>
public sealed class CommandLogTests
{
    [Fact]
    public void The_type_slow_is_the_slow_log()
    {
        using var store = new TestStore();
        store.Send("CONFIG SET commandlog-execution-slower-than 0\nGET k\nCONFIG SET slowlog-log-slower-than -1\n");

        store.Send("COMMANDLOG GET 1 slow\n").ShouldBe(store.Send("SLOWLOG GET 1\n"));
        store.Send("COMMANDLOG LEN slow\nCOMMANDLOG RESET slow\nSLOWLOG LEN\n").ShouldBe("2\nOK\n0\n");
        store.Send("COMMANDLOG LEN fast\n").ShouldStartWith("ERR type should be one of the following: slow, ");
    }

    [Theory]
    [InlineData("request", "\n128\nSET\nk\n")]
    [InlineData("reply", "\n108\nGET\nk\n")]
    public void Once_it_has_a_threshold_a_log_takes_every_large_call_with_its_size(string type, string entry)
    {
        using var store = new TestStore();
        var pair = TestStore.Encode("SET", "k", new string('v', 100)) + TestStore.Encode("GET", "k");
        var calls = string.Concat(Enumerable.Repeat(pair, 10));
        store.Send(calls);
        store.Send($"CONFIG SET commandlog-{type}-larger-than 100\n");
        store.Send(calls);

        store.Send($"COMMANDLOG LEN large-{type}\n").ShouldBe("10\n");
        store.Send($"COMMANDLOG GET 1 large-{type}\n").ShouldContain(entry);
    }
}

using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.Diagnostics;

public sealed class MonitorTests
{
    private const string Line = "+1795000000.123456 ";

    private readonly TestStore _store = new();
    private readonly ClientSession _monitor = TestStore.Connect(7, maxBytes: 10_000);

    private TestPushes Pushes => (TestPushes)_monitor.Pushes!;

    // Each line is what redis-server 7.0.15 told its monitor, but for time and address.
    [Fact]
    public void A_monitor_is_told_what_is_executed_as_Redis_tells_it()
    {
        Monitor();
        _store.Resp("SET", "a b", "x\"\n\x01\xe9\\\t\a\b\r");
        _store.Resp("SELECT", "3");
        _store.Resp("foo", "bar");
        _store.Resp("GET");
        _store.Resp("CONFIG", "GET", "foo");
        _store.Resp("MULTI");
        _store.Resp("SET", "x", "1");
        _store.Resp("EXEC");
        _store.Resp("INCR", "x", "y");
        Pushes.Take().ShouldBe(
            Line + """[0 10.0.0.9:5000] "SET" "a b" "x\"\n\x01\xe9\\\t\a\b\r" """.TrimEnd() + "\r\n"
            + Line + "[3 10.0.0.9:5000] \"SELECT\" \"3\"\r\n"
            + Line + "[3 10.0.0.9:5000] \"MULTI\"\r\n"
            + Line + "[3 10.0.0.9:5000] \"SET\" \"x\" \"1\"\r\n"
            + Line + "[3 10.0.0.9:5000] \"EXEC\"\r\n");
    }

    [Fact]
    public void No_monitor_and_no_slow_log_shows_a_secret()
    {
        Monitor();
        _store.Send("CONFIG SET slowlog-log-slower-than 0\n");
        _store.Resp("AUTH", "secret");
        _store.Resp("AUTH", "default", "secret");
        _store.Resp("HELLO", "2", "SETNAME", "auth", "AUTH", "default", "secret");
        _store.Resp("CONFIG", "SET", "timeout", "0", "requirepass", "secret");
        const string hidden = "\"(redacted)\"";
        Pushes.Take().ShouldEndWith(
            $"\"AUTH\" {hidden} {hidden}\r\n"
            + $"{Line}[0 10.0.0.9:5000] \"HELLO\" \"2\" \"SETNAME\" \"auth\" {hidden} {hidden} {hidden}\r\n");
        var log = _store.Send("SLOWLOG GET -1\n");
        log.ShouldContain("\nCONFIG\nSET\ntimeout\n0\nrequirepass\n\"(redacted)\"\n");
        log.ShouldNotContain("secret");
    }

    [Fact]
    public void A_monitor_can_do_nothing_with_keys_until_it_resets()
    {
        Monitor();
        _store.SendAs(_monitor, TestStore.Encode("GET", "a"))
            .ShouldBe("-ERR Replica can't interact with the keyspace\r\n");
        _store.SendAs(_monitor, TestStore.Encode("MONITOR")).ShouldBeEmpty();
        _store.SendAs(_monitor, TestStore.Encode("CLIENT", "INFO")).ShouldContain(" flags=O ");
        _store.SendAs(_monitor, TestStore.Encode("RESET")).ShouldEndWith("+RESET\r\n");
        _store.SendAs(_monitor, TestStore.Encode("GET", "a")).ShouldBe("$-1\r\n");
        Pushes.Take();
        _store.Resp("PING");
        Pushes.Take().ShouldBeEmpty();
    }

    [Fact]
    public void A_monitor_that_reads_too_slowly_is_cut_off_and_the_others_go_on()
    {
        Monitor();
        var other = TestStore.Connect(8);
        _store.SendAs(other, TestStore.Encode("MONITOR"));
        for (var i = 0; i < 10; i++)
            _store.Resp("ECHO", new string('a', 1000));
        Pushes.IsCutOff.ShouldBeTrue();
        _store.Channels.CutOff.ShouldBe([_monitor]);
        ((TestPushes)other.Pushes!).Take().Split("ECHO").Length.ShouldBe(11);
    }

    private void Monitor() => _store.SendAs(_monitor, TestStore.Encode("MONITOR")).ShouldBe("+OK\r\n");
}

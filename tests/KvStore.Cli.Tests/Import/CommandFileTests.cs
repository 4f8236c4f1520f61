using System.Text;
using KvStore.Cli.Tests.Import.Redis;

namespace KvStore.Cli.Tests.Import;

public sealed class CommandFileTests : IDisposable
{
    private readonly StoreServer _server = new();

    public void Dispose() => _server.Dispose();

    [Theory]
    [InlineData("SET order paid,twice\nSET tags a,b\n", "0 order=paid,twice|0 tags=a,b")]
    [InlineData("SET order paid\nSET a b", "0 a=b|0 order=paid")]
    [InlineData("# seed, v2\r\n\r\n  set a \"x\\ty\"\r\nselect 1\r\nset b 'p, q'\r\n", "0 a=x\ty|1 b=p, q")]
    [InlineData("SET\ta\t1\rMULTI\r3 INCR a\rEXEC\rquit\rDEL a\r", "0 a=4")]
    public async Task Typed_commands_run_as_in_redis_cli(string text, string keys)
    {
        (await _server.ImportAsync(text)).ShouldBe(0, _server.Kv.Error);

        _server.Kv.Error.ShouldBeEmpty();
        Keys().ShouldBe(keys);
    }

    [Theory]
    [InlineData("utf-8", "SET k é EX 9\n")]
    [InlineData("utf-16", "SET k é EX 9\r\n")]
    [InlineData("utf-8", "*5\r\n$3\r\nset\r\n$1\r\nk\r\n$2\r\né\r\n$2\r\nex\r\n$1\r\n9\r\n")]
    [InlineData("utf-16", "*4\r\n$5\r\nSETEX\r\n$1\r\nk\r\n$1\r\n9\r\n$2\r\né\r\n")]
    public async Task A_byte_order_mark_and_a_relative_expiry_are_accepted(string name, string text)
    {
        var encoding = Encoding.GetEncoding(name);

        (await _server.ImportAsync([.. encoding.Preamble, .. encoding.GetBytes(text)])).ShouldBe(0, _server.Kv.Error);

        _server.Call("GET", "k").ToString().ShouldBe("é");
        _server.Call("TTL", "k").Integer.ShouldBe(9);
    }

    [Fact]
    public async Task A_failed_command_is_named_and_the_others_run()
    {
        (await _server.ImportAsync("SET a x\nSETT b 1\nMULTI\nINCR a\nEXEC\nSET c 2\n")).ShouldBe(1);

        _server.Kv.Error.ShouldContain("line 2: SETT 'b' failed: ERR unknown command");
        _server.Kv.Error.ShouldContain("line 5: EXEC failed: ERR value is not an integer");
        _server.Kv.Output.ShouldStartWith("6 commands ran, 2 failed");
        Keys().ShouldBe("0 a=x|0 c=2");
    }

    [Theory]
    [InlineData("SET a 1\nSET b \"2\n", "line 2: unbalanced quotes; correct it, or skip such lines with --allow")]
    [InlineData("MULTI\nSET a 1\nSET b \"2\nEXEC\n", "other lines depend on this one", "--allow-partial")]
    [InlineData("SELECT \"1\nSET a 1\n", "other lines depend on this one", "--allow-partial")]
    [InlineData("SET a 1\nMULTI\nSET b 2\n", "line 2: MULTI has no EXEC")]
    [InlineData("SET a 1\nSUBSCRIBE news\n", "line 2: SUBSCRIBE cannot")]
    [InlineData("SET a 1\nSET b \u00E9\n", "line 2: not valid UTF-8")]
    [InlineData("SET a 1\nSELECT 2\n", "--db does not apply", "--db=1")]
    [InlineData("set tags a,b\n", "could be commands or CSV")]
    [InlineData("*1\r\n$4\r\nPING\r\n*2\r\n$3\r\nDE", "byte 14: the file ends inside", "--format=commands")]
    public async Task A_faulty_file_is_refused_before_anything_runs(string text, string error, params string[] options)
    {
        (await _server.ImportAsync(Encoding.Latin1.GetBytes(text), options)).ShouldBe(1);

        _server.Kv.Error.ShouldContain(error);
        Keys().ShouldBeEmpty();
    }

    [Fact]
    public async Task On_request_a_line_with_a_stray_quote_is_named_and_skipped()
    {
        const string text = "SET a 1\nSET b \"5\" disk\"\n\"\nSET c 3\nSET d 4\n";

        (await _server.ImportAsync(text, "--allow-partial")).ShouldBe(0);

        _server.Kv.Error.ShouldContain("line 2: unbalanced quotes; the line is skipped");
        _server.Kv.Output.ShouldBe("3 commands ran, 0 failed, 2 skipped\n");
        Keys().ShouldBe("0 a=1|0 c=3|0 d=4");
    }

    [Fact]
    public async Task A_dry_run_sends_nothing_and_db_chooses_the_database()
    {
        (await _server.ImportAsync("INCR n\n", "--dry-run")).ShouldBe(0);
        (await _server.ImportAsync("INCR n\n", "--db", "2")).ShouldBe(0);

        Keys().ShouldBe("2 n=1");
    }

    [Fact]
    public async Task A_file_that_is_refused_as_an_AOF_can_run_as_commands()
    {
        var log = AofTests.Log("INCR n");

        (await _server.ImportAsync(log, "--replace")).ShouldBe(3);
        _server.Kv.Error.ShouldContain("add --format commands");

        (await _server.ImportAsync(log, "--format", "commands")).ShouldBe(0);
        Keys().ShouldBe("0 n=1");
    }

    private string Keys() => string.Join('|', _server.Contents()).Replace(" string -1 ", "=", StringComparison.Ordinal);
}

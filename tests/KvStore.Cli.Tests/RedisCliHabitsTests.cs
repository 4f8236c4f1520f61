using System.Text;
using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Tests;

public sealed class RedisCliHabitsTests
{
    private const string Hello = "+hello\r\n";
    private const string Ok = "+OK\r\n";
    private const string Queued = "+QUEUED\r\n";

    private readonly KvRun _kv = new();

    [Theory]
    [InlineData("-p 6101 GET a", "localhost:6101", null, "GET a")]
    [InlineData("-h db1 -p 6101 -n 3 GET a", "db1:6101", 3, "GET a")]
    [InlineData("-h leader -p 6101 PING", "leader:6101", null, "PING")]
    [InlineData("-h sentinel PING", "sentinel:6100", null, "PING")]
    [InlineData("-h [::1] PING", "[::1]:6100", null, "PING")]
    [InlineData("-p 6101 -h ::1", "[::1]:6101", null, "")]
    [InlineData("-h 10.0.0.5 FOO -n 1", "10.0.0.5:6100", null, "FOO -n 1")]
    [InlineData("--db 2 6101 GET a", "localhost:6101", 2, "GET a")]
    [InlineData("redis://db1/4 GET a", "db1:6379", 4, "GET a")]
    [InlineData("-n 5 -u redis://db1:6101/4 GET a", "db1:6101", 5, "GET a")]
    [InlineData("SET a redis://db1", "localhost:6100", null, "SET a redis://db1")]
    [InlineData("doctor -h db1 -p 6101", "db1:6101", null, "")]
    [InlineData("-h db1 cluster show", "db1:6100", null, "")]
    [InlineData("cluster show --at redis://db1:6101/0", "db1:6101", null, "")]
    public void The_server_and_the_database_are_named_as_in_redis_cli(
        string words, string endpoint, int? database, string command)
    {
        var line = CommandLine.Parse(words.Split(' '));

        line.Help.ShouldBeFalse();
        (line.Endpoint!.ToString(), line.Database).ShouldBe((endpoint, database));
        string.Join(' ', line.Command.Select(Encoding.UTF8.GetString)).ShouldBe(command);
    }

    [Theory]
    [InlineData("-h")]
    [InlineData("backup -h")]
    [InlineData("cluster show -h")]
    [InlineData("--help backup")]
    [InlineData("backup folder -h db1 --help")]
    public void As_the_last_word_the_short_option_asks_for_help(string words) =>
        CommandLine.Parse(words.Split(' ')).Help.ShouldBeTrue();

    [Theory]
    [InlineData("-h 6100")]
    [InlineData("-h --json")]
    [InlineData("-h -p 6101 PING")]
    [InlineData("-h db1:6101 PING")]
    [InlineData("-h [::1]:6101 PING")]
    [InlineData("-h /run/kv.sock PING")]
    [InlineData("backup folder -h  --json")]
    [InlineData("cluster -h show")]
    [InlineData("import -h dump.rdb")]
    public void Before_a_word_that_is_no_host_the_short_option_is_a_usage_error(string words) =>
        Should.Throw<UsageException>(() => CommandLine.Parse(words.Split(' ')));

    [Fact]
    public void Every_verb_takes_a_host_before_and_after_it()
    {
        foreach (var verb in EveryVerb.Lines("word"))
        {
            foreach (var words in (string[][])[["-h", "leader", .. verb], [.. verb, "-h", "leader"]])
            {
                var line = CommandLine.Parse(words);
                (line.Help, line.Endpoint?.ToString()).ShouldBe((false, "leader:6100"), string.Join(' ', words));
            }
        }
    }

    [Fact]
    public void A_URL_gives_the_login_and_options_give_what_it_leaves_out()
    {
        var access = CommandLine.Parse(["--user", "a", "--cacert", "ca.pem", "rediss://:p%40ss@db1"]).Endpoint!.Access;

        (access.User, access.Password, access.Tls, access.Authorities).ShouldBe(("a", "p@ss", true, "ca.pem"));
    }

    [Theory]
    [InlineData("-p x GET a", "-p takes a port")]
    [InlineData("-p 65536", "not a port")]
    [InlineData("-n x", "-n takes the number of a database")]
    [InlineData("-p 1 redis://a:secret@db1", "name the server once")]
    [InlineData("doctor -p 1 --at 2", "name the server once")]
    [InlineData("http://a:secret@db1", "is not redis://")]
    [InlineData("-a secret PING", "--password-file")]
    [InlineData("-n 1 export", "--db N after the verb")]
    [InlineData("backup folder --at redis://:secret@db1/1", "--db N after the verb")]
    public void A_wrong_address_is_refused_without_its_password(string words, string reason)
    {
        var message = Should.Throw<UsageException>(() => CommandLine.Parse(words.Split(' '))).Message;

        message.ShouldContain(reason);
        message.ShouldNotContain("secret");
    }

    [Fact]
    public async Task A_command_is_not_sent_if_its_database_is_refused()
    {
        using var server = new ScriptedServer([Hello + "-ERR DB index is out of range\r\n", Ok]);

        (await _kv.RunAsync("-p", server.Port, "-n", "99", "FLUSHDB")).ShouldBe(ExitCode.ErrorReply);

        server.Received.ShouldEndWith("SELECT\r\n$2\r\n99\r\n");
        _kv.Error.ShouldBe("ERR DB index is out of range\n");
    }

    [Fact]
    public async Task The_prompt_follows_the_database_also_through_a_transaction()
    {
        using var server = new ScriptedServer(
        [
            Hello + Ok, "-ERR no\r\n", Ok, Queued, Queued, "*2\r\n+OK\r\n-ERR no\r\n", Ok, Queued, Ok, "+RESET\r\n",
        ]);

        var prompts = await PromptsAsync(
            server,
            "select 3", "SELECT 99", "MULTI", "SELECT 4", "SELECT 99", "EXEC", "MULTI", "SELECT 5", "DISCARD", "RESET");

        prompts.ShouldBe(["", "[3]", "[3]", "[3]", "[3]", "[3]", "[4]", "[4]", "[4]", "[4]", ""]);
    }

    [Fact]
    public async Task A_new_connection_returns_to_the_database_of_the_prompt()
    {
        using var server = new ScriptedServer([Hello + Ok, null], [Hello + Ok, Ok]);

        await PromptsAsync(server, "SELECT 3", "PING", "FLUSHDB");

        server.Received.ShouldEndWith("SELECT\r\n$1\r\n3\r\n*1\r\n$7\r\nFLUSHDB\r\n");
    }

    [Theory]
    [InlineData(true, "a:\n  - (empty)\n  - - 1\n    - b\nc: (empty)\n")]
    [InlineData(false, "a\n1\nb\nc\n")]
    public async Task Nested_replies_are_indented_only_at_a_terminal(bool isTerminal, string output)
    {
        using var server = new ScriptedServer([Hello + "%2\r\n+a\r\n*2\r\n*0\r\n*2\r\n:1\r\n+b\r\n+c\r\n*0\r\n"]);
        _kv.Typed = isTerminal ? "" : null;

        await _kv.RunAsync(server.Port, "TS.MRANGE");

        _kv.Output.ShouldBe(output);
    }

    [Theory]
    [InlineData("docter", "doctor")]
    [InlineData("GTE name", "GET")]
    [InlineData("cluster shwo", "show")]
    public async Task A_mistyped_verb_gets_a_suggestion_only_at_a_terminal(string words, string meant)
    {
        (await _kv.RunAsync(words.Split(' '))).ShouldBe(ExitCode.Usage);
        var piped = _kv.Error;
        _kv.Typed = "";

        await _kv.RunAsync(words.Split(' '));

        piped.ShouldNotContain("did you mean");
        _kv.Error.ShouldBe($"{piped}kv: did you mean '{meant}'?\n");
    }

    [Theory]
    [InlineData("hgetal k", "command", "kv: did you mean 'hgetall'?\n")]
    [InlineData("client lsit", "subcommand", "kv: did you mean 'list'?\n")]
    [InlineData("HGETALL k", "command", "")]
    [InlineData("qqqqqq", "command", "")]
    public async Task A_mistyped_command_gets_a_suggestion(string words, string unknown, string suggestion)
    {
        using var server = new ScriptedServer([Hello + $"-ERR unknown {unknown}\r\n"]);
        _kv.Typed = "";

        await _kv.RunAsync([server.Port, .. words.Split(' ')]);

        _kv.Error.ShouldBe($"ERR unknown {unknown}\n{suggestion}");
    }

    // What each prompt shows between the address and "> ".
    private static async Task<IEnumerable<string>> PromptsAsync(ScriptedServer server, params string[] typed)
    {
        var lines = new TypedLines(typed);
        await KvCommand.RunAsync(
            [server.Port], new Terminal(Stream.Null, Stream.Null, Stream.Null) { Prompt = _ => lines });
        return lines.Prompts.Select(prompt => prompt[$"127.0.0.1:{server.Port}".Length..^2]);
    }
}

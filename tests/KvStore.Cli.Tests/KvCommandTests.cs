using System.Net;
using System.Net.Sockets;
using System.Text;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;

namespace KvStore.Cli.Tests;

public sealed class KvCommandTests
{
    // kv greets with HELLO 3 in front of its first command; a server that knows it answers twice.
    private const string Hello = "%1\r\n$6\r\nserver\r\n$5\r\nredis\r\n";

    private readonly MemoryStream _output = new();
    private readonly MemoryStream _error = new();

    private string Output => Encoding.Latin1.GetString(_output.ToArray());

    private string Error => Encoding.Latin1.GetString(_error.ToArray());

    [Theory]
    [InlineData("+OK\r\n", "OK\n")]
    [InlineData("$5\r\nApurv\r\n", "Apurv\n")]
    [InlineData("_\r\n", "(nil)\n")]
    [InlineData("$-1\r\n", "(nil)\n")]
    [InlineData(":7\r\n", "7\n")]
    [InlineData("*3\r\n$1\r\na\r\n_\r\n$1\r\nb\r\n", "a\n(nil)\nb\n")]
    [InlineData("*1\r\n*2\r\n$1\r\nm\r\n,1.5\r\n", "m\n1.5\n")]
    [InlineData("$2\r\n\xff\xfe\r\n", "\xff\xfe\n")]
    [InlineData("=9\r\ntxt:a\r\nb\n\r\n", "a\nb\n")]
    public async Task One_command_prints_its_reply_and_exits_with_0(string reply, string printed)
    {
        using var server = new ScriptedServer([Hello + reply]);
        (await RunAsync([server.Port, "GET", "name"])).ShouldBe(ExitCode.Ok);
        Output.ShouldBe(printed);
        Error.ShouldBeEmpty();
        server.Received.ShouldBe("*2\r\n$5\r\nHELLO\r\n$1\r\n3\r\n*2\r\n$3\r\nGET\r\n$4\r\nname\r\n");
    }

    [Fact]
    public async Task A_subscriber_prints_messages_until_the_connection_ends()
    {
        const string subscribed = ">3\r\n$9\r\nsubscribe\r\n$4\r\nnews\r\n:1\r\n";
        const string messages = ">3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$11\r\nhello world\r\n"
            + ">4\r\n$8\r\npmessage\r\n$3\r\na *\r\n$3\r\na b\r\n$0\r\n\r\n";
        using var server = new ScriptedServer([Hello + subscribed + messages + "-ERR that is all\r\n"]);
        (await RunAsync([server.Port, "subscribe", "news"])).ShouldBe(ExitCode.ErrorReply);
        Output.ShouldBe("subscribe news 1\nmessage news hello world\npmessage \"a *\" \"a b\" \"\"\n");
        Error.ShouldBe("ERR that is all\n");
    }

    [Fact]
    public async Task An_error_reply_goes_to_stderr_and_exits_with_1()
    {
        using var server = new ScriptedServer([Hello + "-ERR unknown command 'FOO'\r\n"]);
        (await RunAsync(["127.0.0.1:" + server.Port, "FOO"])).ShouldBe(ExitCode.ErrorReply);
        Output.ShouldBeEmpty();
        Error.ShouldBe("ERR unknown command 'FOO'\n");
    }

    [Theory]
    [InlineData("Linearizable")]
    [InlineData("Default")]
    public async Task A_level_is_asked_for_before_the_command(string level)
    {
        using var server = new ScriptedServer([Hello + "+OK\r\n", ":1\r\n"]);
        (await RunAsync(["--consistency", level.ToLowerInvariant(), server.Port, "INCR", "a"])).ShouldBe(ExitCode.Ok);
        Output.ShouldBe("1\n");
        server.Received.ShouldEndWith($"CONSISTENCY\r\n${level.Length}\r\n{level}\r\n*2\r\n$4\r\nINCR\r\n$1\r\na\r\n");
    }

    [Fact]
    public async Task A_command_is_not_sent_to_a_node_that_refuses_its_level()
    {
        using var server = new ScriptedServer([Hello + "-NOPERM no\r\n", ":1\r\n"]);
        (await RunAsync(["--consistency=quorum", server.Port, "DEL", "a"])).ShouldBe(ExitCode.ErrorReply);
        Error.ShouldBe("ERR NOPERM no\n");
        await server.Completion;
        server.Received.ShouldNotContain("DEL");
    }

    [Theory]
    [InlineData("--consistency 2 GET a", "takes default, one, leader, quorum, all or linearizable, not '2'")]
    [InlineData("--consistency", "takes default, one, leader, quorum, all or linearizable, not ''")]
    [InlineData("backup here --consistency quorum", "is an option of commands")]
    public async Task A_level_that_is_none_or_would_be_passed_over_is_a_mistake(string words, string said)
    {
        (await RunAsync(words.Split(' '))).ShouldBe(ExitCode.Usage);
        Error.ShouldContain($"--consistency {said}");
    }

    [Fact]
    public async Task A_server_without_HELLO_is_spoken_to_in_RESP2()
    {
        using var server = new ScriptedServer(["-ERR unknown command 'HELLO'\r\n$1\r\na\r\n"]);
        (await RunAsync(["127.0.0.1", server.Port, "GET", "a"])).ShouldBe(ExitCode.Ok);
        Output.ShouldBe("a\n");
    }

    [Theory]
    [InlineData("%1\r\n$1\r\nk\r\n*2\r\n:1\r\n_\r\n", "{\"k\":[1,null]}\n", 0)]
    [InlineData("$3\r\n\"\u00c3\u00a9\r\n", "\"\\\"\u00c3\u00a9\"\n", 0)]
    [InlineData("$1\r\n\xff\r\n", "{\"base64\":\"/w==\"}\n", 0)]
    [InlineData("#t\r\n", "true\n", 0)]
    [InlineData(",1.5\r\n", "1.5\n", 0)]
    [InlineData("-ERR no\r\n", "{\"error\":\"ERR no\"}\n", 1)]
    public async Task JSON_is_one_line_on_stdout(string reply, string printed, int exitCode)
    {
        using var server = new ScriptedServer([Hello + reply]);
        (await RunAsync(["--json", server.Port, "X"])).ShouldBe(exitCode);
        Output.ShouldBe(printed);
        Error.ShouldBeEmpty();
    }

    [Fact]
    public async Task No_connection_is_one_clear_line_and_exits_with_3()
    {
        // One that the system gives to no other test.
        const string port = "1";
        (await RunAsync([port, "PING"])).ShouldBe(ExitCode.NoConnection);
        Error.ShouldBe($"kv: no connection to localhost:{port}: connection refused, nothing listens there\n");
        (await RunAsync(["no-such-host.invalid:6100", "PING"])).ShouldBe(ExitCode.NoConnection);
    }

    [Fact]
    public async Task A_server_that_does_not_answer_in_time_or_closes_exits_with_2()
    {
        using (var silent = new ScriptedServer([""]))
        {
            // The time holds for connecting too, which has to succeed on a busy machine.
            // A blocking command's own timeout is added to it.
            (await RunAsync(["--timeout", "4.5", silent.Port, "BLPOP", "q", "0.25"])).ShouldBe(ExitCode.NoConnection);
            Error.ShouldBe($"kv: no reply from localhost:{silent.Port} within 4.75 s\n");
        }
        using var closing = new ScriptedServer(new string?[] { null });
        _error.SetLength(0);
        (await RunAsync([closing.Port, "PING"])).ShouldBe(ExitCode.NoConnection);
        Error.ShouldBe(
            $"kv: lost the connection to localhost:{closing.Port}: the server closed it; "
                + "the command may have been executed\n");
    }

    [Fact]
    public async Task Something_else_that_listens_there_is_named()
    {
        using var server = new ScriptedServer(["HTTP/1.1 400 Bad Request\r\n\r\n"]);
        (await RunAsync([server.Port, "PING"])).ShouldBe(ExitCode.NoConnection);
        Error.ShouldContain("sent an invalid reply");
    }

    [IPv6Fact]
    public async Task Localhost_finds_a_server_that_listens_on_IPv6_only()
    {
        // IPv4 is tried first, so no other test may listen there at the same port.
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var endpoint = new IPEndPoint(IPAddress.IPv6Loopback, ((IPEndPoint)closed.LocalEndPoint!).Port);
        using var server = new ScriptedServer(endpoint, [Hello + "+PONG\r\n"]);
        (await RunAsync([server.Port, "PING"])).ShouldBe(ExitCode.Ok);
        Output.ShouldBe("PONG\n");
    }

    [Fact]
    public async Task A_bad_command_line_is_one_line_that_says_why_and_exits_with_3()
    {
        (await RunAsync(["--nope", "6100"])).ShouldBe(ExitCode.Usage);
        Error.ShouldBe(
            "kv: unknown option '--nope' (see kv --help)\n");
    }

    [Fact]
    public async Task Help_and_version_need_no_server()
    {
        (await RunAsync(["--help"])).ShouldBe(ExitCode.Ok);
        Output.ShouldContain("kv SET name Apurv");
        (await RunAsync(["--version"])).ShouldBe(ExitCode.Ok);
        Output.ShouldMatch("kv [0-9]+\\.[0-9]+");
    }

    private Task<int> RunAsync(string[] words) =>
        KvCommand.RunAsync(words, new Terminal(new MemoryStream(), _output, _error));
}

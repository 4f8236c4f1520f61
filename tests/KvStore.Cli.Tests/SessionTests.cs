using System.Text;
using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Lines;
using KvStore.Cli.Printing;
using KvStore.Cli.Sessions;

namespace KvStore.Cli.Tests;

public sealed class SessionTests
{
    private const string Hello = "+hello\r\n";

    private readonly MemoryStream _output = new();
    private readonly MemoryStream _error = new();

    private string Output => Encoding.Latin1.GetString(_output.ToArray());

    private string Error => Encoding.Latin1.GetString(_error.ToArray());

    [Fact]
    public async Task Piped_lines_are_commands_quoted_as_in_the_text_protocol()
    {
        using var server = new ScriptedServer([Hello + "+OK\r\n", "$2\r\n25\r\n", "+OK\r\n"]);
        (await PipeAsync(server, "PUT note  rest \"of\" line\r\n\n  \nGET age\nSET k \"a b\\x00\""))
            .ShouldBe(ExitCode.Ok);
        Output.ShouldBe("OK\n25\nOK\n");
        server.Received.ShouldBe(
            "*2\r\n$5\r\nHELLO\r\n$1\r\n3\r\n*3\r\n$3\r\nPUT\r\n$4\r\nnote\r\n$15\r\n rest \"of\" line\r\n"
            + "*2\r\n$3\r\nGET\r\n$3\r\nage\r\n*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$4\r\na b\0\r\n");
    }

    [Theory]
    [InlineData("GET a\nQUIT\nGET b\n")]
    [InlineData("GET a\nexit\nGET b\n")]
    [InlineData("GET a")]
    public async Task QUIT_EXIT_and_the_end_of_the_input_end_the_session(string input)
    {
        using var server = new ScriptedServer([Hello + "_\r\n"]);
        (await PipeAsync(server, input)).ShouldBe(ExitCode.Ok);
        Output.ShouldBe("(nil)\n");
    }

    [Fact]
    public async Task Of_several_piped_commands_any_error_makes_the_exit_code_1_and_the_rest_is_executed()
    {
        using var server = new ScriptedServer([Hello + "-ERR no\r\n", "+OK\r\n"]);
        (await PipeAsync(server, "FOO\nSET a \"b\nPING\n")).ShouldBe(ExitCode.ErrorReply);
        Output.ShouldBe("OK\n");
        Error.ShouldBe("ERR no\nERR unbalanced quotes: that line was not sent\n");
    }

    [Theory]
    [InlineData("utf-8", "\n")]
    [InlineData("utf-8", "\r")]
    [InlineData("utf-16", "\r\n")]
    [InlineData("utf-16BE", "\r")]
    public async Task A_file_with_a_byte_order_mark_or_other_line_ends_gives_the_same_commands(string name, string end)
    {
        using var server = new ScriptedServer([Hello + "+OK\r\n", "+PONG\r\n"]);
        var bytes = Encoding.GetEncoding(name).GetBytes($"\uFEFFPUT a é b{end}{end}PING{end}");
        (await PipeAsync(server, Encoding.Latin1.GetString(bytes))).ShouldBe(ExitCode.Ok);
        server.Received.ShouldEndWith("*3\r\n$3\r\nPUT\r\n$1\r\na\r\n$4\r\n\u00c3\u00a9 b\r\n*1\r\n$4\r\nPING\r\n");
    }

    [Theory]
    [InlineData("PUT note a\rDEL x", "PUT note a\rDEL x")]
    [InlineData("PING\nPUT note a\rDEL x\r", "PING|PUT note a\rDEL x\r")]
    [InlineData("SET k \"a\\\"\rDEL x\"\rSET k b'\\'\r'\rPING\r", "SET k \"a\\\"\rDEL x\"|SET k b'\\'\r'|PING")]
    [InlineData("PUT note \"a\rDEL x\"\rPING\r", "PUT note \"a\rDEL x\"|PING")]
    [InlineData("put a it's\rPUT b 5\"\rPING\r", "put a it's|PUT b 5\"|PING")]
    [InlineData("SET k \"a\rDEL x\r", "SET k \"a\rDEL x\r")]
    public async Task CR_ends_lines_only_outside_quotes_in_input_without_LF_that_ends_in_CR(string input, string cut)
    {
        var lines = new PipedLines(new MemoryStream(Encoding.ASCII.GetBytes(input)));
        List<string> read = [];
        while (await lines.ReadAsync("") is { } line)
            read.Add(Encoding.ASCII.GetString(line));
        read.ShouldBe(cut.Split('|'));
    }

    [Fact]
    public async Task Bytes_without_a_byte_order_mark_stay_as_they_are()
    {
        var bytes = Enumerable.Range(128, 128).Select(static b => (byte)b).ToArray();
        (await new PipedLines(new MemoryStream(bytes)).ReadAsync("")).ShouldBe(bytes);
    }

    [Theory]
    [InlineData("\u00ef\u00bb\u00bfPUT a caf\u00e9\n", "UTF-8")]
    [InlineData("\u00ff\u00fea\0\0\u00d8b\0\n\0", "UTF-16")]
    public async Task Bytes_that_contradict_the_byte_order_mark_are_refused(string bytes, string encoding)
    {
        var lines = new PipedLines(new MemoryStream(Encoding.Latin1.GetBytes(bytes)));
        var error = await Should.ThrowAsync<IOException>(() => lines.ReadAsync(""));
        error.Message.ShouldContain($"not valid {encoding};");
    }

    [Theory]
    [InlineData("SET a hello world\n", "ERR syntax error\nkv: quote a value that has spaces")]
    [InlineData("GET\u00c2\u00a0a\n", "ERR syntax error\nkv: the command contains a no-break space")]
    [InlineData("DEL a\rGET b\nPING\n", "ERR a carriage return (CR) between arguments: that line was not sent\n")]
    public async Task An_error_is_followed_by_what_was_mistyped(string input, string error)
    {
        using var server = new ScriptedServer([Hello + "-ERR syntax error\r\n"]);
        (await PipeAsync(server, input)).ShouldBe(ExitCode.ErrorReply);
        Error.ShouldStartWith(error);
    }

    [Fact]
    public async Task A_pipe_ends_with_the_first_loss_of_the_connection()
    {
        using var server = new ScriptedServer([Hello + "+OK\r\n", null], [Hello + "+OK\r\n"]);
        (await PipeAsync(server, "A\nB\nC\n")).ShouldBe(ExitCode.NoConnection);
        Output.ShouldBe("OK\n");
        Error.ShouldContain("lost the connection");
    }

    [Fact]
    public async Task A_person_gets_a_prompt_HELP_and_a_new_connection_when_the_old_one_is_lost()
    {
        using var server = new ScriptedServer([Hello + "+OK\r\n", null], [Hello + "*0\r\n"]);
        var lines = new TypedLines("PUT age 25", "GET age", "KEYS *", "HELP decrb", "HELP zzz");
        (await new Session(
            CommandLine.Parse([server.Port]),
            new Terminal(Stream.Null, _output, _error) { Prompt = _ => lines }).RunAsync())
            .ShouldBe(ExitCode.Ok);
        lines.Prompts.Distinct(StringComparer.Ordinal).ShouldBe([$"127.0.0.1:{server.Port}> "]);
        Output.ShouldBe("OK\n(empty)\nstring\n  DECRBY key decrement\n"
            + "      Decrement the integer value of a key by the given number\n"
            + "no command begins with 'zzz'\n");
        Error.ShouldBe(
            $"kv: lost the connection to localhost:{server.Port}: the server closed it; "
            + "the command may have been executed; the next command connects again\n"
            + $"kv: connected to 127.0.0.1:{server.Port} again\n");
    }

    [Theory]
    [InlineData("cluster show", "kv cluster show")]
    [InlineData("kv verify", "kv verify")]
    [InlineData("cluster foo", null)]
    [InlineData("kv", null)]
    public async Task What_is_for_the_shell_is_told_where_a_node_does_not_know_it(string typed, string? told)
    {
        using var server = new ScriptedServer([Hello + "-ERR no\r\n"]);
        await new Session(
            CommandLine.Parse([server.Port]),
            new Terminal(Stream.Null, _output, _error) { Prompt = _ => new TypedLines(typed) }).RunAsync();
        Error.ShouldBe(
            told is null ? "ERR no\n" : $"ERR no\nkv: run this from a shell: '{told} --at 127.0.0.1:{server.Port}'\n");
    }

    [Fact]
    public async Task Long_lines_and_many_in_one_piece_are_cut_where_they_end()
    {
        var lines = new PipedLines(
            new MemoryStream(Encoding.ASCII.GetBytes("a\n" + new string('b', 50_000) + "\n\nlast")));
        (await lines.ReadAsync(""))!.Length.ShouldBe(1);
        (await lines.ReadAsync(""))!.Length.ShouldBe(50_000);
        (await lines.ReadAsync(""))!.Length.ShouldBe(0);
        (await lines.ReadAsync(""))!.Length.ShouldBe(4);
        (await lines.ReadAsync("")).ShouldBeNull();
    }

    private Task<int> PipeAsync(ScriptedServer server, string input) =>
        KvCommand.RunAsync(
            [server.Port], new Terminal(new MemoryStream(Encoding.Latin1.GetBytes(input)), _output, _error));
}

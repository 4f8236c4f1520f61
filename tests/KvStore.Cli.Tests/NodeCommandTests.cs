using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;

namespace KvStore.Cli.Tests;

public sealed class NodeCommandTests
{
    private const string Hello = "%1\r\n+server\r\n+redis\r\n";

    private readonly KvRun _kv = new();

    [Theory]
    [InlineData("actor hierarchy", "-ERR unknown command 'KVNODE'")]
    [InlineData("remote", "-ERR unknown command 'KVNODE'")]
    [InlineData("log tail", "-ERR unknown command 'KVNODE'")]
    [InlineData("log level", "%0")]
    [InlineData("log level debug", "-ERR Unknown option or number of arguments for CONFIG SET - 'loglevel'")]
    [InlineData("cluster down-unreachable", "-ERR unknown subcommand 'down-unreachable'")]
    public async Task An_older_node_is_reported_as_such(string words, string reply)
    {
        using var server = new ScriptedServer([$"{Hello}{reply}\r\n"]);
        (await RunAsync(server, words)).ShouldBe(ExitCode.ErrorReply);
        _kv.Error.ShouldContain("does not support this verb; upgrade it");
    }

    [Theory]
    [InlineData("log level INFO", "notice")]
    [InlineData("cluster down-unreachable", "down-unreachable")]
    [InlineData("cluster down-unreachable --force", "FORCE")]
    public async Task A_verb_is_sent_in_the_words_of_the_node(string words, string last)
    {
        using var server = new ScriptedServer([Hello + "+OK\r\n"]);
        (await RunAsync(server, words)).ShouldBe(ExitCode.Ok);
        server.Received.ShouldEndWith($"\n{last}\r\n");
    }

    [Fact]
    public async Task A_removal_is_started_again_if_it_is_lost_and_each_step_is_printed_once()
    {
        static string Step(string name, int number) =>
            $"%4\r\n+step\r\n+{name}\r\n+number\r\n:{number}\r\n+steps\r\n:7\r\n+detail\r\n+{name}\r\n";
        using var server = new ScriptedServer(
        [
            Hello + "-ERR unknown command 'KVSHARDS'\r\n", Step("none", 0), Step("leader", 1), Step("none", 0),
            Step("leader", 1), Step("vote", 2), Step("vote", 2), Step("removed", 7),
        ]);
        (await RunAsync(server, "cluster remove n3 --yes")).ShouldBe(ExitCode.Ok);
        _kv.Output.ShouldBe("[1/7] n3: leader\n[2/7] n3: vote\nn3 is removed\n");
        server.Received.AsSpan().Count("n3\r\n*").ShouldBe(2);
    }

    [Fact]
    public async Task A_script_must_confirm_a_removal()
    {
        using var server = new ScriptedServer([]);
        (await RunAsync(server, "cluster remove n3")).ShouldBe(ExitCode.Usage);
        _kv.Error.ShouldContain("needs --yes");
    }

    [Fact]
    public async Task A_log_line_cannot_control_the_terminal()
    {
        using var server = new ScriptedServer(
        [
            Hello + "%1\r\n+events\r\n*1\r\n%4\r\n+at-ms\r\n:0\r\n+level\r\n+WARN\r\n+source\r\n+s\r\n"
            + "+message\r\n+a\u001b[2J\r\n",
        ]);
        await RunAsync(server, "log history");
        _kv.Output.ShouldBe("1970-01-01 00:00:00.000Z WARN  [s] a\\x1b[2J\n");
    }

    [Fact]
    public async Task The_hierarchy_says_how_many_children_it_leaves_out()
    {
        static string Actor(string path, int mailbox, int children) =>
            $"%5\r\n+system\r\n+store\r\n+path\r\n+{path}\r\n+type\r\n+T\r\n"
            + $"+mailbox\r\n:{mailbox}\r\n+children\r\n:{children}\r\n";
        using var server = new ScriptedServer([$"{Hello}*2\r\n{Actor("/user", 0, 3)}{Actor("/user/a", 7, 0)}"]);
        await RunAsync(server, "actor hierarchy -s /user -d 2");
        server.Received.ShouldEndWith("/user\r\n$5\r\nDEPTH\r\n$1\r\n2\r\n");
        _kv.Output.ShouldBe("store system\n  /user | T | children not shown: 2\n    /user/a | T | mailbox: 7\n");
    }

    [Theory]
    [InlineData("actor")]
    [InlineData("remote")]
    [InlineData("log")]
    public void A_verb_before_a_port_is_a_host(string host) =>
        CommandLine.Parse([host, "6100", "PING"]).Endpoint!.Host.ShouldBe(host);

    private Task<int> RunAsync(ScriptedServer server, string words) =>
        _kv.RunAsync([.. words.Split(' '), "--at", server.Port]);
}

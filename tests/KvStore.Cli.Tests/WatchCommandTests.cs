using KvStore.Cli.Errors;

namespace KvStore.Cli.Tests;

public sealed class WatchCommandTests
{
    private const string Hello = "%1\r\n+server\r\n+redis\r\n";
    private const string NoNodes = "*0\r\n";
    private const string Page =
        "*4\r\n$2\r\nc1\r\n$9\r\nfollowing\r\n*1\r\n*4\r\n$7\r\nchanged\r\n$3\r\na b\r\n$1\r\n7\r\n:-1\r\n$1\r\nt\r\n";

    [Fact]
    public async Task A_watch_resumes_on_a_new_connection_and_lists_again_after_a_flush()
    {
        var kv = new KvRun();
        using var server = new ScriptedServer(
            [Hello + NoNodes, Page, null], [Hello + NoNodes, "-FLUSHED x\r\n", "-NOPERM x\r\n"]);

        (await kv.RunAsync("watch", "a", "--at", $"127.0.0.1:{server.Port}")).ShouldBe(ExitCode.ErrorReply);

        kv.Output.ShouldBe("changed \"a b\" 7 -1\nreset FLUSHED\n");
        server.Received.Split("\r\n").Where(static word => word is "$" or "c1" or "0").ShouldBe(["$", "c1", "c1", "0"]);
    }

    [Theory]
    [InlineData("-TRYAGAIN x\r\n")]
    [InlineData(null)]
    public async Task A_watch_takes_its_cursor_to_another_node_of_the_same_cluster(string? failure)
    {
        static string Node(ScriptedServer node, string id) => $"*3\r\n+127.0.0.1\r\n:{node.Port}\r\n+{id}\r\n";
        var kv = new KvRun();
        using var stranger = new ScriptedServer([Hello + "+x\r\n"]);
        using var next = new ScriptedServer([Hello + "+n2\r\n", Page], [Hello + NoNodes, Page, "-NOPERM x\r\n"]);
        var slots = $"*1\r\n*4\r\n:0\r\n:16383\r\n{Node(stranger, "n3")}{Node(next, "n2")}";
        using var first = new ScriptedServer([Hello + slots, Page, failure]);

        (await kv.RunAsync("watch", "a", "--at", $"127.0.0.1:{first.Port}")).ShouldBe(ExitCode.ErrorReply);

        kv.Output.ShouldBe("changed \"a b\" 7 -1\nchanged \"a b\" 7 -1\n");
        next.Received.Split("\r\n").Where(static word => word is "$" or "c1" or "0").ShouldBe(["c1", "c1", "c1"]);
        stranger.Received.ShouldNotContain("KVWATCH");
    }

    [Fact]
    public async Task An_ERR_ends_a_watch_unless_the_node_has_given_up_the_call()
    {
        var kv = new KvRun();
        const string givenUp = "-ERR the last request may or may not have been applied: the disk is full\r\n";
        using var server = new ScriptedServer([Hello + NoNodes, givenUp, givenUp, Page, "-ERR b\r\n"]);

        (await kv.RunAsync("watch", "a", "--at", $"127.0.0.1:{server.Port}")).ShouldBe(ExitCode.ErrorReply);

        kv.Output.ShouldBe("changed \"a b\" 7 -1\n");
    }

    [Fact]
    public async Task Json_has_each_new_cursor_once_even_without_events()
    {
        const string idle = "*3\r\n$2\r\nc2\r\n$9\r\nfollowing\r\n*0\r\n";
        var kv = new KvRun();
        using var server = new ScriptedServer([Hello + NoNodes, idle, idle, "-NOPERM x\r\n"]);

        await kv.RunAsync("watch", "a", "--json", "--at", $"127.0.0.1:{server.Port}");

        kv.Output.Split("c2").Length.ShouldBe(2);
    }
}

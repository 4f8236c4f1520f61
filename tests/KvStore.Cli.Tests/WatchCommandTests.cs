using KvStore.Cli.Errors;

namespace KvStore.Cli.Tests;

public sealed class WatchCommandTests
{
    private const string Hello = "%1\r\n+server\r\n+redis\r\n";
    private const string Page =
        "*4\r\n$2\r\nc1\r\n$9\r\nfollowing\r\n*1\r\n*4\r\n$7\r\nchanged\r\n$3\r\na b\r\n$1\r\n7\r\n:-1\r\n$1\r\nt\r\n";

    [Fact]
    public async Task A_watch_resumes_on_a_new_connection_and_lists_again_after_a_flush()
    {
        var kv = new KvRun();
        using var server = new ScriptedServer([Hello + Page, null], [Hello + "-FLUSHED x\r\n", "-NOPERM x\r\n"]);

        (await kv.RunAsync("watch", "a", "--at", $"127.0.0.1:{server.Port}")).ShouldBe(ExitCode.ErrorReply);

        kv.Output.ShouldBe("changed \"a b\" 7 -1\nreset FLUSHED\n");
        server.Received.Split("\r\n").Where(static word => word is "$" or "c1" or "0").ShouldBe(["$", "c1", "c1", "0"]);
    }

    [Fact]
    public async Task Json_has_each_new_cursor_once_even_without_events()
    {
        const string idle = "*3\r\n$2\r\nc2\r\n$9\r\nfollowing\r\n*0\r\n";
        var kv = new KvRun();
        using var server = new ScriptedServer([Hello + idle, idle, "-NOPERM x\r\n"]);

        await kv.RunAsync("watch", "a", "--json", "--at", $"127.0.0.1:{server.Port}");

        kv.Output.Split("c2").Length.ShouldBe(2);
    }
}

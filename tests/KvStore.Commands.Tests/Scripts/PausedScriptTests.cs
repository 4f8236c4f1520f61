using KvStore.Commands.Tests.Differential;

namespace KvStore.Commands.Tests.Scripts;

/// <summary>CLIENT PAUSE WRITE holds only the scripts that may write.</summary>
public sealed class PausedScriptTests
{
    [Theory]
    [InlineData("EVAL")]
    [InlineData("EVALSHA")]
    [InlineData("FCALL")]
    public void A_script_without_writes_runs_during_the_pause_and_another_waits(string command)
    {
        using var lua = new Interpreters();
        using var nodes = new TestNodes(scripts: lua.Create);
        var (reads, writes) = (Prepare(nodes, command, "no-writes"), Prepare(nodes, command, "allow-oom"));
        var (multi, exec) = (TestStore.Encode("MULTI"), TestStore.Encode("EXEC"));
        var follower = nodes.Follower;
        nodes.Send(follower, TestStore.Encode("CLIENT", "PAUSE", "1000", "WRITE"));

        nodes.Send(follower, reads + multi + reads + exec).ShouldBe(":7\r\n+OK\r\n+QUEUED\r\n*1\r\n:7\r\n");
        follower.Send(multi + reads + writes + exec).ShouldBe("+OK\r\n+QUEUED\r\n+QUEUED\r\n");

        follower.Session.Wait!.Reason.ShouldBe("pause");
    }

    // Returns the request that calls the script.
    private static string Prepare(TestNodes nodes, string command, string flag)
    {
        var (script, name) = ($"#!lua flags={flag}\nreturn 7", flag.Replace('-', '_'));
        var library = $"#!lua name={name}\nredis.register_function"
            + $"{{function_name='{name}', callback=function() return 7 end, flags={{'{flag}'}}}}";
        if (command == "FCALL")
            nodes.Send(nodes.Leader, TestStore.Encode("FUNCTION", "LOAD", library));
        if (command == "EVALSHA")
        {
            nodes.Leader.Resp("SCRIPT", "LOAD", script);
            script = nodes.Follower.Resp("SCRIPT", "LOAD", script).Split("\r\n")[1];
        }
        nodes.Cluster.Run(2_000);
        nodes.Exchange();
        return TestStore.Encode(command, command == "FCALL" ? name : script, "0");
    }
}

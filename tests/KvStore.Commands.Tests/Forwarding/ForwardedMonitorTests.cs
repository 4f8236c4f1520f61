using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.Forwarding;

public sealed class ForwardedMonitorTests
{
    [Theory]
    [InlineData("n2", "CONDITIONAL leader")]
    [InlineData("n2", "linearizable")]
    [InlineData("n1", "linearizable")]
    public void A_monitor_shows_the_calls_of_each_script_once_and_after_it(string node, string level)
    {
        using var nodes = TestGroups.OfDefaultGroup(["n1", "n2", "n3"], settings: null, static () => new TestScripts());
        nodes.Run(2_000);
        var (monitor, client) = (nodes.Connect(node), nodes.Connect(node));
        client.Lines($"CONSISTENCY {level}");
        monitor.Resp("MONITOR");

        client.Lines(
            "INCR a", "EVAL \"DECR b\" 0", "EVAL \"SELECT 2\\nGET c\" 0",
            "MULTI", "INCR d", "EVAL \"TYPE e\" 0", "INCR f", "EVAL \"TTL g\" 0", "EXEC");

        var lines = monitor.TakePushes().Split('[').Skip(1).Select(static line => line.Split('"'))
            .Select(static parts => (parts[0][1..] == " lua] " ? $"{parts[0][0]}:" : "") + parts[1].ToUpperInvariant());
        string.Join(' ', lines)
            .ShouldBe("INCR EVAL 0:DECR EVAL 2:SELECT 2:GET MULTI INCR EVAL 0:TYPE INCR EVAL 0:TTL EXEC");
    }
}

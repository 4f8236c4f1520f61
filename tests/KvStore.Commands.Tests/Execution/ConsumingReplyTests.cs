using KvStore.Commands.Tests.Blocking;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.Execution;

/// <summary>A command that consumes elements either delivers them or changes nothing.</summary>
public sealed class ConsumingReplyTests
{
    private static readonly RequestLimits Limits = new() { MaxReplyBytes = 10_000 };
    private static readonly string Large = new('v', 20_000);

    [Theory]
    [InlineData("XREADGROUP GROUP g c COUNT 1 NOACK STREAMS x x > >")]
    [InlineData("XREADGROUP GROUP g c COUNT 1 STREAMS x x > >")]
    [InlineData("XREADGROUP GROUP g c STREAMS y y y > 0 0")]
    [InlineData("LPOP l")]
    [InlineData("RPOP l 2")]
    [InlineData("BLPOP l 0")]
    [InlineData("LMPOP 1 l LEFT")]
    [InlineData("LMOVE l m LEFT LEFT")]
    [InlineData("SPOP s")]
    [InlineData("SPOP s 2")]
    [InlineData("ZPOPMIN z 2")]
    [InlineData("BZMPOP 0 1 z MAX")]
    [InlineData("GETDEL k")]
    [InlineData("GETSET k v")]
    [InlineData("SET k v GET")]
    [InlineData("GETEX k PXAT 1")]
    public void Nothing_is_consumed_for_a_reply_that_is_too_long(string command)
    {
        using var store = new TestStore(Limits);
        string[] setup =
        [
            "XADD x 1 f v", $"XADD x 2 f {Large}", "XGROUP CREATE x g 0", $"XADD y 1 f {Large[..7_000]}",
            "XGROUP CREATE y g 0", $"RPUSH l {Large}", $"SADD s {Large}", $"ZADD z 1 {Large}", $"SET k {Large}",
        ];
        foreach (var line in setup)
            store.Resp(line.Split(' ')).ShouldNotStartWith("-");
        var writes = store.Replica.Status.LastNumber;

        store.Resp(command.Split(' ')).ShouldStartWith("-ERR reply exceeds");

        store.Replica.Status.LastNumber.ShouldBe(writes);
    }

    // A buffer checks the limit only when it grows, so the leader can accept a reply that is slightly too long.
    [Theory]
    [InlineData(1, "LPOP q 2000", false)]
    [InlineData(1, "BLMPOP 0 1 q LEFT COUNT 2000", true)]
    [InlineData(0, "BLMPOP 0 1 q LEFT COUNT 2000", true)]
    public void A_reply_that_the_leader_has_accepted_reaches_the_client(int node, string command, bool waits)
    {
        using var cluster = new BlockingCluster(limits: Limits);
        var pop = TestStore.Encode(command.Split(' '));
        var push = "RPUSH q" + string.Concat(Enumerable.Repeat(" 0123456789", 620));
        var client = waits ? cluster.Post(node, pop) : null;
        cluster.Settle();

        cluster.Ask(0, push).ShouldBe("620");
        client ??= cluster.Post(node, pop);
        cluster.Settle();

        client.Output.Split("0123456789").Length.ShouldBe(621, client.Output[..40]);
        cluster.Ask(0, "LLEN q").ShouldBe("0");
    }
}

using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Consensus;

public sealed class OversizedEntryTests()
    : RoundSpec(new() { MessageBytes = 4_000, LongestMessageBytes = 15_000, BacklogBytes = 10_000 })
{
    [Fact]
    public void A_repeated_request_gets_its_reply_after_its_entry_has_left_the_backlog()
    {
        var (value, other) = (new string('v', 30_000), Connect("n1"));
        Nodes.Net.Loses = static (from, to, message) =>
            from != to && message is LinkSegment { Address.IsFromCaller: false };
        Client.Begin($"SETNX a {value}");
        Nodes.Run(100);
        other.Lines("EXISTS a", $"SET b {value}").ShouldBe("1 OK");
        Nodes.Run(100);
        Nodes.Net.Crash(Nodes["n1"].Replica);
        Heal();

        Client.AwaitLines().ShouldBe("1");
    }
}

using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Consensus;

/// <summary>At protocol 20, a node leads without a term, and may keep its incarnation when deposed.</summary>
public sealed class Protocol20FailoverTests() : RoundSpec(new() { NewestProtocol = ProtocolVersion.Oldest })
{
    [Fact]
    public void Level_leader_sees_an_acknowledged_write_that_the_next_leader_has_only_as_a_tail()
    {
        var weak = Connect("n2", "leader");
        Nodes.Net.Loses = static (_, _, message) => message is Mutations or Promise;
        Connect("n1").Lines("SET n 5").ShouldBe("OK");
        Nodes.Net.Crash(Nodes["n1"].Replica);
        Nodes.RunUntil(() => Nodes["n2"].Replica.Leadership.IsLeading);
        weak.Begin("INCR n");
        Nodes.Run(100);
        Heal();

        weak.AwaitLines().ShouldBe("6");
    }

    [Fact]
    public void A_leader_whose_round_was_overtaken_does_not_send_its_replies()
    {
        Nodes.Net.TurnCopiesOff();
        var own = Connect("n1");
        Isolate("n1");
        own.Begin("INCR n");
        Connect("n2").Lines("INCR n").ShouldBe("1");
        Heal();

        own.AwaitLines().ShouldBe("2");
    }
}

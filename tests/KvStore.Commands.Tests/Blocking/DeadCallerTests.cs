using KvStore.Commands.Tests.Consensus;
using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Blocking;

/// <summary>A waiter takes an element only once its node has shown that it is alive.</summary>
public sealed class DeadCallerTests : RoundSpec
{
    [Theory]
    [InlineData("leader", "BLPOP q 0", "RPUSH q job")]
    [InlineData("linearizable", "BLPOP q 0", "RPUSH q job")]
    [InlineData("leader", "BLMOVE q doing LEFT LEFT 0", "RPUSH q job")]
    [InlineData("linearizable", "BZPOPMIN q 0", "ZADD q 1 job")]
    [InlineData("leader", "XREADGROUP GROUP g c BLOCK 0 NOACK STREAMS s >", "XADD s * f job")]
    public void The_element_goes_to_the_next_waiter_if_the_node_of_the_first_has_just_died(
        string level, string pop, string push)
    {
        Client.Lines("XGROUP CREATE s g $ MKSTREAM");
        Block("n3", level, pop);
        var next = Block("n2", level, pop);
        Nodes.Net.Crash(Nodes["n3"].Replica);

        Connect("n1", level).Lines(push);

        next.AwaitLines().ShouldContain("job");
    }

    [Theory]
    [InlineData("leader")]
    [InlineData("linearizable")]
    public void The_answer_for_one_element_does_not_count_for_a_later_one(string level)
    {
        var (first, producer) = (Block("n3", level), Connect("n1", level));
        Block("n3", level);
        producer.Lines("RPUSH q a");
        first.AwaitLines().ShouldBe("q a");
        Nodes.Net.Crash(Nodes["n3"].Replica);

        producer.Lines("RPUSH q b");
        Nodes.Run(3_000);

        producer.Lines("LPOP q").ShouldBe("b");
    }

    [Theory]
    [InlineData("leader", "LPOP q", "(nil)")]
    [InlineData("leader", "DEL q", "0")]
    [InlineData("linearizable", "LLEN q", "0")]
    [InlineData("linearizable", "BLPOP q 1", "(nil)")]
    public void A_later_command_does_not_overtake_a_waiter_whose_node_is_being_asked(
        string level, string command, string reply)
    {
        var (waiter, other) = (Block("n3", level), Connect("n1", level));
        Nodes.Delays = static (_, message) => message is LinkSegment;
        other.Begin("RPUSH q job", command);
        Nodes.Run(200);

        Nodes.Delays = static (_, _) => false;

        (other.AwaitLines(), waiter.AwaitLines()).ShouldBe(($"1 {reply}", "q job"));
    }

    [Theory]
    [InlineData("leader")]
    [InlineData("linearizable")]
    public void A_waiter_whose_node_answers_late_still_gets_the_element(string level)
    {
        var waiter = Block("n3", level);
        Nodes.Delays = static (_, message) => message is LinkSegment;
        Connect("n1", level).Lines("RPUSH q job");
        Nodes.Run(800);
        Connect("n1", level).Lines("LLEN q").ShouldBe("1");

        Nodes.Delays = static (_, _) => false;

        waiter.AwaitLines().ShouldBe("q job");
    }

    private TestClient Block(string node, string level, string command = "BLPOP q 0")
    {
        var client = Connect(node, level).Begin(command);
        Nodes.Run(200);
        return client;
    }
}

using KvStore.Commands.Tests.Consensus;

namespace KvStore.Commands.Tests.Server;

/// <summary>A stopping node whose gateway is still closing its connections.</summary>
public sealed class StopNoticeTests : RoundSpec
{
    private const string Refusal = "ERR LOADING this node is shutting down: use another node";

    [Theory]
    [InlineData("n1", "leader")]
    [InlineData("n3", "leader")]
    [InlineData("n1", "linearizable")]
    [InlineData("n3", "linearizable")]
    public void It_serves_a_Redis_client_until_the_connections_are_closed(string node, string level)
    {
        var client = Connect(node, level);
        BeginClosing(node);
        client.Lines("INCR count", "GET count").ShouldBe("1 1");

        Nodes[node].Store.ServerInfo.Closing = false;
        client.Lines("INCR count").ShouldBe(Refusal);
    }

    [Theory]
    [InlineData(false, "HELLO 3", "PING")]
    [InlineData(false, "KVCLUSTER FORWARD")]
    [InlineData(false, "CLIENT SETINFO LIB-NAME KvStore.Client")]
    [InlineData(true, "HELLO 3")]
    [InlineData(true, "PING")]
    [InlineData(true, "HELLO 3", "CLIENT SETINFO LIB-NAME ioredis", "PING")]
    public void Only_the_greetings_of_KvStores_own_clients_lead_to_a_refusal(bool isServed, params string[] greeting)
    {
        var client = Nodes.Connect("n3");
        client.Lines(greeting);
        BeginClosing("n3");

        client.Lines("INCR count").ShouldBe(isServed ? "1" : Refusal);
    }

    [Theory]
    [InlineData("n1")]
    [InlineData("n3")]
    public void A_blocked_pop_takes_nothing_and_ends_with_its_connection(string node)
    {
        var worker = Connect(node, "leader").Begin("BLPOP jobs 0", "INCR count");
        Nodes.Run(100);
        BeginClosing(node);

        (worker.AwaitRaw(), worker.Session.Closing).ShouldBe(("", true));
        Connect("n2", "leader").Lines("RPUSH jobs a", "LLEN jobs", "EXISTS count").ShouldBe("1 1 0");
    }

    private void BeginClosing(string node)
    {
        var server = Nodes[node].Store.ServerInfo;
        (server.Closing, server.Stopping) = (true, true);
        Nodes.Run(100);
    }
}

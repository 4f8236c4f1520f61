using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Consensus;

/// <summary>Three voters, of which n1 leads and has a term, and a client of n3 at level linearizable.</summary>
public abstract class RoundSpec : IDisposable
{
    protected RoundSpec(ReplicaSettings? settings = null, bool hasScripts = false)
    {
        Nodes = TestGroups.OfDefaultGroup(["n1", "n2", "n3"], settings, hasScripts ? () => new TestScripts() : null);
        Nodes.Run(2_000);
        Client = Connect("n3");
        Client.Lines("DEL nothing").ShouldBe("0");
    }

    private protected TestGroups Nodes { get; }

    private protected TestClient Client { get; }

    public void Dispose()
    {
        Nodes.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected TestClient Connect(string node, string level = "linearizable")
    {
        var client = Nodes.Connect(node);
        client.Lines($"CONSISTENCY {level}").ShouldBe("OK");
        return client;
    }

    /// <summary>What each node's own keyspace shows.</summary>
    private protected string[] OnEachNode(string command) =>
        [.. Nodes.Hosts.Select(host => Connect(host.Replica.Administration.Settings.Name, "one").Lines(command))];

    /// <summary>Has the leader propose a client's commands, and hear no acknowledgement.</summary>
    private protected void ProposeOnly(TestClient client, params string[] commands)
    {
        Nodes.Net.Loses = static (_, _, message) => message is Accepted;
        client.Begin(commands);
        Nodes.RunUntil(() => Nodes["n1"].Replica.Quorum.Sequencer.HasTail);
    }

    private protected void Heal() => Nodes.Net.Loses = static (_, _, _) => false;

    private protected void Isolate(string node) => Nodes.Net.Split(Nodes[node].Replica);
}

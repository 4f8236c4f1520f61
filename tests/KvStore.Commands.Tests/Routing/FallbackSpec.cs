using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Routing;

/// <summary>Three nodes, of which n1 leads, and a client of n3.</summary>
public abstract class FallbackSpec : IDisposable
{
    /// <summary>The leader timeout, and a few ticks to notice it.</summary>
    protected const long MaxPauseMs = 1_900;

    protected FallbackSpec(ReplicaSettings settings)
    {
        (Settings, Nodes) = (settings, TestGroups.OfDefaultGroup(settings, "n1", "n2", "n3"));
        Nodes.Net.TurnCopiesOff();
        (Client = Nodes.Connect("n3")).Lines("SET k old");
    }

    protected ReplicaSettings Settings { get; }

    protected Replica Leader => Nodes["n1"].Replica;

    protected Replica Own => Nodes["n3"].Replica;

    private protected TestGroups Nodes { get; }

    private protected TestClient Client { get; }

    public void Dispose()
    {
        Nodes.Dispose();
        GC.SuppressFinalize(this);
    }

    protected void Cause(string fault)
    {
        var (own, leader) = (Own.Incarnation, Leader.Incarnation);
        Nodes.Net.Loses = fault switch
        {
            "alone" => (from, to, _) => from == own || to == own,
            "link cut" => (from, to, _) => (from == own && to == leader) || (from == leader && to == own),
            "no mutations" => (_, to, message) => to == own && message is Mutations or TransferChunk,
            "no requests" => (from, _, message) => from == own && message is LinkMessage,
            _ => Nodes.Net.Loses,
        };
        if (fault == "crashed")
            Nodes.Net.Crash(Leader);
        else
            Nodes.Connect("n1").Lines("SET unseen 1");
    }
}

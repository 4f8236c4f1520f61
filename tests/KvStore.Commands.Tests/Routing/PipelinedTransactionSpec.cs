using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Forwarding.Caller;

namespace KvStore.Commands.Tests.Routing;

/// <summary>Three nodes, of which n1 leads, and a single node whose replies they must give.</summary>
public abstract class PipelinedTransactionSpec : IDisposable
{
    protected const string Default = "CONDITIONAL leader";

    private readonly TestGroups _single = Start(settings: null, "alone");

    private protected PipelinedTransactionSpec(ReplicaSettings? settings = null) =>
        (Nodes, Reference) = (Start(settings, "n1", "n2", "n3"), _single.Connect("alone"));

    private protected TestGroups Nodes { get; }

    private protected TestClient Reference { get; }

    public void Dispose()
    {
        Nodes.Dispose();
        _single.Dispose();
        GC.SuppressFinalize(this);
    }

    protected static string[] Repeat(string pipeline, int times) =>
        [.. Enumerable.Repeat(pipeline.Split("; "), times).SelectMany(static commands => commands)];

    private protected static long RequestsOf(TestClient client) =>
        (client.Session.Routes as ClientRoutes)?.Requests ?? 0;

    private protected static TestGroups Start(ReplicaSettings? settings, params string[] names)
    {
        var nodes = TestGroups.OfDefaultGroup(names, settings, static () => new TestScripts());
        nodes.Run(2_000);
        return nodes;
    }

    private protected TestClient Connect(string node = "n3", string level = Default)
    {
        var client = Nodes.Connect(node);
        client.Lines($"CONSISTENCY {level}", "INCR linked").ShouldMatch(@"^OK \d+$");
        return client;
    }

    private protected string CrashBeforeReplying(TestClient client, string[] commands)
    {
        Nodes.Net.Loses = static (_, _, message) => message is LinkSegment { Address.IsFromCaller: false };
        client.Begin(commands);
        Nodes.Run(100);
        Nodes.Net.Crash(Nodes["n1"].Replica);
        Nodes.Net.Loses = static (_, _, _) => false;
        return client.AwaitLines();
    }

    /// <summary>Checks the replies to a pipeline, and returns the number of its requests.</summary>
    private protected long Compare(TestClient client, params string[] commands)
    {
        var before = RequestsOf(client);
        client.Lines(commands).ShouldBe(Reference.Lines(commands));
        return RequestsOf(client) - before;
    }
}

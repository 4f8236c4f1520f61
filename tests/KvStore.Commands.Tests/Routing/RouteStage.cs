using KvStore.Commands.Execution;
using KvStore.Core.Replication.Context;
using KvStore.Serving.Forwarding.Callee;
using KvStore.Serving.Pipeline;

namespace KvStore.Commands.Tests.Routing;

/// <summary>The node that gets a request.</summary>
internal enum NodeRole
{
    Leader,
    Follower,

    /// <summary>A follower, after an earlier command of the same pipeline has reached the leader.</summary>
    CaughtUp,

    /// <summary>A node that has been cut off for long.</summary>
    CutOff,

    /// <summary>The same, with <c>without-majority = serve</c>.</summary>
    CutOffServes,

    /// <summary>A follower that cannot write its log.</summary>
    DiskFull,
    Loading,

    /// <summary>A node whose group does not own the keys.</summary>
    OtherGroup,
}

/// <summary>A cluster that tells where a request has run, from what its nodes execute.</summary>
internal sealed class RouteStage : ICommandObserver, IDisposable
{
    private readonly NodeRole _role;
    private readonly TestGroups _nodes;
    private readonly TestHost _own;
    private readonly SortedSet<string> _places = new(StringComparer.Ordinal);
    private readonly string _tag;
    private string _watched = "";
    private int _keys;

    public RouteStage(NodeRole role)
    {
        _role = role;
        var settings = new ReplicaSettings { ServesWithoutMajority = role == NodeRole.CutOffServes };
        _nodes = role == NodeRole.OtherGroup
            ? new(groups: 2, replicas: 3)
            : TestGroups.OfDefaultGroup(settings, "n1", "n2", "n3");
        _own = _nodes[role switch { NodeRole.OtherGroup => "g1-2", NodeRole.Leader => "n1", _ => "n3" }];
        _tag = role == NodeRole.OtherGroup ? _nodes.KeyOf("g2") : "k";
        // The first round lets the followers use ReadIndex.
        new TestClient(_nodes, _own).Resp("CONSISTENCY linearizable", "SET other v", $"SET {_tag} v");
        _nodes.Run(2_000);
        foreach (var host in _nodes.Hosts)
            host.Store.Parts.Executor.AddObserver(this);
        if (role is NodeRole.CutOff or NodeRole.CutOffServes)
            CutOff();
    }

    public void Dispose() => _nodes.Dispose();

    /// <summary>Where each request runs on one connection, or the code of its refusal.</summary>
    public string[] Observe(string level, RouteRequest[] requests)
    {
        var client = Connect(level);
        // A node without a majority closes the connection.
        return Array.ConvertAll(
            requests, request => Observe(client = client.Session.Closing ? Connect(level) : client, request));
    }

    void ICommandObserver.OnExecuting(ref readonly CommandContext context)
    {
        var isPreparation = context.Count > 1 && context.Text(1) == "other";
        if (context.Spec.Name == _watched && !isPreparation)
            _places.Add(PlaceOf(in context));
    }

    void ICommandObserver.OnExecuted(ref readonly CommandContext context)
    {
    }

    private static string RefusalIn(string replies) =>
        replies.Split(' ').FirstOrDefault(static word => word.StartsWith('-')) ?? "nowhere";

    private TestClient Connect(string level)
    {
        var client = new TestClient(_nodes, _own);
        client.Resp($"CONSISTENCY {level}").ShouldBe("+OK");
        return client;
    }

    private string Observe(TestClient client, RouteRequest request)
    {
        var key = $"{{{_tag}}}{++_keys}";
        if (request.Before is { } before)
            new TestClient(_nodes, _own).Resp("CONSISTENCY one", before.Replace("KEY", key));
        string[] first = _role == NodeRole.CaughtUp ? ["TYPE other"] : [];
        _places.Clear();
        _watched = request.Name;
        SetFault(isOn: true);

        var replies = client.Resp([.. first, .. request.Commands.Select(command => command.Replace("KEY", key))]);

        SetFault(isOn: false);
        if (client.Session.Watch is not null)
            client.Resp("UNWATCH");
        return _places.Count > 0 ? string.Join('+', _places) : RefusalIn(replies);
    }

    private string PlaceOf(ref readonly CommandContext context)
    {
        var session = context.Session;
        if (session.IsInRounds)
            return "round";
        if (context.Replica != _own.Replica)
            return session.Remote is RemoteSession { Request.IsForLeader: true } ? "leader" : "replica";
        if (session.Batch.Read is not null)
            return "index";
        return session.Batch.IsCaughtUp ? "barrier" : "here";
    }

    private void SetFault(bool isOn)
    {
        _own.Store.ServerInfo.Loading = isOn && _role == NodeRole.Loading;
        _own.Store.ServerInfo.WriteRefusal = isOn && _role == NodeRole.DiskFull ? "MISCONF the disk is full" : null;
    }

    private void CutOff()
    {
        _nodes.Net.Split(_own.Replica);
        new TestClient(_nodes, _own).Resp("GET other");
        _nodes.Run(10_000);
    }
}

/// <summary>A row of the table of routes.</summary>
/// <param name="Title">Its name in the table.</param>
/// <param name="Name">The command whose place is wanted.</param>
/// <param name="Commands">One pipeline, in which KEY stands for a new key.</param>
internal sealed record RouteRequest(string Title, string Name, params string[] Commands)
{
    /// <summary>A command that prepares the key.</summary>
    public string? Before { get; init; }
}

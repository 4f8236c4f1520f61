using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Verbs;

/// <summary>The nodes at which <c>kv watch</c> can go on. A cut-off node lists none, so it asks early.</summary>
/// <param name="given">The node of the command line.</param>
/// <param name="probeTimeout">When a silent node is given up.</param>
internal sealed class WatchNodes(Endpoint given, TimeSpan probeTimeout)
{
    /// <summary>Of the addresses that a long watch has seen, the oldest are dropped beyond this many.</summary>
    private const int MaxNodes = 64;

    // The given node is first, and its id is not checked.
    private readonly List<(Endpoint Endpoint, string? Id)> _nodes = [(given, null)];
    private bool _isRefused;

    public Endpoint Current { get; private set; } = given;

    /// <summary>Adds the nodes that the current one lists. A user without the permission stays where it is.</summary>
    public async Task LearnAsync(NodeConnection connection)
    {
        if (_isRefused)
            return;
        var reply = await connection.SendAsync("KVCLUSTER", "SLOTS");
        _isRefused = reply.IsError && new KvErrorException(reply).Code == "NOPERM";
        if (reply.IsError)
            return;
        var first = _nodes[0].Endpoint;
        foreach (var node in NodeDiscovery.ReadRuns(reply).SelectMany(static run => run.Nodes).Distinct())
        {
            var endpoint = first with { Host = node.Endpoint.Host, Port = node.Endpoint.Port };
            if (endpoint == first || !node.IsUsable(connection.Address))
                continue;
            if (_nodes.FindIndex(known => known.Endpoint == endpoint) is >= 0 and var at)
                _nodes[at] = (endpoint, node.Id);
            else
                _nodes.Add((endpoint, node.Id));
        }
        _nodes.RemoveRange(1, Math.Max(0, _nodes.Count - MaxNodes));
    }

    /// <summary>Makes the next node that answers a call the current one. False if none does.</summary>
    public async Task<bool> TryMoveAsync(params string[] call)
    {
        var at = _nodes.FindIndex(node => node.Endpoint == Current);
        var others = _nodes.Skip(at + 1).Concat(_nodes.Take(at)).ToList();
        var answers = await Task.WhenAll(others.Select(node => AnswersAsync(node.Endpoint, node.Id, call)));
        if (Array.IndexOf(answers, value: true) is not (>= 0 and var first))
            return false;
        Current = others[first].Endpoint;
        return true;
    }

    private async Task<bool> AnswersAsync(Endpoint endpoint, string? id, string[] call)
    {
        try
        {
            using var node = await NodeConnection.OpenAsync(endpoint, probeTimeout);
            if (id is not null && (await node.SendAsync("KVCLUSTER", "MYID")).ToString() != id)
                return false;
            var reply = await node.SendAsync(call);
            return !reply.IsError || WatchErrors.RemedyFor(new KvErrorException(reply)) == WatchRemedy.List;
        }
        catch (NoConnectionException)
        {
            return false;
        }
    }
}

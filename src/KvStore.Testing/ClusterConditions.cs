using KvStore.Client;
using KvStore.Node.Observation;

namespace KvStore.Testing;

/// <summary>The states that a test cluster waits for. Each method returns what is missing, or null.</summary>
internal static class ClusterConditions
{
    /// <summary>All are ready, see each other ready, and follow one of them in each group.</summary>
    /// <param name="nodes">Running and connected.</param>
    /// <param name="since">The timestamp before which a status is outdated.</param>
    public static string? Unready(IReadOnlyList<KvTestNode> nodes, long since)
    {
        var statuses = nodes.Select(node => StatusOf(node, since)).ToList();
        foreach (var (node, status) in nodes.Zip(statuses))
        {
            if (node.Node.Problems is [var problem, ..])
                return $"{node}: {problem}";
            if (status is null)
                return $"{node} has not reported its status";
            if (nodes.FirstOrDefault(other => !Sees(status, other)) is { } unseen)
                return $"{node} does not see {unseen} ready";
            var leaders =
                statuses.FindAll(other => other is { Leader.IsSelf: true } && GroupOf(other) == GroupOf(status));
            if (leaders is not [{ } leader] || status.Leader.Name != leader.Name)
                return $"{node} follows {status.Leader.Name ?? "no leader"}, and {leaders.Count} nodes lead";
        }
        return null;
    }

    /// <summary>Each has been made a voter, if it should be one, and all know of it.</summary>
    public static string? NotVoting(IReadOnlyList<KvTestNode> nodes, long since) => nodes
        .Select(node => StatusOf(node, since) is { AreVotersSettled: true } ? null : $"{node} awaits its voters")
        .FirstOrDefault(static problem => problem is not null);

    /// <summary>None still compares its clock with a reading from before the step.</summary>
    public static string? ClocksDiffer(IReadOnlyList<KvTestNode> nodes, long since) => nodes
        .Select(node => StatusOf(node, since) is { Upkeep: { ClockFault: null, ClockContradiction: null } }
            ? null
            : $"{node} has not accepted the new time")
        .FirstOrDefault(static problem => problem is not null);

    /// <summary>The nodes of each group have the same keys, versions and values.</summary>
    public static async Task<string?> DivergedAsync(IReadOnlyList<KvTestNode> nodes, long since)
    {
        var first = new Dictionary<string, (KvTestNode Node, string Digest)>(StringComparer.Ordinal);
        foreach (var node in nodes)
        {
            if (StatusOf(node, since) is not { IsLoading: false } status)
                return $"{node} is loading";
            string digest;
            try
            {
                digest = (await node.Client.ExecuteAsync("DEBUG", "DIGEST").ConfigureAwait(false)).ToString();
            }
            catch (KvException error)
            {
                return $"{node}: {error.Message}";
            }
            if (!first.TryAdd(GroupOf(status), (node, digest)) && first[GroupOf(status)].Digest != digest)
                return $"{node} and {first[GroupOf(status)].Node} have different data";
        }
        return null;
    }

    private static NodeStatus? StatusOf(KvTestNode node, long since)
    {
        var store = node.Node.Life.Store;
        store.RefreshStatus();
        return store.Endpoints.Status is { } status && status.Timestamp > since ? status : null;
    }

    private static string GroupOf(NodeStatus status) =>
        status.Members.FirstOrDefault(static member => member.IsSelf)?.Group ?? "";

    private static bool Sees(NodeStatus status, KvTestNode other) =>
        status.Members.Any(member => member.Name == other.Node.Name && member.State == "ready");
}

using KvStore.Node.Observation;

namespace KvStore.Hosting.Web;

/// <summary>Whether a node lives, and whether it may be given clients; with the reasons as sentences.</summary>
internal static class NodeHealth
{
    /// <summary>
    /// A store that is silent for this much longer than a script may run is stuck, and its process should be restarted.
    /// </summary>
    public static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(25);

    /// <summary>When the store is silent for this much longer than a script may run, clients should move.</summary>
    public static readonly TimeSpan BusyAfter = TimeSpan.FromSeconds(3);

    /// <summary>Why the process should be ended and started again; null when it lives.</summary>
    /// <param name="status">The store's last report; null before it has begun.</param>
    /// <param name="silence">How long ago that was.</param>
    public static string? Dead(NodeStatus? status, TimeSpan silence) =>
        status is not null && silence > status.ScriptTimeLimit + StuckAfter ? Silent(silence) : null;

    /// <summary>
    /// Why a proxy must not use the node even when none is ready; empty when the node answers reads of the database.
    /// </summary>
    /// <param name="status">The store's last report; null before it has begun.</param>
    /// <param name="silence">How long ago that was.</param>
    public static IReadOnlyList<string> NotServing(NodeStatus? status, TimeSpan silence)
    {
        if (status is null)
            return ["the node is starting"];
        var reasons = new List<string>();
        if (silence > status.ScriptTimeLimit + BusyAfter)
            reasons.Add(Silent(silence));
        if (status.AwaitedMajority is { } awaited)
            reasons.Add("the node has not found its cluster: " + awaited);
        else if (status.IsSpare)
            reasons.Add("the node is a spare: it waits for a place in a group");
        else if (status.Shortage is { } shortage)
            reasons.Add(ShortageText.Cause(shortage));
        else if (status.IsLoading)
            reasons.Add("the node is loading: its data is incomplete");
        // A load balancer must not spread clients over two databases.
        if (status.Rival is { IsPreferred: true } rival)
            reasons.Add($"another database is served in this cluster, by {string.Join(", ", rival.Nodes)}");
        return reasons;
    }

    /// <summary>Why the node should get no clients now; empty when it is ready.</summary>
    /// <param name="status">What the store said last; null before it has begun.</param>
    /// <param name="silence">How long ago that was.</param>
    public static IReadOnlyList<string> Unready(NodeStatus? status, TimeSpan silence)
    {
        List<string> reasons = [.. NotServing(status, silence)];
        if (status is null)
            return reasons;
        if (status is { AwaitsVote: true, IsLoading: false })
            reasons.Add("the node does not vote yet; 'kv voters' shows what it waits for");
        if (status is { IsRebuildingIndexes: true, IsLoading: false })
            reasons.Add($"the node is building its indexes, and has yet to read about {status.Search.Backlog} keys"
                + (status.Search.UnlinkedVectors is > 0 and var vectors ? $" and to link {vectors} vectors" : ""));
        if ((status.MissingMajority ?? status.LeaderOutOfReach) is { } cause)
            reasons.Add(cause);
        if (status.Membership != "up")
            reasons.Add(status.Membership == "removed"
                ? "the node has not joined a cluster"
                : $"the node is {status.Membership} in its cluster, and not up");
        if (status.WriteRefusal is { } refusal)
            reasons.Add("writes are refused: " + WithoutCode(refusal));
        else if (status.Upkeep.Disks.FirstOrDefault(disk => disk.IsFault && disk.Node == status.Name) is { } own)
            reasons.Add(own.Text);
        if (status.Upkeep.ClockContradiction is { } contradiction)
            reasons.Add("the node's peers contradict its clock: " + contradiction);
        return reasons;
    }

    /// <summary>Why a proxy should not prefer the node; empty when it is ready and leads its group.</summary>
    /// <param name="status">The store's last report; null before it has begun.</param>
    /// <param name="silence">How long ago that was.</param>
    public static IReadOnlyList<string> NotLeading(NodeStatus? status, TimeSpan silence) => status?.Leader switch
    {
        null or { IsSelf: true } => Unready(status, silence),
        { Name: { } name } when name != status.Name => [.. Unready(status, silence), $"the leader is {name}"],
        _ => [.. Unready(status, silence), "the node's group has no leader"],
    };

    private static string Silent(TimeSpan silence) => $"the store has not answered for {silence.TotalSeconds:F0} s";

    // ERR and MISCONF are for clients.
    private static string WithoutCode(string error) => error[(error.IndexOf(' ', StringComparison.Ordinal) + 1)..];
}

using KvStore.Node.Observation;

namespace KvStore.Host.Web;

/// <summary>Whether a node lives, and whether it may be given clients; with the reasons as sentences.</summary>
internal static class NodeHealth
{
    /// <summary>
    /// No command may take so long (scripts end after 5 s), nor does a start; a store that says nothing for longer does
    /// not come back, and its process is best started again.
    /// </summary>
    public static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(30);

    /// <summary>Clients are better served elsewhere by then.</summary>
    public static readonly TimeSpan BusyAfter = TimeSpan.FromSeconds(3);

    /// <summary>Why the process should be ended and started again; null when it lives.</summary>
    /// <param name="silence">For how long the store has said nothing.</param>
    public static string? Dead(TimeSpan silence) =>
        silence > StuckAfter ? $"the store has not answered for {silence.TotalSeconds:F0} s" : null;

    /// <summary>Why the node should get no clients now; empty when it is ready.</summary>
    /// <param name="status">What the store said last; null before it has begun.</param>
    /// <param name="silence">How long ago that was.</param>
    public static IReadOnlyList<string> Unready(NodeStatus? status, TimeSpan silence)
    {
        if (status is null)
            return ["the node is starting"];
        var reasons = new List<string>();
        if (silence > BusyAfter)
            reasons.Add($"the store has not answered for {silence.TotalSeconds:F0} s");
        if (status.Membership != "up")
            reasons.Add(status.Membership == "removed"
                ? "the node is in no cluster"
                : $"the node is {status.Membership} in its cluster, and not up");
        if (status.AwaitedMajority is { } awaited)
            reasons.Add("the node has not found its cluster: " + awaited);
        else if (status.IsLoading)
            reasons.Add("the node is loading: its contents are not complete");
        // A load balancer must not spread clients over two databases.
        if (status.Rival is { IsPreferred: true } rival)
            reasons.Add($"another database is served in this cluster, by {string.Join(", ", rival.Nodes)}");
        if (status.WriteRefusal is { } refusal)
            reasons.Add("writes are refused: " + WithoutCode(refusal));
        return reasons;
    }

    // ERR and MISCONF are for clients.
    private static string WithoutCode(string error) => error[(error.IndexOf(' ', StringComparison.Ordinal) + 1)..];
}

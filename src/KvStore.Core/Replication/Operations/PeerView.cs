namespace KvStore.Core.Replication.Operations;

/// <summary>A peer as this replica sees it, for people.</summary>
/// <param name="Replica">Its incarnation id.</param>
/// <param name="Member">Its cluster member.</param>
/// <param name="Name">Its name.</param>
/// <param name="Ready">False while it loads.</param>
/// <param name="Reachable">False while the cluster cannot reach it.</param>
/// <param name="Acknowledged">The last mutation of ours that it holds, with all before it.</param>
/// <param name="SilentMs">Milliseconds since it was heard.</param>
/// <param name="Gateway">Where clients reach it, <c>host:port</c>; empty where they do not.</param>
public sealed record PeerView(
    IncarnationId Replica,
    string Member,
    string Name,
    bool Ready,
    bool Reachable,
    long Acknowledged,
    long SilentMs,
    string Gateway)
{
    /// <summary>When its process started, in Unix milliseconds by its own clock.</summary>
    public long StartedMs { get; init; }

    /// <summary>Whether it has read its data folder, and found no database there.</summary>
    public bool IsEmpty { get; init; }
}

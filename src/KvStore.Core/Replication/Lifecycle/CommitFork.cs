namespace KvStore.Core.Replication.Lifecycle;

/// <summary>A finding that one commit number was decided twice.</summary>
/// <param name="ReplicaId">The replica that has the earlier decision.</param>
/// <param name="Node">Its name.</param>
/// <param name="Number">The commit number.</param>
/// <param name="FoundMs">When, in milliseconds of this process.</param>
public sealed record CommitFork(ReplicaId ReplicaId, string Node, long Number, long FoundMs)
{
    /// <summary>The problem, for an operator.</summary>
    public string Text => $"histories have diverged: {Node} had committed writes that other nodes lacked, probably "
        + "because a voter started from an older copy of its folder";

    /// <summary>The remedy.</summary>
    public string Remedy =>
        $"after kv keep has chosen for or against {Node}, restore the set-aside file into a scratch node, "
        + "and compare it with the database";
}

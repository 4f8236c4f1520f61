namespace KvStore.Core.Replication.Operations;

/// <summary>How a replica compares with the one that reports. A later state is a worse one.</summary>
public enum SyncState
{
    /// <summary>It serves, and has all of the reporter's writes and definitions.</summary>
    Synced,

    /// <summary>It is present, but loads, merges, or lacks something that the reporter has.</summary>
    Syncing,

    /// <summary>The voters forgot it. If it returns, it merges the writes that only it has.</summary>
    Forgotten,

    /// <summary>It is not heard, and may have writes that no other replica has.</summary>
    Away,
}

/// <summary>
/// Tells which nodes may have other writes than this one. If every node reports all as synced, then every write that
/// was acknowledged before the first report is on all nodes. An old status can only make a replica seem behind.
/// </summary>
internal sealed class SyncStates(ReplicaContext context, Peers peers, Origins origins, OriginCloser closer)
{
    /// <summary>By name, this node included. Nodes that an operator removed or forgot are left out.</summary>
    public SortedDictionary<string, SyncState> ByName()
    {
        var states = new SortedDictionary<string, SyncState>(StringComparer.Ordinal);
        var entries = peers.Registry.Entries.Where(static entry => MergeReceipt.Of(entry) is null);
        foreach (var node in entries.GroupBy(static entry => entry.Name, StringComparer.Ordinal))
        {
            // A node whose disk was replaced is registered twice.
            if (node.Where(static entry => !entry.Forgotten).ToList() is [_, ..] current)
                states[node.Key] = current.Max(StateOf);
            else if (node.Max(RegisteredReplica.ByAge)!.IsForgottenByVote)
                states[node.Key] = SyncState.Forgotten;
        }
        if (!context.Stage.IsServing || !peers.Registrations.IsRegistered)
            states[context.Identity.Name] = SyncState.Syncing;
        return states;
    }

    private SyncState StateOf(RegisteredReplica entry)
    {
        if (entry.ReplicaId == context.Identity.ReplicaId)
            return SyncState.Synced;
        if (peers.StateOf(entry) == ReplicaState.Away)
            return SyncState.Away;
        var isAgreed = peers.Registrations.IsAgreed(entry.Incarnation);
        return isAgreed && HasAll(peers.Registrations.ReportOf(entry.ReplicaId)!.Status)
            ? SyncState.Synced
            : SyncState.Syncing;
    }

    // No number shows the mutations beyond a dead origin's gap, so the peer must have closed that origin.
    private bool HasAll(ReplicaStatus status) =>
        status.Ready
        && status.Applied.Covers(origins.Vector())
        && Array.TrueForAll(closer.HeldBeyond, origin => status.Applied[origin].IsClosed)
        && status.Users == context.DefinitionsHash;
}

using KvStore.Core;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Ledgers;

/// <summary>Every boundary that a successor has recorded, and the writes that their leaders have dropped.</summary>
internal sealed class BoundaryLedger(SimulatedCluster cluster)
{
    // The lowest of each origin.
    private readonly Dictionary<IncarnationId, long> _recorded = [];
    private readonly Dictionary<IncarnationId, long> _dropped = [];

    /// <summary>Whether a successor has gone on without a write, and so may have run its request again.</summary>
    public bool IsBeyond(Written written)
    {
        var known = cluster.Machines.SelectMany(static m => m.Process?.LastReplica?.Status.Boundaries ?? []);
        foreach (var boundary in known.Where(static boundary => boundary.Phase == BoundaryPhase.Recorded))
            _recorded.TryAdd(boundary.Origin, boundary.End.Number);
        return written.Number > _recorded.GetValueOrDefault(written.Origin, long.MaxValue);
    }

    public bool IsDropped(Written written) =>
        written.Number > _dropped.GetValueOrDefault(written.Origin, long.MaxValue);

    public void OnTruncating(TruncationItem truncation) => _dropped[truncation.Origin] = truncation.End.Number;
}

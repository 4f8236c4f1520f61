using KvStore.Core;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.Versioning;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Ledgers;

/// <summary>Every boundary that a successor has recorded, and the writes that their leaders have dropped.</summary>
internal sealed class BoundaryLedger(SimulatedCluster cluster)
{
    // The lowest of each origin.
    private readonly Dictionary<IncarnationId, long> _recorded = [];
    private readonly Dictionary<IncarnationId, TruncationItem> _dropped = [];

    private IEnumerable<Boundary> Known =>
        cluster.Machines.SelectMany(static machine => machine.Process?.LastReplica?.Status.Boundaries ?? []);

    public void Note(IReadOnlyList<Boundary> boundaries)
    {
        for (var i = 0; i < boundaries.Count; i++)
        {
            if (boundaries[i] is { Phase: BoundaryPhase.Recorded } recorded)
                _recorded.TryAdd(recorded.Origin, recorded.End.Number);
        }
    }

    /// <summary>Whether a successor has gone on without a write, and so may have run its request again.</summary>
    public bool IsBeyond(Written written)
    {
        // The successor may still be in the turn that recorded it.
        Note([.. Known]);
        return written.Number > _recorded.GetValueOrDefault(written.Origin, long.MaxValue);
    }

    /// <summary>Whether such a write stays after all, because its leader cannot drop it.</summary>
    public bool IsKept(Written written) =>
        IsBeyond(written) && (IsLifted(written.Origin) || IsLost(written.Origin) || RepliesAlone(written.Origin));

    public bool IsDropped(Written written) => _dropped.GetValueOrDefault(written.Origin) is { } truncation
        && written.Number > truncation.End.Number
        && !(truncation.KeepsLocalWrites && LocalWrites.Include(written.WrittenClock));

    /// <summary>Whether a write is beyond the boundary of a term, and does not stay.</summary>
    public bool IsDoomed(Written written) => IsBeyond(written) && !LocalWrites.Include(written.WrittenClock);

    public void OnTruncating(TruncationItem truncation) => _dropped[truncation.Origin] = truncation;

    private bool IsLifted(IncarnationId origin) =>
        Known.Any(boundary => boundary.Origin == origin && boundary.Phase == BoundaryPhase.Lifted);

    // The nodes that knew the boundary have lost their disks or are down, so the old leader cannot learn of it.
    private bool IsLost(IncarnationId origin) => !Known.Any(boundary => boundary.Origin == origin);

    // It is on the other side of a partition, and will lift the boundary when it hears of it.
    private bool RepliesAlone(IncarnationId origin) => cluster.Machines.Any(machine =>
        machine.Process?.LastReplica is { CopyWait.State: CopyState.Alone } replica && replica.Incarnation == origin);
}

using KvStore.Core;
using KvStore.Core.Replication.Messages;

namespace KvStore.Simulator.Cluster;

/// <summary>A replica's identity, its position among the commits, and its undecided entry.</summary>
internal readonly record struct CommitState(ReplicaId Id, IncarnationId Origin, OriginMark Mark, Mutations? Tail)
{
    /// <summary>True while the intact records of a damaged folder wait to be merged.</summary>
    public bool IsRepairing { get; init; }
}

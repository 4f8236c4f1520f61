namespace KvStore.Core.Replication.Context;

/// <summary>Intact records of a damaged folder that a replica must merge before it serves.</summary>
/// <param name="origins">Their origins. Statuses report them as open, so that no peer closes one without them.</param>
internal sealed class PendingSalvage(IReadOnlyCollection<IncarnationId> origins)
{
    public IReadOnlyCollection<IncarnationId> Origins => origins;

    /// <summary>True once the keyspace is complete and has caught up.</summary>
    public bool IsDue { get; set; }

    public bool IsMerged { get; set; }
}

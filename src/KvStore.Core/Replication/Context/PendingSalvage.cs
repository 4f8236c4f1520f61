namespace KvStore.Core.Replication.Context;

/// <summary>Intact records of a damaged folder that a replica must merge before it answers clients.</summary>
/// <param name="origins">Their origins. Statuses report them as open, so that no peer closes one without them.</param>
/// <param name="isPooled">Whether the voters mend each other, because too few of them are intact.</param>
internal sealed class PendingSalvage(IReadOnlyCollection<IncarnationId> origins, bool isPooled)
{
    public IReadOnlyCollection<IncarnationId> Origins => origins;

    public bool IsPooled => isPooled;

    /// <summary>The position of a snapshot that has lost blocks; null for none. Their slots are suspect.</summary>
    public VersionVector? LostPosition { get; set; }

    /// <summary>True once the keyspace is complete and has caught up.</summary>
    public bool IsDue { get; set; }

    public bool IsMerged { get; set; }

    /// <summary>True once a pooled replica may serve its peers, though not its clients.</summary>
    public bool IsShared { get; set; }
}

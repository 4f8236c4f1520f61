namespace KvStore.Core.Replication.Membership;

/// <summary>The mutations that a peer has reported between its statuses.</summary>
internal sealed class PeerProgress
{
    /// <summary>The vector of its last status that was searched for missed mutations, and when.</summary>
    public (VersionVector Applied, long? AtMs) Compared { get; set; } = (VersionVector.Empty, null);

    /// <summary>Shows the write window that the peer receives mutations which it cannot apply yet.</summary>
    public MarkerWait Marker;

    /// <summary>The last of this incarnation's mutations that it has acknowledged.</summary>
    public long Acknowledged { get; private set; }

    /// <summary>Its latest acknowledgement of another origin's mutations.</summary>
    public (IncarnationId Origin, long Applied) LastReport { get; private set; }

    /// <summary>Its last position that was overdue here. It may be newer than its status.</summary>
    public VersionVector Position { get; private set; } = VersionVector.Empty;

    public void OnAcknowledged(long number) => Acknowledged = Math.Max(Acknowledged, number);

    public void OnReport(IncarnationId origin, long applied) => LastReport = (origin, applied);

    public void OnPosition(VersionVector position) => Position = position;

    /// <summary>This replica has become another origin, whose numbers begin again.</summary>
    public void OnNewIncarnation() => Acknowledged = 0;
}

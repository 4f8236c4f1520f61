namespace KvStore.Core.Replication.Membership;

/// <summary>The commits that began a peer's terms of consensus, from its last <see cref="TermHistory"/>.</summary>
internal sealed class PeerTerms
{
    // This replica's identity when it last compared them with its own.
    private ReplicaId _comparedBy;

    public OriginMark[] Starts { get; private set; } = [];

    /// <summary>Whether they came after the peer's last silence.</summary>
    public bool AreCurrent { get; private set; }

    public void OnHistory(OriginMark[] starts) => (Starts, AreCurrent, _comparedBy) = (starts, true, ReplicaId.None);

    public void OnSilence() => AreCurrent = false;

    /// <summary>Returns the starts once for each identity of this replica, and none afterwards.</summary>
    public OriginMark[] TakeUncompared(ReplicaId self)
    {
        var starts = _comparedBy == self ? [] : Starts;
        _comparedBy = self;
        return starts;
    }
}

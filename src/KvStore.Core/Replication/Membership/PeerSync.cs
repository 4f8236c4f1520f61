namespace KvStore.Core.Replication.Membership;

/// <summary>The sync sessions with a peer as the donor: the one that is due, and the results of the last.</summary>
internal sealed class PeerSync
{
    /// <summary>The most urgent reason for the next session; none if no session is due.</summary>
    public SyncSessionReason Due { get; private set; }

    /// <summary>No session begins before this elapsed time.</summary>
    public long RetryMs { get; private set; }

    /// <summary>The sessions that were given up. A donor with fewer is preferred.</summary>
    public int Failures { get; private set; }

    /// <summary>The id of the last completed session.</summary>
    public ulong LastSession { get; private set; }

    /// <summary>The registry when the last whole session began. This replica has all that the peer had then.</summary>
    public ulong GatheredUnder { get; private set; }

    /// <summary>The writes that the peer has out of order, and that a round of consensus waits for here.</summary>
    public VersionVector WantedBeyond { get; private set; } = VersionVector.Empty;

    /// <summary>Those that were wanted when the last whole session began.</summary>
    public VersionVector GatheredBeyond { get; private set; } = VersionVector.Empty;

    /// <summary>The commit that both replicas had reached before the last whole session.</summary>
    public long ComparedAtCommit { get; private set; }

    /// <summary>The state of the last repair that an operator asked for; null before the first.</summary>
    public RepairView? Repair { get; private set; }

    /// <summary>The entries that were sent to the peer since that repair began.</summary>
    public long EntriesSent { get; private set; }

    /// <summary>Makes a session due, unless one is due for a more urgent reason.</summary>
    public void Schedule(SyncSessionReason reason)
    {
        if (Due < reason)
            Due = reason;
    }

    /// <summary>Makes a session due that fetches writes which the peer has out of order.</summary>
    public void Want(VersionVector beyond)
    {
        WantedBeyond = beyond;
        Schedule(SyncSessionReason.Gap);
    }

    public void RequestRepair(string peerName)
    {
        Schedule(SyncSessionReason.Requested);
        (Repair, EntriesSent) = (RepairView.Waiting(peerName), 0);
    }

    public void OnRepaired(RepairView result) => Repair = result;

    public void OnSent(long entries) => EntriesSent += entries;

    public void OnBegun() => Due = SyncSessionReason.None;

    /// <summary>A session has compared the whole keyspace.</summary>
    public void OnCompleted(ulong session, ulong registry, VersionVector beyond, long commit) =>
        (LastSession, GatheredUnder, GatheredBeyond, ComparedAtCommit) = (session, registry, beyond, commit);

    /// <summary>A session has ended, but left some slots in doubt.</summary>
    public void OnPartlyCompleted(ulong session, long retryMs) => (LastSession, RetryMs) = (session, retryMs);

    public void OnFailed(long retryMs) => (Failures, RetryMs) = (Failures + 1, retryMs);

    /// <summary>This replica has given up the writes that it had gathered.</summary>
    public void ForgetGathered() => GatheredBeyond = VersionVector.Empty;
}

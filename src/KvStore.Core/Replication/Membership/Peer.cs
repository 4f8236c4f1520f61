namespace KvStore.Core.Replication.Membership;

/// <summary>What is known of one other replica that the cluster has as a member.</summary>
internal sealed class Peer(IncarnationId replica, string member, HealthTracker health)
{
    /// <summary>The marker by which the write window sees that it receives what it cannot apply yet.</summary>
    public MarkerWait Marker;

    public IncarnationId Replica { get; } = replica;

    public string Member { get; set; } = member;

    public string Name { get; private set; } = "";

    public string Gateway { get; private set; } = "";

    public bool Ready { get; private set; }

    public long Entries { get; private set; }

    public long Acknowledged { get; set; }

    /// <summary>Its latest acknowledgement of another origin's mutations.</summary>
    public (IncarnationId Origin, long Applied) LastReport { get; set; }

    public PeerHealth Health => health.Of(Replica);

    /// <summary>When this replica last stopped following it, in elapsed time; null if it never has.</summary>
    public long? LeftAtMs { get; set; }

    /// <summary>Its last position that was overdue here. It may be newer than its status.</summary>
    public VersionVector Position { get; set; } = VersionVector.Empty;

    /// <summary>Its view of the leadership.</summary>
    public LeaderView Leader { get; set; }

    /// <summary>Its keyspace has served, before its restart perhaps.</summary>
    public bool Complete { get; private set; }

    /// <summary>Why a session is to be had with it; none when none is.</summary>
    public SyncSessionReason DueSync { get; set; }

    /// <summary>What the last session with it that an operator asked for came to; null before the first.</summary>
    public RepairView? Repair { get; set; }

    /// <summary>Entries that were sent to it in sessions.</summary>
    public long EntriesSent { get; set; }

    /// <summary>The last session with it that was completed.</summary>
    public ulong LastSyncSession { get; set; }

    /// <summary>
    /// The registry that both knew when the last session with it began that was completed: what it held then is held
    /// here.
    /// </summary>
    public ulong GatheredUnder { get; set; }

    /// <summary>The writes that it holds out of order, and that a round waits for here.</summary>
    public VersionVector WantedBeyond { get; set; } = VersionVector.Empty;

    /// <summary>Those that were wanted when the last completed session with it began.</summary>
    public VersionVector GatheredBeyond { get; set; } = VersionVector.Empty;

    /// <summary>The commit index that it and this replica had both reached before their last session.</summary>
    public long ComparedAtCommit { get; set; }

    /// <summary>Not before: a session with it has just failed.</summary>
    public long RetryMs { get; set; }

    /// <summary>
    /// Sessions with it that were given up: one that does not answer is not asked for ever while another might.
    /// </summary>
    public int FailedTransfers { get; set; }

    /// <summary>Since when it serves and is not registered, as this replica knows it; null where it does not.</summary>
    public long? UnregisteredSinceMs { get; set; }

    /// <summary>When it last said that it lacks the room to load, in elapsed time; null if it never has.</summary>
    public long? StoppedLoadingMs { get; set; }

    public VersionVector Vector { get; private set; } = VersionVector.Empty;

    /// <summary>As <see cref="Vector"/>, of what is on its disk.</summary>
    public VersionVector Synced { get; private set; } = VersionVector.Empty;

    public ReplicaId ReplicaId { get; private set; }

    /// <summary>The generation of its registry; 0 while it knows none.</summary>
    public ulong Generation { get; private set; }

    /// <summary>Its last claim as a replica of another generation; null if it has made none.</summary>
    public GenerationStanding? Standing { get; set; }

    /// <summary>Set while its data and this replica's are of one database, but cannot be merged.</summary>
    public Divergence? Divergence { get; set; }

    /// <summary>Its last <see cref="TermHistory"/>.</summary>
    public OriginMark[] TermStarts { get; set; } = [];

    /// <summary>Whether those came after its last silence.</summary>
    public bool AreTermsCurrent { get; set; }

    /// <summary>This replica's identity when it compared them; none until then.</summary>
    public ReplicaId TermsComparedBy { get; set; }

    /// <summary>Its last status.</summary>
    public ReplicaStatus? Status { get; private set; }

    /// <summary>Its process's start by its own clock; by this the earlier of two is found.</summary>
    public long StartedMs { get; set; }

    /// <summary>Its time in the status that was heard last.</summary>
    public long ClockMs { get; set; }

    /// <summary>How far its wall clock was ahead of this node's then.</summary>
    public long AheadMs { get; set; }

    /// <summary>When a status was first heard that was sent under this replica's name or store; 0 for never.</summary>
    public long DuplicateIdentitySinceMs { get; set; }

    public bool IsDuplicateIdentity { get; set; }

    /// <summary>Where it stands as a voter.</summary>
    public VoteState Vote { get; private set; }

    /// <summary>What it lets its clients write.</summary>
    public WriteLimits Limits { get; private set; }

    /// <summary>The hash of the users and settings that it knows.</summary>
    public ulong DefinitionsHash { get; private set; }

    /// <summary>The newest epoch of the slot map that it has reported.</summary>
    public long MapEpoch { get; private set; }

    /// <summary>Its protocol versions.</summary>
    public ProtocolReport Protocol { get; private set; }

    /// <summary>Has a session with it, for this reason or for a more urgent one.</summary>
    public void ScheduleSync(SyncSessionReason reason)
    {
        if (DueSync < reason)
            DueSync = reason;
    }

    /// <summary>Drops its claims to mutations, so that nothing is fetched from it or waited for.</summary>
    public void ForgetProgress() =>
        (Vector, Position, Synced, Vote) = (VersionVector.Empty, VersionVector.Empty, VersionVector.Empty, default);

    public void Note(ReplicaStatus status)
    {
        // The same process may come under another member: it was downed, and has joined again.
        (Member, Name, Gateway) = (status.Member, status.Name, status.Gateway);
        (Ready, Complete, Entries) = (status.Ready, status.Complete, status.Entries);
        (Vector, ReplicaId, Generation, Limits) = (status.Applied, status.ReplicaId, status.Generation, status.Limits);
        (Synced, Vote, DefinitionsHash) = (status.Synced, status.Vote, status.Users);
        MapEpoch = Math.Max(MapEpoch, status.MapEpoch);
        (Protocol, Status) = (status.Protocol, status);
    }
}

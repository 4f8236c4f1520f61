namespace KvStore.Core.Replication.Membership;

// Three facts say whether a peer is alive. They differ in whose word they take:
//
// * IsReachable is the cluster's word. It changes slowly, but all members agree on it.
// * IsHeard says that the peer's last status is current, so a decision may rest on its contents.
// * IsPresent is this replica's verdict on whether to wait for the peer. It needs contact in both directions, and
//   excuses long commands and this node's own pauses.

/// <summary>Another replica of the group: its last status, and each part's notes about it.</summary>
internal sealed class Peer(IncarnationId replica, string member, Peers peers)
{
    public IncarnationId Replica { get; } = replica;

    /// <summary>It changes if the cluster removes the process, and it joins again.</summary>
    public string Member { get; private set; } = member;

    /// <summary>Whether the cluster's failure detector can reach it.</summary>
    public bool IsReachable => peers.Members.TryGetValue(Member, out var known) && known.Reachable;

    /// <inheritdoc cref="PeerHealth.IsHeard"/>
    public bool IsHeard => Health.IsHeard;

    /// <inheritdoc cref="PeerHealth.IsPresent"/>
    public bool IsPresent => Health.IsPresent;

    public PeerHealth Health => peers.Health.Of(Replica);

    /// <summary>Its last status. The properties with private setters come from it.</summary>
    public ReplicaStatus? Status { get; private set; }

    public string Name { get; private set; } = "";

    public string Gateway { get; private set; } = "";

    /// <summary>Whether it serves.</summary>
    public bool Ready { get; private set; }

    /// <summary>Whether its keyspace is complete, or it is still reading its data folder.</summary>
    public bool Complete { get; private set; }

    public long Entries { get; private set; }

    /// <summary>The mutations that it has applied.</summary>
    public VersionVector Vector { get; private set; } = VersionVector.Empty;

    /// <summary>The mutations that are on its disk.</summary>
    public VersionVector Synced { get; private set; } = VersionVector.Empty;

    public ReplicaId ReplicaId { get; private set; }

    /// <summary>The generation of its registry; 0 while it knows none.</summary>
    public ulong Generation { get; private set; }

    /// <summary>Its state as a voter.</summary>
    public VoteState Vote { get; private set; }

    /// <summary>The limits on its clients' writes.</summary>
    public WriteLimits Limits { get; private set; }

    /// <summary>The hash of the users and settings that it knows.</summary>
    public ulong DefinitionsHash { get; private set; }

    /// <summary>The newest epoch of the slot map that it has reported.</summary>
    public long MapEpoch { get; private set; }

    /// <summary>Its protocol versions.</summary>
    public ProtocolReport Protocol { get; private set; }

    /// <summary>When its process started, by its own clock.</summary>
    public long StartedMs { get; private set; }

    /// <summary>Its time in its last status.</summary>
    public long ClockMs { get; private set; }

    /// <summary>How far its wall clock was ahead of this node's then.</summary>
    public long AheadMs { get; private set; }

    public PeerProgress Progress { get; } = new();

    public PeerSync Sync { get; } = new();

    public PeerTerms Terms { get; } = new();

    public PeerIdentity Identity { get; } = new();

    /// <summary>Its view of the leadership. Written by <see cref="Elector"/>.</summary>
    public LeaderView Leader { get; set; }

    /// <summary>Since when it has served without being registered. Written by <see cref="ReplicaLife"/>.</summary>
    public long? UnregisteredSinceMs { get; set; }

    /// <summary>When it last said that it lacks the room to load. Written by <see cref="LoadLimit"/>.</summary>
    public long? StoppedLoadingMs { get; set; }

    /// <summary>Its last claim for another generation. Written by <see cref="Generations"/>.</summary>
    public GenerationStanding? Standing { get; set; }

    /// <summary>Set while the two histories cannot be merged. Written by <see cref="ForkFinder"/>.</summary>
    public Divergence? Divergence { get; set; }

    public bool Serves(ulong generation) => Ready && Generation == generation;

    /// <summary>Drops its claims to mutations, so that nothing is fetched from it or waited for.</summary>
    public void ForgetProgress()
    {
        (Vector, Synced, Vote) = (VersionVector.Empty, VersionVector.Empty, default);
        Progress.OnPosition(VersionVector.Empty);
    }

    /// <summary>Takes in a sync that it reports ahead of its status.</summary>
    public void NoteSynced(VersionVector synced) => Synced = VersionVector.Max(Synced, synced);

    /// <summary>Takes in its status.</summary>
    /// <param name="status">The status.</param>
    /// <param name="wallMs">This node's wall clock.</param>
    public void Note(ReplicaStatus status, long wallMs)
    {
        (Member, Name, Gateway) = (status.Member, status.Name, status.Gateway);
        (Ready, Complete, Entries) = (status.Ready, status.Complete, status.Entries);
        (Vector, ReplicaId, Generation, Limits) = (status.Applied, status.ReplicaId, status.Generation, status.Limits);
        (Synced, Vote, DefinitionsHash) = (status.Synced, status.Vote, status.Users);
        (StartedMs, ClockMs, AheadMs) = (status.StartedMs, status.NowMs, status.WallMs - wallMs);
        MapEpoch = Math.Max(MapEpoch, status.MapEpoch);
        (Protocol, Status) = (status.Protocol, status);
    }
}

using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Returning;

/// <summary>
/// Answers questions about the majority: the other complete replicas, which carry on if the voters forget this one.
/// </summary>
internal sealed class ReturnMajority(ReplicaContext context, Peers peers, Origins origins)
{
    /// <summary>True if the registry names a majority, but none of its nodes is both heard and reachable.</summary>
    public bool IsOutOfReach
    {
        get
        {
            var members = MembersIn(peers.Registry);
            return members.Count > 0 && !members.Exists(IsInReach);
        }
    }

    public List<RegisteredReplica> MembersIn(ReplicaRegistry registry) =>
        [.. registry.Current.Where(entry => entry.Complete && entry.ReplicaId != context.Identity.ReplicaId)];

    /// <summary>
    /// The peers whose statuses tell what the majority has. A silent peer does not count, because it may have been on
    /// this replica's side of the partition, and may never return.
    /// </summary>
    public List<Peer> HoldersIn(ReplicaRegistry registry) =>
        [.. peers.All.Where(peer => peer is { Complete: true, IsHeard: true } && registry.IsCurrent(peer.Replica))];

    /// <summary>
    /// Whether every node of the majority is back as an incomplete replica. Those may be waiting for this one to stop
    /// serving, so it must not wait for them.
    /// </summary>
    public bool HasLostData(ReplicaRegistry registry) =>
        MembersIn(registry).TrueForAll(member => HeardPeersOn(member).Any(static peer => !peer.Complete));

    /// <summary>
    /// A clock up to which no return can need an origin's writes: every majority that could forget this replica
    /// includes a voter that has them.
    /// </summary>
    public ulong ReplicatedClock(IncarnationId origin)
    {
        var voters = peers.Registry.Current.Where(static entry => entry.Votes);
        var clocks = voters.Where(voter => voter.ReplicaId != context.Identity.ReplicaId)
            .Select(voter => AppliedClock(voter, origin))
            .Order().ToList();
        var isDiscarded = origin != context.Identity.Incarnation && origins.Find(origin) is null;
        if (clocks.Count == 0 || isDiscarded)
            return OriginMark.ClosedClock;
        return Math.Max(context.Watermark.Clock, clocks[Math.Min(voters.Count() / 2, clocks.Count - 1)]);
    }

    /// <summary>Whether a majority could forget this replica without having a write.</summary>
    public bool MayLack(VersionStamp write) =>
        write.Clock > context.Watermark.Clock && write.Clock > ReplicatedClock(write.Incarnation);

    private ulong AppliedClock(RegisteredReplica voter, IncarnationId origin)
    {
        // Under another registry, a voter may have closed the origin without this replica's writes.
        if (!peers.Registrations.IsAgreed(voter.Incarnation))
            return 0;
        return peers.Registrations.ReportOf(voter.ReplicaId)?.Status.Applied[origin].Clock ?? 0;
    }

    private bool IsInReach(RegisteredReplica member) => HeardPeersOn(member).Any(static peer => peer.IsReachable);

    // The match is by name, because the member's node may be back as another replica.
    private IEnumerable<Peer> HeardPeersOn(RegisteredReplica member) =>
        peers.All.Where(peer => peer.Name == member.Name && peer.IsHeard);
}

namespace KvStore.Core.Replication.Leader;

// A former leader follows a claimant only after it has stopped, so the role passes in order however many messages are
// lost. Statuses are sent with every tick meanwhile. Only an outage (PeerHealth) shortens the wait:
//
// * An absent peer is not awaited.
// * A peer that had an outage, or whose leader has one, gets the leader timeout to follow.
// * A peer whose log is stuck gets only the grace time. So does one with a failing link, once the claimant has caught
//   up with a majority.
//
// After twice the leader timeout, a claimant names an eligible peer that is ahead of it as its successor. After 20 s it
// starts without what is still missing. Those writes merge when they arrive, as after a partition.
//
// A leader that is stopping stays until its successor is active, and its followers have ended their links to it.

/// <summary>
/// The time between a claim and the first command. The claimant waits until its peers follow it, and applies what they
/// had then. So it neither runs beside the former leader nor misses a write of it, unless some node has an outage.
/// </summary>
internal sealed partial class Takeover(
    ReplicaContext context, Peers peers, Causality causality, SyncScheduler scheduler)
{
    // The status with which each peer first followed the claim.
    private readonly Dictionary<IncarnationId, ReplicaStatus> _targets = [];

    /// <summary>True once a majority has followed. Until then a new term could only disturb a working leader.</summary>
    public bool HasMajority => peers.Health.AreMajority(_targets.Keys);

    /// <summary>Forgets who has followed.</summary>
    public void Forget() => _targets.Clear();

    public void OnFollowed(ReplicaStatus status) => _targets.TryAdd(status.Replica, status);

    /// <summary>Whether a term's leader has stepped down for this claim, and all its writes are here.</summary>
    public bool HasAllOf(TermRecord record)
    {
        if (_targets.GetValueOrDefault(record.Leader) is not { } status)
            return false;
        // It may have begun that term after it followed.
        if (status.Vote.Promised < record.Term && status.Term?.Term != record.Term)
            return false;
        return causality.Covers(new([new(record.Leader, status.Applied[record.Leader])]));
    }

    /// <summary>Fetches the missing writes, and returns true once commands may run.</summary>
    /// <param name="live">The peers that take part in the election.</param>
    /// <param name="waitedMs">The time since the claim.</param>
    /// <param name="ahead">The peers whose writes are still awaited.</param>
    public bool Advance(List<Peer> live, long waitedMs, out List<Peer> ahead)
    {
        var times = context.Times;
        foreach (var peer in live.Where(IsAhead))
            causality.Fetch(_targets[peer.Replica].Applied, peer.Replica);
        var hasMajority = peers.Health.AreMajority(
            _targets.Keys.Where(peer => causality.Covers(_targets[peer].Applied)));
        var awaited = waitedMs < times.GraceMs ? live : live.FindAll(peer => IsWorthWaitingFor(peer, hasMajority));
        ahead = awaited.FindAll(IsAhead);
        var unheard = awaited.FindAll(peer => !_targets.ContainsKey(peer.Replica));
        // Until the leader timeout, it waits for the awaited peers to follow, and for any that it may not know of.
        if (waitedMs < times.TimeoutMs && (unheard.Count > 0 || MayMissPeers(live)))
            return false;
        // A key that had expired here when its renewal arrived looks absent until a session brings its value.
        if (waitedMs < times.PatienceMs && live.Exists(scheduler.MayFetchMissing))
            return false;
        // It gets no term without such a value, so a peer that may have it must be able to take over.
        if (context.NeedsMajority && waitedMs >= times.PatienceMs + times.TimeoutMs)
            ahead.AddRange(live.Where(scheduler.MayFetchMissing));
        // Commands must not wait for ever. The missing writes merge when they arrive.
        if (waitedMs >= context.Settings.SilenceMs)
            return true;
        return ahead.Count == 0 && !unheard.Exists(MayStillFollow);
    }

    // A peer without an outage is awaited, because it may be leading or have just stopped. But one whose leader is out
    // of reach is on the other side of a partition.
    private bool MayStillFollow(Peer peer)
    {
        if (peer.Health.HasOutage)
            return false;
        var leader = peer.Leader.Leader;
        return leader == context.Identity.Incarnation || !peers.Health.Of(leader).HasOutage;
    }

    private bool IsAhead(Peer peer) =>
        _targets.TryGetValue(peer.Replica, out var target) && !causality.Covers(target.Applied);

    // A peer cannot send what it cannot log, and has acknowledged none of that. One that is only slow or loses messages
    // is awaited, because it may be the former leader.
    private bool IsWorthWaitingFor(Peer peer, bool hasMajority)
    {
        if (peer.Health.Disk is { IsStuck: true })
            return false;
        // Until the claimant has caught up with a majority, any peer may have writes that it needs.
        if (!hasMajority)
            return true;
        var hasFailingLinks = peer.Health.UpMs < context.Times.ProbationMs || MissesVoter(peer);
        return !hasFailingLinks;
    }

    // Whether a peer reports no link to a voter that answers this replica.
    private bool MissesVoter(Peer peer)
    {
        if (peer.Health.Report is not { } report)
            return false;
        var voters = peers.All.Where(other => other != peer && peers.Health.Votes(other.Replica));
        return voters.Any(voter => voter.Health.Answers && !report.Voters.Contains(voter.Replica));
    }

    private bool MayMissPeers(List<Peer> live)
    {
        if (peers.Members.Any(member => MayStillReport(member.Key, member.Value)))
            return true;
        // A proxy that stops looks like a peer that has ended, and so does a downing after which the peer joins again.
        // So only a majority takes that for death before the timeout.
        return peers.Health.All.Count(HasJustEnded) > live.Count;
    }

    // A member gets the leader timeout for its first status, from when it came up or this node resumed after a pause.
    private bool MayStillReport(string name, OtherMember member)
    {
        if (!member.Reachable)
            return false;
        if (peers.All.Any(peer => peer.Member == name))
            return false;
        return context.ElapsedMs - Math.Max(member.SinceMs, context.ResumedMs) < context.Times.TimeoutMs;
    }

    private bool HasJustEnded(PeerHealth node) =>
        node is { IsInGroup: true, IsSilent: true } && node.SilentMs < context.Times.TimeoutMs;
}

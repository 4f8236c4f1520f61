namespace KvStore.Core.Replication.Lifecycle;

/// <summary>Chooses the peer that a starting replica loads from. If none serves, it ranks those that could.</summary>
internal sealed class Donors(ReplicaContext context, Peers peers)
{
    /// <summary>The best peer to load from or catch up with; null if none serves.</summary>
    public Peer? Choose() => peers.Serving()
        .Where(IsWorthAsking)
        .OrderBy(static p => p.Health.IsStuck)
        .ThenBy(DistanceOfRegistry)
        .ThenBy(static p => p.Sync.Failures)
        // A peer whose clock is wrong is not eligible.
        .ThenBy(static p => !p.Leader.IsEligible)
        // One that has just started may be in a crash loop.
        .ThenBy(p => context.NowMs - p.StartedMs < context.Settings.SilenceMs)
        .ThenBy(static p => p.Member, StringComparer.Ordinal)
        .FirstOrDefault();

    /// <summary>Whether to stay with a donor, although another one is the best now.</summary>
    public bool CanStillDonate(Peer chosen, Peer best)
    {
        // Its process has left the cluster.
        if (peers.Find(chosen.Replica) != chosen)
            return false;
        if (chosen is not { Ready: true, IsReachable: true, IsHeard: true })
            return false;
        return !chosen.Health.IsStuck || best.Health.IsStuck;
    }

    /// <summary>
    /// Counts the peers that should serve before this replica. A complete keyspace comes first, then the one with most
    /// entries, and then the lowest incarnation.
    /// </summary>
    /// <param name="entries">The entries that this replica reports.</param>
    public int CountBetter(long entries) => Candidates().Count(p =>
        (p.Complete, p.Entries, context.Identity.Incarnation)
            .CompareTo((context.Stage.IsComplete, entries, p.Replica)) >= 0);

    /// <summary>Whether a peer has another database of at least this size, which this replica will load.</summary>
    public bool HasLargerSuccessor(long entries)
    {
        // A repair, or a part that an operator has accepted, is compared with that database only once it is served.
        if (context is not { Stage: { IsComplete: false, Salvage: null }, Founding.PartConsent: not Consent.Given })
            return false;
        return peers.All.Where(static p => p is { Complete: true, IsReachable: true, IsHeard: true })
            .Any(p => peers.Registry.DivergesFrom(p.Generation) && p.Entries >= entries);
    }

    /// <summary>Whether some member may still become a donor, or has not been heard yet.</summary>
    public bool MayAnyMemberDonate() => peers.Members.Any(member => MayDonate(member.Key, member.Value));

    /// <summary>Whether a peer has a complete keyspace, or is still reading its folder.</summary>
    public bool HasCompleteCandidate() => Candidates().Any(static p => p.Complete);

    /// <summary>Whether it hears some peers, and none has a copy that it could use, even with a healthy disk.</summary>
    public bool HavePeersLostTheirData()
    {
        var heard = peers.All.Where(static p => p is { IsReachable: true, IsHeard: true }).ToList();
        // With terms, the last leader has nothing to drop, so it can repair the others when it returns.
        var others = peers.Registry.Current.Where(entry => entry.Name != context.Identity.Name);
        if (context.Term is not null && others.Any(entry => !heard.Exists(p => p.Name == entry.Name)))
            return false;
        var copies = heard.Where(p => p.Complete && !peers.HasDivergentHistory(p));
        return heard.Count > 0 && !copies.Any(p => p.Vector.CoversCollected(context.Watermark.Collected));
    }

    private IEnumerable<Peer> Candidates() => peers.All.Where(p => p.IsReachable && HasUsableContents(p));

    private bool MayDonate(string member, OtherMember state)
    {
        var peer = peers.All.FirstOrDefault(p => p.Member == member);
        var silentMs = Math.Min(peer?.Health.StatusAgeMs ?? long.MaxValue, context.ElapsedMs - state.SinceMs);
        // To wait any longer would only keep all replicas waiting.
        if (silentMs >= context.Settings.SilenceMs)
            return false;
        // Its status may be on its way.
        if (peer is null || !state.Reachable)
            return true;
        return peer.Ready && HasUsableContents(peer);
    }

    private int DistanceOfRegistry(Peer peer)
    {
        if (peers.Registrations.IsAgreed(peer.Replica))
            return 0;
        return peers.Registry.IsCurrent(peer.Replica) ? 1 : 2;
    }

    private bool IsWorthAsking(Peer peer)
    {
        // A replica without a keyspace needs any donor. A complete one can do without.
        if (!context.Stage.IsComplete)
            return true;
        return peer.IsHeard && CanCatchUpWith(peer);
    }

    private bool HasUsableContents(Peer peer)
    {
        if (peers.HasDivergentHistory(peer))
            return false;
        return !context.Stage.IsComplete || CanCatchUpWith(peer);
    }

    private bool CanCatchUpWith(Peer peer)
    {
        // It has missed deletions, and gives up its keyspace as soon as another replica serves.
        if (!peer.Vector.CoversCollected(context.Watermark.Collected))
            return false;
        // With a full disk, a peer serves reads but cannot register, and so sends nothing.
        var cannotRegister = context.ElapsedMs - peer.UnregisteredSinceMs >= context.Settings.SilenceMs;
        return !peer.Health.IsStuck && !cannotRegister;
    }
}

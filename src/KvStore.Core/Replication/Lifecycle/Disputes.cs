namespace KvStore.Core.Replication.Lifecycle;

/// <summary>Asks an operator where <see cref="DiscardRule"/> discards neither side, and applies the answer.</summary>
internal sealed class Disputes(
    ReplicaContext context,
    Peers peers,
    StatusBoard board,
    Tail tail,
    Generations generations,
    Divergences divergences,
    Registrar registrar)
{
    /// <inheritdoc cref="Administration.Rival"/>
    public RivalDatabase? Rival => OtherGeneration() ?? OtherHistory();

    // An operator has decided against a peer that is forgotten without a vote, but across a fork that may be mutual.
    private IEnumerable<Peer> Diverged => peers.All.Where(p => p.Divergence is { IsKept: false } divergence
        && divergence.Own == context.Identity.ReplicaId
        && p.IsReachable
        && (peers.Registry.Find(p.ReplicaId) is not { Forgotten: true, IsForgottenByVote: false }
            || CanDropRegistry(p)));

    /// <summary>Holds this replica back while it is on the smaller side of diverged histories.</summary>
    public void Check() => context.Stage.IsDisputed = OtherHistory() is { IsPreferred: true };

    /// <inheritdoc cref="Administration.KeepGeneration"/>
    public string? Keep()
    {
        if (context.Stage.PartConsent == Consent.Asked)
        {
            context.Stage.AcceptPart();
            return null;
        }
        var (rival, diverged) = (generations.FindRival(), Diverged.ToList());
        if (!context.Stage.IsServing && diverged.Count == 0)
            return "This node is still loading; try again when it is ready.";
        if (diverged.Find(p => !CanDropRegistry(p) && MayHaveForgottenSelf(p)) is { } unaware)
            return $"'{unaware.Name}' may have forgotten this node. If this error lasts, run kv keep there, "
                + "and restore the file that this node then sets aside.";
        // Only such a peer itself knows whether it has lost data, or just reports late.
        var behind = peers.All.Where(p => p is { Complete: true, IsHeard: true } && !peers.HasDivergentHistory(p)
            && !p.Vector.CoversCollected(context.Watermark.Collected)).ToList();
        var lost = peers.Registry.Current
            .Where(e => IsReplaced(e) || diverged.Exists(p => p.ReplicaId == e.ReplicaId)).ToList();
        if (rival is null && diverged.Count + behind.Count + lost.Count == 0)
            return "This node sees no second database, so there is nothing to choose.";
        if (rival is { } theirs)
            generations.Replace(theirs.Generation);
        foreach (var peer in diverged.Concat(behind))
            divergences.Overrule(peer);
        registrar.Announce(registrar.Without(lost));
        Check();
        return null;
    }

    // Otherwise the registries merge in the end, and a forgetting is final.
    private static bool CanDropRegistry(Peer peer) =>
        peer is { Divergence.IsFork: true } && Capability.Disputes.IsIn(peer.Protocol.Newest);

    // A peer withholds a registry that has forgotten this one.
    private bool MayHaveForgottenSelf(Peer peer) =>
        peer.Status?.Registry != peers.Registry.Hash
        && (peer.Divergence!.Registry is { } theirs && theirs.Hash == peer.Status?.Registry
            ? theirs.Find(context.Identity.ReplicaId) is { Forgotten: true }
            : peer.Divergence.IsFork || !peers.IsForgotten(peer));

    // Its node runs on another data folder, and this replica is not it.
    private bool IsReplaced(RegisteredReplica entry) =>
        entry.ReplicaId != context.Identity.ReplicaId
        && !peers.All.Any(p => p.ReplicaId == entry.ReplicaId && p.IsHeard)
        && (entry.Name == context.Identity.Name
            || peers.All.Any(p => p is { Complete: true, IsHeard: true } && p.Name == entry.Name));

    private RivalDatabase? OtherGeneration()
    {
        if (generations.FindRival() is not { } theirs)
            return null;
        var own = OwnSide(peers.Registry.FoundedMs);
        var other = new DisputeSide(
            peers.All.Where(p => p.Ready && p.Generation == theirs.Generation && p.IsReachable).Select(Describe),
            theirs.FoundedMs);
        var lead = other.Names.Length - peers.Serving().Count() - (context.Stage.IsServing ? 1 : 0);
        return own.Against(
            other,
            "this cluster has two separately founded databases",
            lead == 0 ? DivergentHistory.IsOlder(theirs, generations.Standing) : lead > 0);
    }

    private RivalDatabase? OtherHistory()
    {
        if (!peers.All.Any(static p => p.Divergence is not null) || Diverged.ToList() is not [_, ..] diverged)
            return null;
        var (own, other) = (OwnSide(foundedMs: 0), new DisputeSide(diverged.Select(Describe), foundedMs: 0));
        return own.Against(
            other,
            "the database has two histories, and each may have writes that the other lacks",
            other.Voters == own.Voters
                ? diverged.Exists(p => !p.Divergence!.IsLater && !peers.IsForgotten(p))
                : other.Voters > own.Voters);
    }

    private DisputeSide OwnSide(long foundedMs) => new(
        peers.All.Where(p => p.Complete && p.IsReachable && !peers.HasDivergentHistory(p)).Select(Describe)
            .Append(new(
                context.Identity.Name,
                GatewayAddress.Of(board.Gateway, context.Identity.Member),
                board.Entries,
                tail.Committed,
                peers.Registry.Find(context.Identity.ReplicaId) is { Votes: true })),
        foundedMs);

    private DisputeNode Describe(Peer peer) => new(
        peer.Name,
        GatewayAddress.Of(peer.Gateway, peer.Member),
        peer.Entries,
        peer.Status?.Applied[IncarnationId.OfCommits(peer.Generation)].Number ?? 0,
        peers.Registry.Find(peer.ReplicaId)?.Votes ?? peer.Status?.Vote.Epoch > 0);
}

namespace KvStore.Core.Replication.Lifecycle;

/// <summary>Asks an operator where <see cref="DiscardRule"/> discards neither side, and applies the answer.</summary>
internal sealed class Disputes(
    ReplicaContext context,
    Peers peers,
    StatusBoard board,
    Tail tail,
    Generations generations,
    Divergences divergences,
    RegistryChanges changes)
{
    /// <inheritdoc cref="Administration.Rival"/>
    public RivalDatabase? Rival => OtherGeneration() ?? OtherHistory();

    // An operator can choose only between two databases that both serve.
    private bool YieldsToOtherGeneration => context.UsesTerms && context.Stage.IsServing;

    private IEnumerable<Peer> Diverged => peers.All.Where(static p => p.IsReachable).Where(IsUndecided);

    /// <summary>Holds this replica back while the other side is preferred: its writes would be set aside.</summary>
    public void Check() => context.Stage.IsDisputed =
        OtherHistory() is { IsPreferred: true }
        || (YieldsToOtherGeneration && OtherGeneration() is { IsPreferred: true });

    /// <inheritdoc cref="Administration.KeepGeneration"/>
    public string? Keep()
    {
        if (context.Founding.PartConsent == Consent.Asked)
        {
            context.Founding.AcceptPart();
            return null;
        }
        var (rival, diverged) = (generations.FindRival(), Diverged.ToList());
        if (!context.Stage.IsServing && diverged.Count == 0)
            return "This node is still loading; try again when it is ready.";
        if (diverged.Find(p => !CanDropRegistry(p) && MayHaveForgottenSelf(p)) is { } unaware)
            return $"'{unaware.Name}' may have forgotten this node. If this error lasts, run kv keep there, "
                + "and restore the file that this node then sets aside.";
        var behind = peers.All.Where(MayHaveMissedDeletions).ToList();
        var lost = peers.Registry.Current
            .Where(e => IsReplaced(e) || diverged.Exists(p => p.ReplicaId == e.ReplicaId)).ToList();
        if (rival is null && diverged.Count + behind.Count + lost.Count == 0)
            return "This node sees no second database, so there is nothing to choose.";
        if (rival is { } theirs)
            generations.Replace(theirs.Generation);
        foreach (var peer in diverged.Concat(behind))
            divergences.Overrule(peer);
        changes.Forget(lost);
        Check();
        return null;
    }

    private bool IsUndecided(Peer peer)
    {
        if (peer.Divergence is not { IsKept: false } divergence || divergence.Own != context.Identity.ReplicaId)
            return false;
        // An operator has decided against such a peer, but across a fork that may be mutual.
        if (peers.Registry.Find(peer.ReplicaId) is { Forgotten: true, IsForgottenByVote: false })
            return CanDropRegistry(peer);
        return true;
    }

    // Only the peer itself knows whether it has lost data, or just reports late.
    private bool MayHaveMissedDeletions(Peer peer)
    {
        if (peer is not { Complete: true, IsHeard: true } || peers.HasDivergentHistory(peer))
            return false;
        return !peer.Vector.CoversCollected(context.Watermark.Collected);
    }

    // Otherwise the registries merge in the end, and a forgetting is final.
    private static bool CanDropRegistry(Peer peer) => peer is { Divergence.IsFork: true };

    private bool MayHaveForgottenSelf(Peer peer)
    {
        var theirHash = peer.Status?.Registry;
        if (theirHash == peers.Registry.Hash)
            return false;
        if (peer.Divergence!.Registry is { } theirs && theirs.Hash == theirHash)
            return theirs.Find(context.Identity.ReplicaId) is { Forgotten: true };
        // A peer withholds a registry that has forgotten this replica.
        return peer.Divergence.IsFork || !peers.IsForgotten(peer);
    }

    // Whether the entry's node now runs on another data folder.
    private bool IsReplaced(RegisteredReplica entry)
    {
        var heard = peers.All.Where(static p => p.IsHeard).ToList();
        if (entry.ReplicaId == context.Identity.ReplicaId || heard.Exists(p => p.ReplicaId == entry.ReplicaId))
            return false;
        return entry.Name == context.Identity.Name || heard.Exists(p => p.Complete && p.Name == entry.Name);
    }

    private RivalDatabase? OtherGeneration()
    {
        if (generations.FindRival() is not { } theirs)
            return null;
        var own = OwnSide(peers.Registry.FoundedMs);
        var serving = peers.All.Where(p => p.IsReachable && p.Serves(theirs.Generation));
        var other = new DisputeSide(serving.Select(Describe), theirs.FoundedMs);
        var (ownCount, otherCount) = (peers.Serving().Count() + (context.Stage.IsServing ? 1 : 0), other.Names.Length);
        var isOlder = DivergentHistory.IsOlder(theirs, generations.Standing);
        var isOlderPreferred = isOlder
            ? IsOlderPreferred(theirs, otherCount, youngerNodes: ownCount)
            : IsOlderPreferred(generations.Standing, ownCount, youngerNodes: otherCount);
        return own.Against(other, "this cluster has two separately founded databases", isOlder == isOlderPreferred);
    }

    // More empty nodes do not take the clients of a working cluster. One stray node of an old one does not either.
    private static bool IsOlderPreferred(GenerationStanding older, int nodes, int youngerNodes) =>
        nodes >= youngerNodes || (nodes > 1 && new Voters(Math.Max(older.Voters, older.Nodes)).IsMajority(nodes));

    private RivalDatabase? OtherHistory()
    {
        // This runs with every tick, and nearly always ends here.
        if (peers.All.All(static p => p.Divergence is null))
            return null;
        if (Diverged.ToList() is not [_, ..] diverged)
            return null;
        var (own, other) = (OwnSide(foundedMs: 0), new DisputeSide(diverged.Select(Describe), foundedMs: 0));
        return own.Against(
            other,
            "the database has two histories, and each may have writes that the other lacks",
            other.Voters == own.Voters ? diverged.Exists(WinsTie) : other.Voters > own.Voters);
    }

    private bool WinsTie(Peer peer) => !peer.Divergence!.IsLater && !peers.IsForgotten(peer);

    private DisputeSide OwnSide(long foundedMs) => new(
        peers.All.Where(p => p is { Complete: true, IsReachable: true } && !peers.HasDivergentHistory(p))
            .Select(Describe)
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

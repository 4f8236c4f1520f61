namespace KvStore.Core.Replication.Lifecycle;

/// <summary>
/// Handles peers of another generation: exchanges standings with them, leaves this generation if it loses
/// (<see cref="DivergentHistory"/>), and takes the operator's choice if neither does.
/// </summary>
internal sealed class Generations(
    ReplicaContext context, Definitions definitions, Peers peers, Origins origins, Rebuild rebuild, Registrar registrar)
{
    // In memory only: a choice that is lost before it takes effect is asked for again.
    private (ulong Kept, ulong Replaced) _choice;

    /// <inheritdoc cref="Administration.Rival"/>
    public RivalDatabase? Rival
    {
        get
        {
            if (FindRival() is not { } theirs)
                return null;
            string[] names = [.. Serving(theirs.Generation).Select(static p => p.Name).Order(StringComparer.Ordinal)];
            var servingHere = peers.Serving().Count() + (context.Stage.IsServing ? 1 : 0);
            return new RivalDatabase(
                names,
                names.Length == servingHere ? DivergentHistory.IsOlder(theirs, Standing) : names.Length > servingHere);
        }
    }

    private GenerationStanding Standing
    {
        get
        {
            var registry = peers.Registry;
            // By name: a node whose disk was replaced is registered twice until its old store is forgotten.
            var nodes = registry.Current.Where(static e => e.Complete)
                .DistinctBy(static e => e.Name, StringComparer.Ordinal).Count();
            var isWritten = rebuild.WasWritten
                || origins.Pending.Last > 0
                || definitions.Current.HasContents
                || peers.Serving().Any(static p => p.Entries > 0);
            return new GenerationStanding(
                registry.Generation,
                registry.FoundedMs,
                nodes,
                context.Settings.LeastVoters,
                isWritten,
                _choice.Kept == registry.Generation ? _choice.Replaced : 0);
        }
    }

    /// <summary>Answers the status of a peer of another generation.</summary>
    public void OnStatus(Peer peer)
    {
        if (context.Stage.IsServing)
            context.Outbox.SendAtOnce(peer.Replica, new GenerationClaim(context.Identity.Incarnation, Standing));
    }

    /// <summary>Leaves this generation if it loses to the peer's.</summary>
    public void OnClaim(GenerationClaim claim)
    {
        if (context.Stage.IsRecovering
            || peers.Find(claim.Replica) is not { Ready: true } peer
            || peer.Generation != claim.Standing.Generation
            || !peers.HasDivergentHistory(peer))
            return;
        peer.Standing = claim.Standing;
        // A replica that is still loading has no say: it follows its donors for as long as it has any.
        var isDiscarded = context.Stage.IsComplete
            ? DivergentHistory.Judge(Standing, claim.Standing) == GenerationVerdict.Discarded
            : !peers.Serving().Any();
        if (isDiscarded)
            registrar.LeaveGeneration($"'{peer.Name}' serves a separately founded database that takes precedence");
    }

    /// <inheritdoc cref="Administration.KeepGeneration"/>
    public string? Keep()
    {
        if (FindRival() is not { } theirs)
            return "This node sees no second database, so there is nothing to choose.";
        if (!context.Stage.IsServing)
            return "This node is still loading; try again when it is ready.";
        _choice = (peers.Registry.Generation, theirs.Generation);
        return null;
    }

    private GenerationStanding? FindRival()
    {
        if (!context.Stage.IsComplete)
            return null;
        foreach (var peer in peers.All)
        {
            if (peer is { Ready: true, Standing: { } theirs }
                && theirs.Generation == peer.Generation
                && peers.HasDivergentHistory(peer)
                && peers.IsReachable(peer)
                && DivergentHistory.Judge(Standing, theirs) == GenerationVerdict.Undecided)
                return theirs;
        }
        return null;
    }

    private IEnumerable<Peer> Serving(ulong generation) =>
        peers.All.Where(p => p.Ready && p.Generation == generation && peers.IsReachable(p));
}

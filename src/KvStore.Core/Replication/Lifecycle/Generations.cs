namespace KvStore.Core.Replication.Lifecycle;

/// <summary>
/// Handles peers of another generation: exchanges standings with them, leaves this generation if it loses
/// (<see cref="DivergentHistory"/>), and takes the operator's choice if neither does.
/// </summary>
internal sealed class Generations(
    ReplicaContext context,
    Definitions definitions,
    Peers peers,
    Origins origins,
    Rebuild rebuild,
    Registrar registrar,
    LoadRollback rollback)
{
    // In memory only: a choice that is lost before it takes effect is asked for again.
    private (ulong Kept, ulong Replaced) _choice;

    // Its damaged files may have the last copy of this generation, unless it has given that up.
    private bool IsRepairing =>
        context.Stage.NeedsDonor && peers.Registry.Find(context.Identity.ReplicaId) is { Forgotten: false };

    public GenerationStanding Standing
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
                context.LeastVoters,
                isWritten,
                _choice.Kept == registry.Generation ? _choice.Replaced : 0)
            {
                HasCommits = origins.AppliedOf(IncarnationId.OfCommits(registry.Generation)) > 0,
            };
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
            || !peers.Registry.DivergesFrom(peer.Generation))
            return;
        var commits = peer.Status?.Applied[IncarnationId.OfCommits(peer.Generation)].Number;
        var theirs = claim.Standing with { HasCommits = commits > 0 };
        peer.Standing = theirs;
        // With accepted damage it looks empty until its intact records are merged, which needs no donor.
        if (context.Stage is { Salvage.Origins.Count: > 0, NeedsDonor: false })
            return;
        // A replica that is still loading has no say: it follows its donors for as long as it has any.
        var evidence = context.Stage.IsComplete
            ? DivergentHistory.Against(Standing, theirs)
            : new() { IsAccidental = !peers.Serving().Any() && !IsRepairing };
        // Loading another database would destroy the last copy of this one, so that is restored and set aside first.
        if (evidence.IsAccidental && context.Stage is { CanRollBack: true, Salvage: null })
        {
            rollback.Begin();
            return;
        }
        if (evidence.IsChosen)
            context.Stage.ChosenCopy = peer.Name;
        registrar.LeaveGeneration(
            evidence, $"'{peer.Name}' serves a separately founded database that takes precedence");
    }

    /// <summary>Takes an operator's choice of this generation over another.</summary>
    public void Replace(ulong generation) => _choice = (peers.Registry.Generation, generation);

    /// <summary>A generation that neither replaces this one nor yields to it; null for none.</summary>
    public GenerationStanding? FindRival()
    {
        if (!context.Stage.IsComplete)
            return null;
        foreach (var peer in peers.All)
        {
            if (peer is { Ready: true, Standing: { } theirs }
                && theirs.Generation == peer.Generation
                && peers.Registry.DivergesFrom(peer.Generation)
                && peer.IsReachable
                && DivergentHistory.Judge(Standing, theirs) == GenerationVerdict.Undecided)
                return theirs;
        }
        return null;
    }
}

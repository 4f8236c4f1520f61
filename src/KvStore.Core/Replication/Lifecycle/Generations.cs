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
            var replaced = _choice.Kept == registry.Generation ? _choice.Replaced : 0;
            return new(registry.Generation, registry.FoundedMs, nodes, context.LeastVoters, IsWritten, replaced)
            {
                HasCommits = origins.AppliedOf(IncarnationId.OfCommits(registry.Generation)) > 0,
            };
        }
    }

    private bool IsWritten
    {
        get
        {
            if (rebuild.WasWritten || origins.Pending.Last > 0)
                return true;
            return definitions.Current.HasContents || peers.Serving().Any(static p => p.Entries > 0);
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
        if (context.Stage.IsRecovering)
            return;
        if (peers.Find(claim.Replica) is not { } peer || !ServesOther(peer, claim.Standing))
            return;
        var commits = peer.Status?.Applied[IncarnationId.OfCommits(peer.Generation)].Number;
        var theirs = claim.Standing with { HasCommits = commits > 0 };
        peer.Standing = theirs;
        // With accepted damage it looks empty until its intact records are merged, which needs no donor.
        if (context.Stage is { Salvage.Origins.Count: > 0, NeedsDonor: false })
            return;
        var finding = Compare(theirs);
        if (finding.IsChosen)
            context.Founding.OnChosen(peer.Name);
        var plan = registrar.PlanFor(finding);
        if (plan is DiscardPlan.RollBack)
            rollback.Begin();
        if (plan is DiscardPlan.Rebuild)
        {
            registrar.LeaveGeneration(
                finding, $"'{peer.Name}' serves a separately founded database that takes precedence");
        }
    }

    /// <summary>Takes an operator's choice of this generation over another.</summary>
    public void Replace(ulong generation) => _choice = (peers.Registry.Generation, generation);

    /// <summary>A generation that neither replaces this one nor yields to it; null for none.</summary>
    public GenerationStanding? FindRival()
    {
        if (!context.Stage.IsComplete)
            return null;
        foreach (var peer in peers.All.Where(static p => p.IsReachable))
        {
            if (peer.Standing is not { } theirs || !ServesOther(peer, theirs))
                continue;
            if (DivergentHistory.Judge(Standing, theirs) == GenerationVerdict.Undecided)
                return theirs;
        }
        return null;
    }

    // Whether a peer still serves the generation of its claim, and that is not this replica's.
    private bool ServesOther(Peer peer, GenerationStanding claimed) =>
        peer.Serves(claimed.Generation) && peers.Registry.DivergesFrom(peer.Generation);

    private Finding.OtherDatabase Compare(GenerationStanding theirs)
    {
        if (context.Stage.IsComplete)
            return DivergentHistory.Against(Standing, theirs);
        // A replica that is still loading has no say: it follows its donors for as long as it has any.
        return new() { HasNoDonor = !peers.Serving().Any() && !IsRepairing };
    }
}

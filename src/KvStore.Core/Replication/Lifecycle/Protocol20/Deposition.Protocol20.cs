namespace KvStore.Core.Replication.Lifecycle;

/// <content>
/// The boundaries that no term has decided. This replica lifts one if it cannot drop the writes beyond it. The head of
/// Boundaries.Protocol20.cs has the protocol.
/// </content>
internal sealed partial class Deposition
{
    /// <summary>True while a successor may yet record a boundary before an earlier process's last writes.</summary>
    public bool AwaitsBoundary
    {
        get
        {
            if (context.CopyPromise is not { Origin: var origin } || context.UsesTerms)
                return false;
            var live = peers.All.Where(peers.IsLive).ToList();
            if (live.Count == 0 || live.Exists(static peer => peer.Status!.Leader.IsActive))
                return false;
            return live.TrueForAll(peer => peer.Vector[origin].Number < stream.Origins.AppliedOf(origin));
        }
    }

    // A proposal is only for its claimant and that one's followers.
    private void AdoptProtocol20Boundaries(ReplicaStatus status)
    {
        foreach (var boundary in status.Boundaries.Where(static b => !Boundaries.IsProposal(b)))
            Boundaries.Merge(boundary);
    }

    private void ReviewProtocol20Boundaries()
    {
        // It has left the election, and a proposal would keep it from loading.
        if (!context.Stage.IsServing)
            Boundaries.Proposals.ForEach(Boundaries.Lift);
        if (context.Stage is { Truncation: { } running, IsPartlyTruncated: false } && MayCoverLastCopy(running.Origin))
            KeepWrites();
    }

    private void HeedProtocol20Boundaries()
    {
        foreach (var boundary in Boundaries.All)
        {
            if (boundary.Phase == BoundaryPhase.Recorded && context.Stage.Truncation is null)
                HeedOrLift(boundary);
        }
    }

    private void HeedOrLift(Boundary boundary)
    {
        var tail = stream.Origins.CountBeyond(boundary);
        // Only a log that is whole, and that has the promise, can show that.
        var isUnacknowledged = context.Stage.Salvage is null && stream.CopyWait.IsUnacknowledgedBeyond(boundary);
        if (tail > 0 && !isUnacknowledged && !Boundaries.IsDecided(boundary.Origin))
            Lift(boundary);
        else
            Heed(boundary);
    }

    private void KeepProtocol20Writes(IncarnationId origin)
    {
        if (Boundaries.Of(origin) is { } boundary)
            Lift(boundary);
        // No vector says what it lacks, so the keyspace must not pass for a complete one of its generation.
        if (context.Stage.IsPartlyTruncated)
            context.Stage.Rebuild();
        context.Stage.EndTruncation();
    }

    // A write of another origin that a dropped one has replaced must come back from a peer, or from the backlog.
    private bool MayCoverLastCopy(IncarnationId dropped)
    {
        if (Boundaries.IsDecided(dropped))
            return false;
        var live = peers.All.Where(peers.IsLive).ToList();
        // Until the next leader is heard, an unheard peer may have everything.
        if (!live.Exists(Candidates.Claims))
            return false;
        foreach (var (origin, held) in stream.Origins.Vector().Where(mark => mark.Key != dropped))
        {
            // A peer has its own writes, even if its last status is older.
            if (live.Exists(peer => peer.Replica == origin))
                continue;
            var available = live.Max(peer => Math.Max(peer.Vector[origin].Number, CollectedAt(peer, origin)));
            if (available < held.Number && !stream.Backlog.From(origin, available + 1).Any())
                return true;
        }
        return false;
    }

    private static long CollectedAt(Peer peer, IncarnationId origin) => peer.Status!.Collected[origin].Number;

    private void Lift(Boundary boundary) =>
        Boundaries.Lift(boundary with { End = new(stream.Origins.HighestOf(boundary.Origin), Clock: 0) });
}

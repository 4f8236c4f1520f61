namespace KvStore.Core.Replication.Lifecycle;

/// <summary>
/// Decides what becomes of this replica's writes beyond a recorded boundary: it drops them, or at protocol 20 may lift
/// the boundary. The head of Boundaries.cs has the protocol.
/// </summary>
internal sealed class Deposition(
    ReplicaContext context, Peers peers, MutationStream stream, SyncReceiver receiver, Rebuild rebuild)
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

    private Boundaries Boundaries => stream.Origins.Boundaries;

    // A successor will end this leader's stream, so the writes that follow need numbers of their own.
    private bool IsStreamOrphaned =>
        context.Term?.Leader == context.Identity.Incarnation && context.NeedsMajority && peers.Health.HasLostMajority;

    /// <summary>Takes the boundaries of the peers' last statuses, and acts on them.</summary>
    /// <param name="admitted">A registry that this replica is about to merge; null for none.</param>
    public void Review(RegistryUpdate? admitted = null)
    {
        if (context.Stage.IsRecovering)
            return;
        foreach (var peer in peers.All)
        {
            if (peer.Status is not { } status || peers.HasDivergentHistory(peer))
                continue;
            Adopt(status);
            if (status.Term is { } record && IsOfThisHistory(status, admitted))
                Boundaries.Adopt(record);
        }
        // It has left the election, and a proposal would keep it from loading.
        if (!context.Stage.IsServing)
            Boundaries.Proposals.ForEach(Boundaries.Lift);
        if (context.Stage is { Truncation: { } running, IsPartlyTruncated: false } && MayCoverLastCopy(running.Origin))
            KeepWrites();
        if (context.Stage is not { IsComplete: true, Truncation: null })
            return;
        foreach (var boundary in Boundaries.Decided.Concat(Boundaries.All))
        {
            if (boundary.Phase == BoundaryPhase.Recorded && context.Stage.Truncation is null)
                Heed(boundary);
        }
        CorruptStateException.ThrowUnless(
            !context.Stage.IsServing || Boundaries.Decided.All(boundary => stream.Origins.CountBeyond(boundary) == 0),
            "This replica serves writes beyond a boundary.");
        if (IsStreamOrphaned)
            rebuild.BeginIncarnation();
    }

    /// <summary>Keeps the writes that it was to drop, because no peer can repair their keys.</summary>
    public void KeepWrites()
    {
        if (context.Stage.Truncation is not { } truncation)
            return;
        var isDecided = Boundaries.IsDecided(truncation.Origin);
        if (!isDecided && Boundaries.Of(truncation.Origin) is { } boundary)
            Lift(boundary);
        // No vector says what it lacks, so the keyspace must not pass for a complete one of its generation.
        if (context.Stage.IsPartlyTruncated || isDecided)
            context.Stage.Rebuild();
        context.Stage.EndTruncation();
        // Another replica may be the first to found a generation, and this one would then load that.
        if (isDecided && rebuild.CanBackUp)
            context.Stage.BeginSetAside();
    }

    // A proposal is only for its claimant and that one's followers.
    private void Adopt(ReplicaStatus status)
    {
        foreach (var boundary in status.Boundaries.Where(static b => !Boundaries.IsProposal(b)))
            Boundaries.Merge(boundary);
    }

    // The boundaries of a fork would drop acknowledged writes. Registries merge only where no fork was found, and a
    // replica without data may be between the two sides.
    private bool IsOfThisHistory(ReplicaStatus status, RegistryUpdate? admitted)
    {
        if (!status.Complete)
            return false;
        if (status.Registry == peers.Registry.Hash)
            return true;
        return context.Stage.HasHistory && admitted is not null
            && (status.Replica == admitted.Replica || status.Registry == admitted.Registry.Hash);
    }

    private void Heed(Boundary boundary)
    {
        var tail = stream.Origins.CountBeyond(boundary);
        // Only a log that is whole, and that has the promise, can show that.
        var isUnacknowledged = context.Stage.Salvage is null && stream.CopyWait.IsUnacknowledgedBeyond(boundary);
        if (tail > 0 && !isUnacknowledged && !Boundaries.IsDecided(boundary.Origin))
        {
            Lift(boundary);
            return;
        }
        // Its numbers end at the boundary, and the requests that were sent to it must not run any more.
        if (boundary.Origin == context.Identity.Incarnation)
            rebuild.BeginIncarnation();
        if (tail > 0)
            BeginTruncation(boundary, tail);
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

    private void BeginTruncation(Boundary boundary, long tail)
    {
        context.Counters.Truncated += tail;
        context.Counters.Lost += tail;
        receiver.Abandon();
        context.Stage.BeginTruncation(new(boundary.Origin, boundary.End, IsLast: false, Names: [])
        {
            KeepsLocalWrites = Boundaries.IsDecided(boundary.Origin),
        });
        if (boundary.FollowsPowerCut && rebuild.CanBackUp)
            context.Stage.BeginSetAside();
        context.NeedsTick = true;
    }
}

namespace KvStore.Core.Replication.Lifecycle;

/// <summary>Drops this replica's writes beyond a boundary. The head of Boundaries.cs has the protocol.</summary>
internal sealed partial class Deposition(
    ReplicaContext context, Peers peers, MutationStream stream, SyncReceiver receiver, Rebuild rebuild)
{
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
            AdoptProtocol20Boundaries(status);
            if (status.Term is { } record && IsOfThisHistory(status, admitted))
                Boundaries.Adopt(record);
        }
        ReviewProtocol20Boundaries();
        if (context.Stage is not { IsComplete: true, Truncation: null })
            return;
        foreach (var boundary in Boundaries.Decided)
        {
            if (context.Stage.Truncation is null)
                Heed(boundary);
        }
        HeedProtocol20Boundaries();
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
        if (!Boundaries.IsDecided(truncation.Origin))
        {
            KeepProtocol20Writes(truncation.Origin);
            return;
        }
        // No vector says what it lacks, so the keyspace must not pass for a complete one of its generation.
        context.Stage.Rebuild();
        context.Stage.EndTruncation();
        // Another replica may be the first to found a generation, and this one would then load that.
        if (rebuild.CanBackUp)
            context.Stage.BeginSetAside();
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
        // Its numbers end at the boundary, and the requests that were sent to it must not run any more.
        if (boundary.Origin == context.Identity.Incarnation)
            rebuild.BeginIncarnation();
        if (tail > 0)
            BeginTruncation(boundary, tail);
    }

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

namespace KvStore.Core.Replication.Lifecycle;

/// <summary>
/// Takes a replica from its start to serving, and through a rejoin: it registers, loads or catches up, and discards
/// its data if the peers' statuses show that it was forgotten or has another history.
/// </summary>
/// <remarks>
/// Invariants: a replica is registered before it loads, and serves only a complete keyspace under a current slot map.
/// </remarks>
internal sealed class ReplicaLife(
    ReplicaContext context,
    Definitions definitions,
    Peers peers,
    MutationStream stream,
    TombstoneCollector collector,
    Contents contents,
    Repairs repairs,
    Quorum quorum,
    StatusBoard board,
    Groups groups,
    Returns returns)
{
    public Registrar Registrar { get; } = new(context, peers, board, repairs.Receiver, returns, quorum.Roll);

    public Bootstrap Bootstrap =>
        field ??= new(context, peers, contents, board, repairs.Receiver, Registrar, returns, stream, groups);

    public Generations Generations =>
        field ??= new(context, definitions, peers, stream.Origins, returns.Rebuild, Registrar);

    public CommitForks Forks => field ??= new(context, peers.Registrations, peers, stream.Origins, Registrar);

    /// <summary>
    /// Takes in a status; false where it changes nothing, since it is of no peer, or of one with another history.
    /// </summary>
    public bool Receive(ReplicaStatus status)
    {
        if (peers.Learn(status, out var replaced) is not { } peer)
            return false;
        foreach (var replica in replaced)
            stream.Origins.RemoveUnwritten(replica);
        // A late status from when the peer was loading would depose it as leader.
        if (peer.Ready && !status.Ready && status.Leader.Sequence < peer.Leader.Sequence)
            return false;
        var before = peer.Vector;
        var isNews = context.ElapsedMs - peer.HeardMs >= context.Settings.StatusIntervalMs / 2;
        var hasBegun = status.Ready && !peer.Ready;
        peer.Note(status);
        peers.Guard.Note(peer, status);
        peer.HeardMs = context.ElapsedMs;
        peer.IsDeaf = status.Unheard.Contains(context.Identity.Incarnation);
        if (Forks.Rejects(peer))
            return false;
        if (peers.HasDivergentHistory(peer))
        {
            Generations.OnStatus(peer);
            return false;
        }
        // A status comes twice a second, and a published copy may come right behind it: that one says nothing about
        // what is late.
        if (isNews)
            stream.NoteMissed(before, status.Applied);
        if (context.Stage.IsServing && hasBegun)
            peer.ScheduleSync(SyncSessionReason.Returned);
        stream.Origins.Observe(status);
        stream.NoteAcknowledged(peer, status.Applied[context.Identity.Incarnation].Number);
        Register(peer, status);
        if (collector.OnCollected(status) is { } loss)
            Registrar.BeginRebuild(loss);
        return true;
    }

    public void Receive(RelayedStatus relayed) => peers.Registrations.NoteRelayed(relayed);

    private void Register(Peer peer, ReplicaStatus status)
    {
        Registrar.Answer(status);
        definitions.Answer(status);
        if (peers.Registrations.Note(status, out var before))
        {
            collector.Closer.ScheduleSyncBeyondGaps(peer, status, before?.Status);
            // One that loads may hold what it took before it was registered here, and gives that up.
            if (status.Registry == peers.Registry.Hash && status.Complete)
                stream.NoteClosed(status.Applied);
        }
        peer.UnregisteredSinceMs = peer.Ready && !peers.Registry.IsCurrent(peer.Replica)
            ? peer.UnregisteredSinceMs ?? context.ElapsedMs
            : null;
    }
}

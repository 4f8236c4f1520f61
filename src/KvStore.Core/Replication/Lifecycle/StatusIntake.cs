namespace KvStore.Core.Replication.Lifecycle;

/// <summary>
/// Tells every part what a peer's status says for it, in the order in which they build on each other.
/// </summary>
internal sealed class StatusIntake(
    ReplicaContext context,
    ReplicaStage lifecycle,
    Registrations registrations,
    Registrar registrar,
    Generations generations,
    CommitForks forks,
    ReplicatedUsers users,
    Peers peers,
    WriteGuard guard,
    Origins origins,
    MutationStream stream,
    OriginCloser closer,
    TombstoneCollector collector)
{
    /// <summary>
    /// Takes in a status; false where it changes nothing, since it is of no peer, or of one with another history.
    /// </summary>
    public bool Receive(ReplicaStatus status)
    {
        if (peers.Learn(status, out var replaced) is not { } peer)
            return false;
        foreach (var replica in replaced)
            origins.RemoveUnwritten(replica);
        // A late status from when the peer was loading would depose it as leader.
        if (peer.Ready && !status.Ready && status.Leader.Sequence < peer.Leader.Sequence)
            return false;
        var before = peer.Vector;
        var isNews = context.ElapsedMs - peer.HeardMs >= context.Settings.StatusIntervalMs / 2;
        var hasBegun = status.Ready && !peer.Ready;
        peer.Note(status);
        guard.Note(peer, status);
        peer.HeardMs = context.ElapsedMs;
        peer.IsDeaf = status.Unheard.Contains(context.Identity.Incarnation);
        if (forks.Rejects(peer))
            return false;
        if (peers.HasDivergentHistory(peer))
        {
            generations.OnStatus(peer);
            return false;
        }
        // A status comes twice a second, and a published copy may come right behind it: that one says nothing about
        // what is late.
        if (isNews)
            stream.NoteMissed(before, status.Applied);
        if (lifecycle.IsServing && hasBegun)
            peer.ScheduleSync(SyncSessionReason.Returned);
        origins.Observe(status);
        stream.NoteAcknowledged(peer, status.Applied[context.Identity.Incarnation].Number);
        Register(peer, status);
        if (collector.OnCollected(status) is { } loss)
            registrar.BeginRebuild(loss);
        return true;
    }

    public void Receive(RelayedStatus relayed) => registrations.NoteRelayed(relayed);

    private void Register(Peer peer, ReplicaStatus status)
    {
        registrar.Answer(status);
        users.Answer(status);
        if (registrations.Note(status, out var before))
        {
            closer.ScheduleSyncBeyondGaps(peer, status, before?.Status);
            // One that loads may hold what it took before it was registered here, and gives that up.
            if (status.Registry == registrations.Registry.Hash && status.Complete)
                stream.NoteClosed(status.Applied);
        }
        peer.UnregisteredSinceMs = peer.Ready && !registrations.Registry.IsCurrent(peer.Replica)
            ? peer.UnregisteredSinceMs ?? context.ElapsedMs
            : null;
    }
}

namespace KvStore.Core.Replication.Lifecycle;

// A replica answers LOADING until it serves. It goes through these states:
//
// 1. Recovering. It reads its snapshot and its log. With complete contents, it goes on at step 4.
// 2. Joining. It registers, and waits for a donor.
// 3. Loading. It loads everything from a donor, and applies live mutations meanwhile.
// 4. Catching up. It backfills or compares until it has what a peer had when it was asked.
// 5. Serving. After a cold start of all nodes, the complete replica with the most entries serves first (Bootstrap).
//
// A rebuild discards the contents, and goes back to step 2 under a new identity (Rebuild). It can begin in any state,
// and only DiscardRule allows it. The replica may have the only copy of a write, so before it loads, it sets its
// contents aside in a synced backup. After a crash in between, recovery finds contents that are neither complete nor
// part of a transfer, and writes the backup unless it exists. A replica that the voters forgot keeps less (Merge),
// because a majority is known to have the rest.
//
// A load keeps the old contents in the data folder until it is complete. If no node can finish it, the replica goes
// back to them (LoadRollback). One that has no old contents serves its part only on an operator's command.
//
// If no reachable replica serves or has contents, an empty one founds a generation, which is named after its
// incarnation. DivergentHistory decides what happens when two generations meet.

/// <summary>
/// Takes a replica through each <see cref="LifecycleState"/>. A node that was forgotten rejoins like this:
/// <list type="number">
/// <item>A peer answers its status with the registry (<see cref="OnRegistry"/>). It logs its vote, and holds the writes
/// that the majority lacks (<see cref="Returns.Prepare"/>).</item>
/// <item>It stops serving, and takes a new identity (<see cref="Registrar.TryRebuild"/>).</item>
/// <item>Like any new replica, it registers and loads a donor's keyspace (<see cref="Bootstrap.Load"/>).</item>
/// <item>It merges the held writes, and serves (<see cref="Bootstrap.BecomeReady"/>).</item>
/// <item>It takes its vote back (<see cref="Registrar.TakeVote"/>).</item>
/// </list>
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
    Repairs repairs,
    Quorum quorum,
    StatusBoard board,
    Groups groups,
    Returns returns,
    ReplicaRecovery recovery)
{
    public Registrar Registrar { get; } = new(context, peers, board, repairs.Receiver, returns, quorum.Roll);

    public LoadRollback Rollback => field ??= new(context, returns, Registrar, recovery);

    public Bootstrap Bootstrap => field ??= new(
        context, definitions, peers, board, repairs.Receiver, Registrar, Rollback, returns, stream, groups);

    public Generations Generations =>
        field ??= new(context, definitions, peers, stream.Origins, returns.Rebuild, Registrar, Rollback);

    public Divergences Divergences => field ??= new(context, peers, stream.Origins, board, repairs.Receiver, Registrar);

    public Disputes Disputes => field ??= new(context, peers, board, quorum.Tail, Generations, Divergences, Registrar);

    private VoterSetting VoterSetting => field ??= new(context, peers, quorum.Tail, returns.Rebuild, groups);

    public void Tick()
    {
        Divergences.Tick();
        if (VoterSetting.Apply() is { } registry)
            Registrar.Announce(registry);
        Disputes.Check();
        if (context.Stage.IsServing)
            Registrar.EnsureRegistered();
        else
            Bootstrap.Load();
        Registrar.ForgetPredecessors();
        Registrar.TakeVote(quorum.Electorate, quorum.Reserved);
    }

    public void OnStatus(ReplicaStatus status)
    {
        var wasHeard = peers.Find(status.Replica) is { IsHeard: true };
        if (!TryNote(status))
            return;
        Load();
        // The peer has dropped any status that came before it saw this member, or that called it unheard.
        if (!wasHeard)
            board.Send();
        stream.Backfills.RequestAll();
    }

    public void OnRegistry(RegistryUpdate update, Upgrades upgrades)
    {
        // Logged before the registry, after which a restart could not tell any more.
        if (quorum.Electorate.IsLossShownBy(update.Registry))
        {
            quorum.Electorate.Forget();
            groups.LoseVotes();
        }
        quorum.Reserved.OnRegistry(update.Registry);
        if (!Registrar.OnUpdate(update))
            return;
        upgrades.FollowPeers();
        Load();
        // Little goes on between replicas until each has said that it knows the same registry.
        board.Send();
    }

    public void CompareHistories(PeerMessage message)
    {
        if (message is GenerationClaim claim)
            Generations.OnClaim(claim);
        else if (message is TermHistory history)
            Divergences.OnHistory(history);
        else if (message is ForkNotice notice)
            Divergences.OnNotice(notice);
    }

    /// <summary>A completed session of anti-entropy may let this replica serve or vote.</summary>
    public void OnCompleted(SyncSession session)
    {
        Divergences.Terms.OnCompleted(session);
        quorum.Electorate.OnCompleted(session);
        Bootstrap.BecomeReady();
        repairs.Receiver.InviteIfMore(session);
        stream.Backfills.RequestAll();
        repairs.Scheduler.StartDue();
    }

    private void Load()
    {
        if (context.Stage.IsServing)
            return;
        Disputes.Check();
        Bootstrap.Load();
    }

    // False if the status is outdated, of no peer, or of one with another history.
    private bool TryNote(ReplicaStatus status)
    {
        if (peers.Learn(status, out var replaced) is not { } peer)
            return false;
        foreach (var replica in replaced)
            stream.Origins.RemoveUnwritten(replica);
        // A late status from when the peer was loading would depose it as leader.
        if (peer.Ready && !status.Ready && status.Leader.Sequence < peer.Leader.Sequence)
            return false;
        var before = peer.Vector;
        var isNews = peer.Health.StatusAgeMs >= context.Settings.StatusIntervalMs / 2;
        var hasBegun = status.Ready && !peer.Ready;
        peer.Note(status, context.Time.WallMs);
        peer.Identity.OnStatus(status, context);
        var isRejected = Divergences.Rejects(peer, status);
        peers.Health.OnStatus(status, isOfThisDatabase: !peers.HasDivergentHistory(peer));
        if (isRejected)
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
            peer.Sync.Schedule(SyncSessionReason.Returned);
        stream.Origins.Observe(status);
        stream.NoteAcknowledged(peer, status.Applied[context.Identity.Incarnation].Number);
        Register(peer, status);
        // A repair has kept its files. Under a new identity it could not merge them.
        if (context.Stage.Salvage is not null && !collector.TryAdopt(status))
        {
            repairs.Receiver.Abandon();
            returns.Rebuild.ClearContents();
        }
        if (!collector.TryAdopt(status))
            Divergences.OnMissedDeletions(peer);
        return true;
    }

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

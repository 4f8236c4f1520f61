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
// and only DiscardRule allows it. The replica may have the only copy of a write, so it usually sets its contents aside
// in a synced backup before it loads. After a crash in between, recovery finds contents that are neither complete nor
// part of a transfer, and writes the backup unless it exists. It keeps less if the voters forgot it (Merge).
//
// A lost leader goes back only to step 4, to drop the writes that nobody was told of (Deposition).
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
/// <item>It takes its vote back (<see cref="RegistryChanges.TakeVote"/>).</item>
/// </list>
/// </summary>
/// <remarks>
/// Invariants: a replica is registered before it loads, and serves only a complete keyspace under a current slot map.
/// </remarks>
internal sealed class ReplicaLife
{
    private readonly ReplicaContext _context;
    private readonly Definitions _definitions;
    private readonly Peers _peers;
    private readonly MutationStream _stream;
    private readonly TombstoneCollector _collector;
    private readonly Repairs _repairs;
    private readonly Quorum _quorum;
    private readonly StatusBoard _board;
    private readonly Groups _groups;
    private readonly Returns _returns;
    private readonly VoterSetting _voterSetting;
    private readonly Deposition _deposition;

    public ReplicaLife(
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
        LogItemSink recovery)
    {
        (_context, _definitions, _peers, _stream, _collector) = (context, definitions, peers, stream, collector);
        (_repairs, _quorum, _board, _groups, _returns) = (repairs, quorum, board, groups, returns);
        Registrar = new(context, peers, board, repairs.Receiver, returns, quorum.Roll);
        Changes = new(context, peers, quorum.Roll, Registrar);
        Rollback = new(context, returns, Registrar, recovery);
        _deposition = new(context, peers, stream, repairs.Receiver, returns.Rebuild);
        Bootstrap = new(
            context, definitions, peers, board, repairs.Receiver, Registrar, Rollback, returns, _deposition, stream,
            groups);
        Generations = new(context, definitions, peers, stream.Origins, returns.Rebuild, Registrar, Rollback);
        Divergences = new(context, peers, stream.Origins, board, repairs.Receiver, Registrar);
        Disputes = new(context, peers, board, quorum.Tail, Generations, Divergences, Changes);
        _voterSetting = new(context, peers, quorum.Tail, returns.Rebuild, groups);
    }

    public Registrar Registrar { get; }

    public RegistryChanges Changes { get; }

    public LoadRollback Rollback { get; }

    public Bootstrap Bootstrap { get; }

    public Generations Generations { get; }

    public Divergences Divergences { get; }

    public Disputes Disputes { get; }

    public void Tick()
    {
        Divergences.Tick();
        _deposition.Review();
        if (_voterSetting.Apply() is { } registry)
            Registrar.Announce(registry);
        Disputes.Check();
        if (_context.Stage.IsServing)
            Registrar.EnsureRegistered();
        else
            Bootstrap.Load();
        Changes.ForgetPredecessors();
        Changes.TakeVote(_quorum.Electorate, _quorum.Reserved);
    }

    public void OnStatus(ReplicaStatus status)
    {
        var wasHeard = _peers.Find(status.Replica) is { IsHeard: true };
        if (!TryNote(status))
            return;
        Load();
        // The peer has dropped any status that came before it saw this member, or that called it unheard.
        if (!wasHeard)
            _board.Send();
        _stream.Backfills.RequestAll();
    }

    public void OnRegistry(RegistryUpdate update, Upgrades upgrades)
    {
        ReviewBoundaries(update);
        // Logged before the registry, after which a restart could not tell any more.
        if (_quorum.Electorate.IsLossShownBy(update.Registry))
        {
            _quorum.Electorate.Forget();
            _groups.LoseVotes();
        }
        _quorum.Reserved.OnRegistry(update.Registry);
        if (!Registrar.OnUpdate(update))
            return;
        upgrades.FollowPeers();
        Load();
        // Replicas exchange little until each has reported the same registry.
        _board.Send();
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
        _quorum.Electorate.OnCompleted(session);
        // A truncation may need another session.
        if (_context.Stage.Truncation is null)
            Bootstrap.BecomeReady();
        else
            Bootstrap.Load();
        _repairs.Receiver.InviteIfMore(session);
        _stream.Backfills.RequestAll();
        _repairs.Scheduler.StartDue();
    }

    private void Load()
    {
        if (_context.Stage.IsServing)
            return;
        _deposition.Review();
        Disputes.Check();
        Bootstrap.Load();
    }

    private void ReviewBoundaries(RegistryUpdate? admitted)
    {
        _deposition.Review(admitted);
        // A boundary may have made it another incarnation, which would refuse writes until the next tick.
        if (_context.Stage.IsServing && !_peers.Registrations.HasRegistered)
            Registrar.EnsureRegistered();
    }

    // False if the status is outdated, of no peer, or of one with another history.
    private bool TryNote(ReplicaStatus status)
    {
        if (_peers.Learn(status, out var replaced) is not { } peer)
            return false;
        foreach (var replica in replaced)
            _stream.Origins.RemoveUnwritten(replica);
        // A late status from when the peer was loading would depose it as leader.
        var isOlder = status.Leader.Sequence < peer.Leader.Sequence;
        var hasStopped = peer.Ready && !status.Ready;
        if (hasStopped && isOlder)
            return false;
        var hasBegun = status.Ready && !peer.Ready;
        peer.Note(status, _context.Time.WallMs);
        peer.Identity.OnStatus(status, _context);
        var isRejected = Divergences.Rejects(peer, status);
        _peers.Health.OnStatus(status, isOfThisDatabase: !_peers.HasDivergentHistory(peer));
        if (isRejected)
            return false;
        if (_peers.HasDivergentHistory(peer))
        {
            Generations.OnStatus(peer);
            return false;
        }
        _board.AnswerIfOutdated(status);
        ReviewBoundaries(admitted: null);
        NoteMissed(peer, status);
        if (_context.Stage.IsServing && hasBegun)
            peer.Sync.Schedule(SyncSessionReason.Returned);
        _stream.Origins.Observe(status);
        _stream.NoteAcknowledged(peer, status.Applied[_context.Identity.Incarnation].Number);
        Register(peer, status);
        // A repair has kept its files. Under a new identity it could not merge them.
        if (_context.Stage.Salvage is not null && !_collector.TryAdopt(status))
        {
            _repairs.Receiver.Abandon();
            if (_context.Stage.IsServing)
                _context.Stage.Rebuild();
            _returns.Rebuild.ClearContents();
        }
        if (!_collector.TryAdopt(status))
            Divergences.OnMissedDeletions(peer);
        return true;
    }

    // A status right after another does not show that any mutation is late. In an election, all follow that closely.
    private void NoteMissed(Peer peer, ReplicaStatus status)
    {
        var (before, atMs) = peer.Progress.Compared;
        if (_context.ElapsedMs - atMs < _context.Settings.StatusIntervalMs / 2)
            return;
        _stream.NoteMissed(before, status.Applied);
        peer.Progress.Compared = (status.Applied, _context.ElapsedMs);
    }

    private void Register(Peer peer, ReplicaStatus status)
    {
        Registrar.Answer(status);
        _definitions.Answer(status);
        if (_peers.Registrations.Note(status, out var before))
        {
            _collector.Closer.ScheduleSyncBeyondGaps(peer, status, before?.Status);
            // A loading peer may have mutations from before it was registered here, which it will give up.
            if (status.Registry == _peers.Registry.Hash && status.Complete)
                _stream.NoteClosed(status.Applied);
        }
        if (peer.Ready && !_peers.Registry.IsCurrent(peer.Replica))
            peer.UnregisteredSinceMs ??= _context.ElapsedMs;
        else
            peer.UnregisteredSinceMs = null;
    }
}

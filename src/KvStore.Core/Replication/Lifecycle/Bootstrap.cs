namespace KvStore.Core.Replication.Lifecycle;

/// <summary>
/// Takes a replica from its start to its first answer. One without data loads a peer's keyspace. One with a complete
/// keyspace fetches only what it has missed. If no replica serves, the one with the best keyspace begins.
/// </summary>
internal sealed class Bootstrap(
    ReplicaContext context,
    Definitions definitions,
    Peers peers,
    StatusBoard status,
    SyncReceiver receiver,
    Registrar registrar,
    LoadRollback rollback,
    Returns returns,
    Deposition deposition,
    MutationStream stream,
    Groups groups)
{
    public const string MajorityOutOfReach = "the voters have forgotten it, and it cannot reach them to load again";

    private readonly StartQuorum _quorum = new(context, peers, groups);
    private readonly Donors _donors = new(context, peers);

    // The peer with which a complete keyspace catches up, and its mutations when it was chosen.
    private (Peer Donor, VersionVector Applied)? _target;
    private long _readsFromMs;

    /// <inheritdoc cref="Administration.AwaitedMajority"/>
    public string? AwaitedMajority { get; private set; }

    // The keyspace is still being read or saved, or an operator must choose between it and the peers'.
    private bool MustKeepContents => context.Stage switch
    {
        { IsRecovering: true } or { IsDisputed: true, IsComplete: true } => true,
        { IsSettingAside: true } => true,
        _ => returns.Held.BlocksLoading,
    };

    // The damaged voters then exchange what they lack, as after a partition.
    private bool PoolsOwnKeyspace =>
        context.Stage is { Salvage.IsPooled: true, NeedsDonor: false, IsComplete: true, Truncation: null };

    private bool HasOnlyPart => context.Stage switch
    {
        { IsComplete: true } or { Salvage: not null } => false,
        _ when context.Founding.PartConsent == Consent.Given => false,
        { CanRollBack: true } => true,
        { LastCopy: not LastCopy.None } => false,
        // A node without a log is a cache, which is more useful in part than not at all.
        _ => context.Settings.Durable && status.Entries > 0,
    };

    /// <summary>Takes the next step towards serving that the peers' statuses allow.</summary>
    public void Load()
    {
        registrar.HeedForgotten();
        returns.CopyStep();
        AwaitedMajority = null;
        context.Founding.AskForConsent(isAsked: false);
        _quorum.CountVoters();
        if (context.Settings.Group.IsSpare)
            return;
        if (!context.Settings.MergesOnReturn && !context.Stage.IsRecovering)
            returns.Abandon(MergeObstacle.Setting);
        if (!peers.IsSelfUp || MustKeepContents)
            return;
        // It neither loads nor registers again, so the group goes on without it.
        if (context.Stage.HasStoppedLoading && peers.Serving().Any())
        {
            _target = null;
            return;
        }
        if (PoolsOwnKeyspace)
        {
            BeginAlone();
            return;
        }
        if (MayServeWithoutDonor())
            BecomeReady();
        if (context.Stage.IsServing || receiver.SyncSession is not null)
            return;
        if (_donors.Choose() is { } donor)
            LoadFrom(donor);
        else if (FindObstacleToServingFirst() is { } obstacle)
            AwaitMajority(obstacle);
        else if (context.Stage.Truncation is not null)
            RecoverFromInterruptedTruncation();
        else if (HasOnlyPart)
            RecoverFromInterruptedLoad();
        else if (IsFirstToServe())
            BeginAlone();
    }

    /// <summary>Marks the keyspace as complete, and serves it unless something else must happen first.</summary>
    public void BecomeReady()
    {
        if (context.Stage is { IsServing: true } or { IsSettingAside: true } or { Truncation: not null })
            return;
        if (!context.Stage.IsComplete)
            Complete();
        // Registering begins a rebuild if the registry has forgotten this replica.
        if (!TryRegister() || !context.Stage.IsComplete)
            return;
        context.Stage.Salvage?.IsDue = true;
        if (context.Stage.Salvage is { IsShared: false })
            return;
        if (!groups.IsMapCurrent)
            return;
        if (deposition.AwaitsBoundary)
            return;
        if (returns.MergeSlice(groups.Map) is { } receipts)
            registrar.Announce(receipts);
        if (!context.Stage.HasUnmergedWrites)
            Serve();
    }

    private void Complete()
    {
        context.Stage.Complete();
        context.Founding.OnComplete();
        // The peers now rely on this replica's syncs, so a restart must know that the load has ended.
        context.Outbox.Persist(new ReadyItem());
    }

    private void Serve()
    {
        returns.Rebuild.EndLoading();
        context.Founding.EndConsent();
        _target = null;
        _quorum.Reset();
        context.Reservation.Extend();
        peers.Guard.Check();
        status.Send();
        status.Publish();
    }

    // The minority that serves may be the sick part. The rest of its writes then arrive as after a partition.
    private bool MayServeWithoutDonor()
    {
        // A repair needs all of them first, and so does a merge, which could overwrite them.
        if (context.Stage is not { NeedsDonor: false, HasUnmergedWrites: false })
            return false;
        return _target is var (donor, _) && _quorum.IsMajorityHeldUpBy(donor);
    }

    private string? FindObstacleToServingFirst()
    {
        if (context.Stage.NeedsDonor)
            return "its data folder is damaged, and no peer serves to repair it from";
        if (returns.AwaitsMajority)
            return MajorityOutOfReach;
        return _quorum.FindObstacle(status.Entries);
    }

    private void LoadFrom(Peer donor)
    {
        rollback.Cancel();
        // The donor's registry has not arrived yet, or the donor is about to learn that it was forgotten.
        if (!peers.Registry.IsCurrent(donor.Replica))
            return;
        if (!context.Stage.IsComplete && !peers.Registrations.IsRegistered)
            peers.Registrations.Donor = donor.ReplicaId;
        if (!TryRegister())
            return;
        // Until the donor knows of this replica, it may collect tombstones without it.
        if (!peers.Registrations.IsAgreed(donor.Replica))
            return;
        if (context.Stage is { IsComplete: true, Truncation: null })
            CatchUp(donor);
        else
            receiver.Start(donor, SyncSessionReason.Loading);
    }

    // Fetches the mutations that the donor had when it was chosen. If no backlog has them, a sync session begins.
    private void CatchUp(Peer donor)
    {
        if (_target is not var (chosen, applied) || !_donors.CanStillDonate(chosen, best: donor))
            _target = (donor, applied = donor.Vector);
        // The donor may have yet to learn of a boundary.
        if (context.UsesTerms ? stream.Causality.Covers(applied) : stream.Origins.Vector().Covers(applied))
        {
            BecomeReady();
            return;
        }
        foreach (var (origin, mark) in applied)
        {
            if (origin != context.Identity.Incarnation)
                stream.Origins.Of(origin).Announce(mark.Number);
        }
        stream.Backfills.RequestAll();
    }

    private void AwaitMajority(string obstacle)
    {
        AwaitedMajority = obstacle;
        // The rest of a split cluster recognises this node by its registration.
        if (context.Stage.IsComplete)
            registrar.EnsureRegistered();
    }

    private void RecoverFromInterruptedLoad()
    {
        if (_donors.HasCompleteCandidate() || _donors.MayAnyMemberDonate())
            return;
        rollback.Begin();
        if (rollback is { IsRunning: true, Obstacle: null })
            return;
        var entries = returns.Rebuild.Entries;
        AwaitedMajority =
            $"{NameLoad()} was interrupted after {entries} entries, and no node that it sees has the rest";
        if (rollback.Obstacle is { } obstacle)
            AwaitedMajority += $"; {obstacle}";
        context.Founding.AskForConsent(isAsked: true);
    }

    private void RecoverFromInterruptedTruncation()
    {
        if (_donors.HasCompleteCandidate() || _donors.MayAnyMemberDonate())
            return;
        // A node that is alone may only have started before its peers.
        var isLastCopy = _donors.HavePeersLostTheirData() && !context.Stage.IsPartlyTruncated;
        if (isLastCopy || context.Founding.PartConsent == Consent.Given)
        {
            deposition.KeepWrites();
            return;
        }
        AwaitedMajority = "it must drop its unacknowledged writes, and sees no node to repair their keys from";
        context.Founding.AskForConsent(isAsked: true);
    }

    private string NameLoad() =>
        peers.Registry.Find(context.Identity.ReplicaId) is { } own && peers.Registry.Find(own.Donor) is { } donor
            ? $"its load from '{donor.Name}'"
            : "its load";

    // A majority with complete copies waits only briefly for a member that is dead or stuck. If two of them begin,
    // they merge as after a partition.
    private bool IsFirstToServe()
    {
        if (_donors.HasLargerSuccessor(status.Entries))
            return false;
        var better = _donors.CountBetter(status.Entries);
        var isBest = better == 0 && !_donors.MayAnyMemberDonate();
        return isBest || _quorum.HasWaitedFor(better);
    }

    private void BeginAlone()
    {
        if (!context.Reservation.MayStampOrExtend() && !MayServeReads())
            return;
        // No vector says what an incomplete keyspace lacks, so it must not pass for one of its old generation.
        if (peers.Registry.Generation == 0 || !context.Stage.IsComplete)
        {
            rollback.Cancel();
            registrar.BeginGeneration();
            context.StoredProtocol.Found();
            definitions.Found();
        }
        BecomeReady();
    }

    // True if this replica is registered, or may go on without.
    private bool TryRegister() => registrar.EnsureRegistered() || MayServeReads();

    // A replica cannot register if its disk is full, or another live node has its name or its data. Its complete
    // keyspace may still be read.
    private bool MayServeReads()
    {
        if (!context.Stage.IsComplete)
            return false;
        if (_readsFromMs == 0)
            _readsFromMs = context.ElapsedMs + context.Settings.RequestTimeoutMs;
        return peers.Duplicate is not null || context.ElapsedMs >= _readsFromMs;
    }
}

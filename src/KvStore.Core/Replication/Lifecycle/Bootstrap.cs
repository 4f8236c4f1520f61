namespace KvStore.Core.Replication.Lifecycle;

/// <summary>
/// From the start of the process to its first answer. A replica without data receives a peer's keyspace. One that has
/// recovered a keyspace which was complete asks a peer only for what it has missed. Where no replica serves, the one
/// with most to give begins.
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
    MutationStream stream,
    Groups groups)
{
    public const string MajorityOutOfReach = "the voters have forgotten it, and it cannot reach them to load again";

    private readonly StartQuorum _quorum = new(context, peers.Registrations, peers, groups);

    // The peer with which a complete keyspace catches up, and its mutations when it was chosen.
    private (Peer Donor, VersionVector Applied)? _target;
    private long _readsFromMs;

    /// <inheritdoc cref="Administration.AwaitedMajority"/>
    public string? AwaitedMajority { get; private set; }

    // A node without a log has nothing to go back to, and a cache is more useful in part than not at all.
    private bool HasOnlyPart => context.Stage switch
    {
        { IsComplete: true } or { Salvage: not null } => false,
        { CanRollBack: true } => true,
        { LastCopy: not LastCopy.None } or { PartConsent: Consent.Given } => false,
        _ => context.Settings.Durable && status.Entries > 0,
    };

    /// <summary>Goes on towards the first answer, as far as what the peers have said allows.</summary>
    public void Load()
    {
        registrar.HeedForgotten();
        returns.CopyStep();
        AwaitedMajority = null;
        context.Stage.AskForConsent(isAsked: false);
        _quorum.CountVoters();
        if (context.Settings.Group.IsSpare)
            return;
        if (!context.Settings.MergesOnReturn && !context.Stage.IsRecovering)
            returns.Abandon(MergeObstacle.Setting);
        if (!peers.IsSelfUp || MustKeepContents())
            return;
        // It neither loads nor registers again, so the group goes on without it.
        if (context.Stage.HasStoppedLoading && peers.Serving().Any())
        {
            _target = null;
            return;
        }
        if (MayServeWithoutDonor())
            BecomeReady();
        if (context.Stage.IsServing || receiver.SyncSession is not null)
            return;
        if (ChooseDonor() is { } donor)
            LoadFrom(donor);
        else if (FindObstacleToServingFirst() is { } obstacle)
            AwaitMajority(obstacle);
        else if (HasOnlyPart)
            RecoverFromInterruptedLoad();
        else if (IsFirstToServe() && (context.Reservation.MayStampOrExtend() || MayServeReads()))
            BeginAlone();
    }

    /// <summary>
    /// The keyspace is complete: the replica serves as soon as it is registered, or may be read without.
    /// </summary>
    public void BecomeReady()
    {
        if (context.Stage.IsServing || context.Stage.IsSettingAside)
            return;
        if (!context.Stage.IsComplete)
        {
            context.Stage.Complete();
            // From now on a sync covers what is held, and the peers are told of it: a start must not take it for half
            // a keyspace.
            context.Outbox.Persist(new ReadyItem());
        }
        // Registering begins a rebuild if the registry has forgotten this replica.
        if ((!registrar.EnsureRegistered() && !MayServeReads()) || !context.Stage.IsComplete)
            return;
        context.Stage.Salvage?.IsDue = true;
        if (context.Stage.Salvage is not null)
            return;
        if (!groups.IsMapCurrent)
            return;
        if (!KeepsUncopiedWrites())
            return;
        if (returns.MergeSlice(groups.Map) is { } receipts)
            registrar.Announce(receipts);
        if (context.Stage.HasUnmergedWrites)
            return;
        returns.Rebuild.EndLoading();
        _target = null;
        _quorum.Reset();
        context.Reservation.Extend();
        peers.Guard.Check();
        status.Send();
        status.Publish();
    }

    // The keyspace is still being read or saved, or an operator must choose between it and the peers'.
    private bool MustKeepContents()
    {
        if (context.Stage.IsRecovering || context.Stage is { IsDisputed: true, IsComplete: true })
            return true;
        return returns.Held.BlocksLoading || context.Stage.IsSettingAside;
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

    // The values that they have replaced are gone, so dropping them takes a rebuild.
    private bool KeepsUncopiedWrites()
    {
        var verdict = returns.Uncopied.JudgeRebuild(DiscardRule.AreEnough);
        if (verdict == UncopiedVerdict.Discard)
        {
            _target = null;
            context.Counters.Lost += returns.Uncopied.Discarded;
            registrar.TryRebuild(
                DiscardCause.Uncopied,
                new() { HasWitnesses = true, AreCommitsCovered = true },
                "its last writes were never acknowledged");
        }
        return verdict == UncopiedVerdict.Keep;
    }

    private void LoadFrom(Peer donor)
    {
        rollback.Cancel();
        // Its registry is on its way, it is about to learn that it is not in it any more, or it can't register: then
        // not for long.
        if (!peers.Registry.IsCurrent(donor.Replica))
            return;
        if (!context.Stage.IsComplete && !peers.Registrations.IsRegistered)
            peers.Registrations.Donor = donor.ReplicaId;
        if ((!registrar.EnsureRegistered() && !MayServeReads()) || !peers.Registrations.IsAgreed(donor.Replica))
            return;
        if (context.Stage.IsComplete)
            CatchUp(donor);
        else
            receiver.Start(donor, SyncSessionReason.Loading);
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
        var mayFindCopy = peers.All.Any(p => p.Complete && IsCandidate(p)) || !HaveAllNothingToGive();
        if (mayFindCopy)
            return;
        if (context.Stage.CanRollBack)
        {
            rollback.Begin();
            return;
        }
        var donor = peers.Registry.Find(peers.Registry.Find(context.Identity.ReplicaId)?.Donor ?? ReplicaId.None);
        var source = donor is null ? "" : $" from '{donor.Name}'";
        AwaitedMajority =
            $"its load{source} was interrupted after {status.Entries} entries, and no node that it sees has the rest";
        context.Stage.AskForConsent(isAsked: true);
    }

    private void BeginAlone()
    {
        // Of a keyspace that is not complete no vector says what it lacks: it must not pass for one of the generation
        // that it was to load from.
        if (peers.Registry.Generation == 0 || !context.Stage.IsComplete)
        {
            registrar.BeginGeneration();
            definitions.Found();
        }
        BecomeReady();
    }

    /// <summary>
    /// What the peer held when it was first seen is asked for by number. Where no backlog reaches back that far, a
    /// session begins.
    /// </summary>
    private void CatchUp(Peer donor)
    {
        if (_target is not var (chosen, applied) || !CanStillDonate(chosen, rival: donor))
            _target = (donor, applied = donor.Vector);
        if (stream.Origins.Vector().Covers(applied))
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

    private bool CanStillDonate(Peer chosen, Peer rival)
    {
        if (peers.Find(chosen.Replica) != chosen || !chosen.Ready)
            return false;
        if (!chosen.IsReachable || !chosen.IsHeard)
            return false;
        return !chosen.Health.IsStuck || rival.Health.IsStuck;
    }

    private Peer? ChooseDonor() =>
        peers.Serving()
            .Where(p => HoldsCollected(p) && !IsLeftOut(p) && (!context.Stage.IsComplete || p.IsHeard))
            .OrderBy(static p => p.Health.IsStuck)
            .ThenBy(p => peers.Registrations.IsAgreed(p.Replica) ? 0 : peers.Registry.IsCurrent(p.Replica) ? 1 : 2)
            .ThenBy(static p => p.Sync.Failures)
            // A peer whose clock is wrong is not eligible.
            .ThenBy(static p => !p.Leader.IsEligible)
            // One that has just started may be in a crash loop.
            .ThenBy(p => context.NowMs - p.StartedMs < context.Settings.SilenceMs)
            .ThenBy(static p => p.Member, StringComparer.Ordinal)
            .FirstOrDefault();

    private bool IsCandidate(Peer peer) => peer.IsReachable && HasUsableContents(peer);

    private bool HaveAllNothingToGive() => peers.Members.All(m => HasNothingToGive(m.Key, m.Value));

    private bool HasUsableContents(Peer peer) =>
        !peers.HasDivergentHistory(peer) && HoldsCollected(peer) && !IsLeftOut(peer);

    // One that serves a keyspace which lacks what was collected here gives that up as soon as another serves.
    private bool HoldsCollected(Peer peer) =>
        !context.Stage.IsComplete || peer.Vector.CoversCollected(context.Watermark.Collected);

    /// <summary>
    /// Whether a peer serves a keyspace that can be asked for nothing, as one does that can't register because its disk
    /// is full: one that has a complete keyspace itself does not wait for it for ever.
    /// </summary>
    private bool IsLeftOut(Peer peer) =>
        context.Stage.IsComplete
            && (peer.Health.IsStuck || context.ElapsedMs - peer.UnregisteredSinceMs >= context.Settings.SilenceMs);

    /// <summary>
    /// Whether a member need not be waited for: it says that it is loading too, or it has been silent for so long that
    /// waiting on would only keep all waiting.
    /// </summary>
    private bool HasNothingToGive(string member, OtherMember state)
    {
        var peer = peers.All.FirstOrDefault(p => p.Member == member);
        var cannotDonate = peer is not null && !(peer.Ready && HasUsableContents(peer));
        var silentMs = Math.Min(peer?.Health.StatusAgeMs ?? long.MaxValue, context.ElapsedMs - state.SinceMs);
        return (state.Reachable && cannotDonate) || silentMs >= context.Settings.SilenceMs;
    }

    /// <summary>
    /// Where all are loading one must begin: one whose keyspace has served before any that was emptied, then the one
    /// with most entries, then the lowest incarnation. A majority with complete copies waits only briefly for a member
    /// that is dead or stuck: two of them that both begin merge as after a partition.
    /// </summary>
    private bool IsFirstToServe()
    {
        var better = peers.All
            .Where(IsCandidate)
            .Count(p => (p.Complete, p.Entries, context.Identity.Incarnation)
                .CompareTo((context.Stage.IsComplete, status.Entries, p.Replica)) >= 0);
        return (better == 0 && HaveAllNothingToGive()) || _quorum.HasWaitedFor(better);
    }

    /// <summary>
    /// A complete keyspace may be read though this process is not registered, and writes are refused: its disk may be
    /// full, so that a registration can't be stamped, or another live node has its name or its data.
    /// </summary>
    private bool MayServeReads()
    {
        if (!context.Stage.IsComplete)
            return false;
        if (_readsFromMs == 0)
            _readsFromMs = context.ElapsedMs + context.Settings.RequestTimeoutMs;
        return peers.Duplicate is not null || context.ElapsedMs >= _readsFromMs;
    }
}

using KvStore.Core.Binary;

namespace KvStore.Core.Replication.Lifecycle;

/// <summary>
/// Registers this replica, and keeps its registry equal to the peers'. Every status carries a hash of the registry, and
/// two replicas with different hashes exchange theirs. It also carries out the plans of <see cref="DiscardRule"/>,
/// because each changes this replica's identity.
/// </summary>
internal sealed class Registrar(
    ReplicaContext context, Peers peers, StatusBoard status, SyncReceiver receiver, Returns returns, VoterRoll voters)
{
    // After a rebuild it first hears the peers' answers, so that it does not use up identities in a loop.
    private long _registersAtMs;
    private ulong _leftGeneration;

    // A process that has never got its clock reserved may have a full disk, so its writes must not wait.
    private bool _hasEverRegistered;

    /// <summary>Why this replica last gave up its data, for the log; null if it never has.</summary>
    public string? RebuildReason { get; private set; }

    /// <inheritdoc cref="Administration.RebuildCause"/>
    public DiscardCause? RebuildCause { get; private set; }

    /// <summary>Whether this replica was part of its generation, in this process or an earlier one.</summary>
    private bool HasTakenPart =>
        peers.Registrations.HasRegistered || OwnEntry is not null || returns.Rebuild.HasContents;

    private RegisteredReplica? OwnEntry => peers.Registry.Find(context.Identity.ReplicaId);

    private Holdings Holdings => new(KeyspaceState)
    {
        CanBackUp = returns.Rebuild.CanBackUp,
        HoldsWrites = returns.Held.Find(context.Identity.ReplicaId) is not null,
        CanRollBack = context.Stage is { CanRollBack: true, Salvage: null },
        IsForgottenByVote = OwnEntry is { IsForgottenByVote: true },
        IsRegistered = OwnEntry is { Forgotten: false },
        HasReservedVotes = peers.Registry.ReservedVotes.Any(),
    };

    private KeyspaceState KeyspaceState => context.Stage switch
    {
        { IsComplete: true } => KeyspaceState.Complete,
        { Source: not null } => KeyspaceState.Partial,
        { LastCopy: LastCopy.Restored } => KeyspaceState.Unsaved,
        _ when returns.Rebuild.IsOnPeers => KeyspaceState.Unsaved,
        _ => KeyspaceState.Settled,
    };

    /// <summary>
    /// Registers this process, and returns false if it cannot yet. That must precede its first entry, so that the
    /// peers keep their tombstones for it from then on.
    /// </summary>
    public bool EnsureRegistered()
    {
        context.AwaitsClockToRegister = false;
        if (IsEntryCurrent())
            return true;
        if (!MayRegister())
            return false;
        // Another process has registered for this data, so the peers have closed this one's origin.
        if (peers.Registrations is { HasRegistered: true, IsRegistered: false })
            returns.Rebuild.BeginIncarnation();
        Register();
        return true;
    }

    /// <summary>Begins a rebuild if this replica was forgotten. A forgotten id is never registered again.</summary>
    public void HeedForgotten()
    {
        if (context.Stage.IsRecovering)
            return;
        // The log has the held writes before the registry that caused them.
        var holdsWrites = returns.Held.Find(context.Identity.ReplicaId) is not null;
        if (OwnEntry is { Forgotten: true, IsForgottenByVote: false })
            TryRebuild(new Finding.ForgottenByCommand(), "it was forgotten");
        else if (OwnEntry is { Forgotten: true } || holdsWrites)
            TryRebuild(new Finding.ForgottenByVote(), "it was forgotten");
    }

    public DiscardPlan PlanFor(Finding finding) => DiscardRule.Plan(finding, Holdings);

    /// <summary>Gives up this replica's data if <see cref="DiscardRule"/> plans that. Nothing else does.</summary>
    public void TryRebuild(Finding finding, string why)
    {
        if (PlanFor(finding) is not DiscardPlan.Rebuild plan)
            return;
        (RebuildCause, RebuildReason) = (plan.Cause, why);
        // A process that has only just started cannot be in a loop of rebuilds, and its vote may be needed.
        var isStarting = context is { Stage: { IsComplete: true, IsServing: false }, Counters.Rebuilds: 0 };
        _registersAtMs = context.ElapsedMs + (context.Settings.StatusIntervalMs / (isStarting ? 5 : 1));
        var oldId = context.Identity.ReplicaId;
        receiver.Abandon();
        returns.Rebuild.Begin(
            isRestOnPeers: plan.Remainder == Remainder.HeldWrites, setsAside: plan.Remainder == Remainder.Backup);
        returns.OnRebuild();
        if (plan.ForgetsItself)
            Announce(peers.Registry.Forget(oldId));
        status.Send();
    }

    /// <summary>Founds a generation, because there is nothing to load.</summary>
    public void BeginGeneration()
    {
        returns.Abandon(MergeObstacle.OtherDatabase);
        // With its old identity, its mutations would pass the origin filters of both generations.
        if (HasTakenPart)
            returns.Rebuild.BecomeAnother();
        peers.Registrations.ForgetReports();
        Set(ReplicaRegistry.Begin(context.Identity.Incarnation.Value, Math.Max(context.NowMs, 1)));
    }

    /// <summary>Leaves this generation in order to load another. The plan for the finding must be a rebuild.</summary>
    public void LeaveGeneration(Finding finding, string why)
    {
        _leftGeneration = peers.Registry.Generation;
        returns.Abandon(MergeObstacle.OtherDatabase);
        // A complete but empty keyspace would otherwise pass for a complete one of the other generation.
        if (HasTakenPart || context.Stage.IsComplete)
            TryRebuild(finding, why);
        peers.Registrations.ForgetReports();
        Set(ReplicaRegistry.Empty);
    }

    /// <summary>Merges a peer's registry. True if a status is due, as it is after a change.</summary>
    public bool OnUpdate(RegistryUpdate update)
    {
        if (peers.Registry.DivergesFrom(update.Registry.Generation))
            return false;
        // Adopt a first generation only from a serving replica: any other may just have left it.
        if (peers.Registry.Generation == 0 && !IsTakenIn(update))
            return false;
        var merged = peers.Registry.Merge(update.Registry);
        var isOutdated = peers.Registrations.Vouching.IsOutdated(merged);
        merged = peers.Registrations.Vouching.WithoutStrangers(merged);
        // The sender repeats it for as long as the registries differ.
        if (!returns.Prepare(merged))
            return false;
        Set(merged);
        if (isOutdated)
            TryRebuild(
                new Finding.DroppedFromRegistry(),
                $"more than {ReplicaRegistry.MaxEntries} replicas came and were forgotten while it was away");
        // The sender need not wait for its next status to learn what it lacks.
        if (peers.Registry.Hash != update.Registry.Hash)
            SendTo(update.Replica);
        return context.NextStatusMs <= 0;
    }

    /// <summary>Sends the registry to a replica that knows another.</summary>
    public void Answer(ReplicaStatus theirs)
    {
        // From the status, a forgotten replica can tell which of its writes are here.
        if (peers.Registry.Find(theirs.ReplicaId) is { IsForgottenByVote: true })
            status.SendTo(theirs.Replica);
        if (theirs.Registry != peers.Registry.Hash && peers.Registry.Entries.Count > 0)
            SendTo(theirs.Replica);
    }

    // The rest of the log may replace the registry that recovery has read so far.
    private void SendTo(IncarnationId peer)
    {
        if (!context.Stage.IsRecovering)
            context.Outbox.SendAtOnce(peer, new RegistryUpdate(context.Identity.Incarnation, peers.Registry));
    }

    private bool IsTakenIn(RegistryUpdate update)
    {
        if (peers.Find(update.Replica) is not { } peer || !peer.Serves(update.Registry.Generation))
            return false;
        // It returns to the generation that it left only if no other is served, or it would load and leave in a loop.
        return peer.Generation != _leftGeneration || peers.Serving().All(p => p.Generation == _leftGeneration);
    }

    private bool IsEntryCurrent()
    {
        var entry = peers.Registry.FindCurrent(context.Identity.Incarnation);
        if (entry?.ReplicaId != context.Identity.ReplicaId)
            return false;
        // A replica registers again when its load has ended.
        return entry.Complete || !context.Stage.IsComplete;
    }

    private bool MayRegister()
    {
        // A node with the same name or data keeps the entry.
        if (peers is not { IsSelfUp: true, Duplicate: null })
            return false;
        // Without a generation, the peers are about to send their registry.
        if (peers.Registry.Generation == 0)
            return false;
        if (context.ElapsedMs < _registersAtMs)
            return false;
        if (peers.Registry.IsFull && OwnEntry is not { Forgotten: false })
            return false;
        // The new entry must win over the old one, whatever the clock of the process that wrote that.
        foreach (var other in peers.Registry.Entries)
            context.Clock.Observe(other.Clock);
        var (mayStamp, isFree) = (context.Reservation.MayStampOrExtend(), !IsEntryInUse());
        context.AwaitsClockToRegister = _hasEverRegistered && isFree && !mayStamp && context.Stage.IsServing;
        return mayStamp && isFree;
    }

    // Two statuses of a live process with this data will show it to be a duplicate.
    private bool IsEntryInUse()
    {
        if (OwnEntry is not { } entry || entry.Incarnation == context.Identity.Incarnation)
            return false;
        return peers.StateOf(entry) == ReplicaState.Live;
    }

    private void Register()
    {
        peers.Registrations.HasRegistered = _hasEverRegistered = true;
        var (identity, donor) = (context.Identity, peers.Registrations.Donor);
        if (donor == ReplicaId.None && OwnEntry is { } earlier)
            donor = earlier.Donor;
        var takesVote = context.Stage.IsComplete && voters.MayTake();
        Announce(peers.Registry.With(new RegisteredReplica(
            identity.ReplicaId,
            ByteWriter.CutToShort(identity.Name),
            identity.Incarnation,
            context.Clock.Tick(context.NowMs),
            donor,
            context.Settings.Durable,
            context.Stage.IsComplete,
            Forgotten: false) { VoteChanges = takesVote ? 1 : 0 }));
    }

    /// <inheritdoc cref="Administration.ChangeVoters"/>
    public string? ChangeVoters(string? added, string? removed)
    {
        if (voters.Change(added, removed, out var changed) is { } refusal)
            return refusal;
        Announce(changed);
        return null;
    }

    /// <summary>Adopts a registry that this replica has changed, and tells the peers.</summary>
    public void Announce(ReplicaRegistry registry)
    {
        Set(registry);
        if (peers.HasMembers)
            context.Outbox.BroadcastAtOnce(new RegistryUpdate(context.Identity.Incarnation, peers.Registry));
    }

    private void Set(ReplicaRegistry registry)
    {
        if (!peers.Registrations.Set(registry))
            return;
        receiver.FollowRegistry();
        HeedForgotten();
    }
}

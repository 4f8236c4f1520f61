using KvStore.Core.Binary;

namespace KvStore.Core.Replication.Lifecycle;

/// <summary>
/// Registers this replica, and keeps the registry one with the others': every status carries a hash of it, and where
/// two differ they exchange them. What the registry says of this replica, that it was forgotten, it heeds.
/// </summary>
internal sealed class Registrar(
    ReplicaContext context, Peers peers, StatusBoard status, SyncReceiver receiver, Returns returns, VoterRoll voters)
{
    // Not before: one that has just given up takes in first what others have to say of that, and identities do not
    // follow each other in a storm.
    private long _registersAtMs;
    private ulong _leftGeneration;

    /// <summary>Why this replica gave up what it had the last time, for the log; null where it never has.</summary>
    public string? RebuildReason { get; private set; }

    /// <inheritdoc cref="Administration.RebuildCause"/>
    public DiscardCause? RebuildCause { get; private set; }

    /// <summary>Whether this store was part of its generation, under this process or an earlier one.</summary>
    private bool HasTakenPart =>
        peers.Registrations.HasRegistered
        || peers.Registry.Find(context.Identity.ReplicaId) is not null
        || returns.Rebuild.HasContents;

    /// <inheritdoc cref="Administration.Forget"/>
    public string? Forget(string name)
    {
        var named = peers.Registry.Current.Where(e => e.Name == name).ToList();
        var away = named.Where(e => peers.StateOf(e) == ReplicaState.Away).ToList();
        // The voters were faster than the operator's script.
        var isDone = peers.Registry.Entries.Any(e => e.Name == name && e.IsForgottenByVote);
        if (named.Count == 0 && !isDone)
            return $"No replica is registered as '{name}'.";
        if (away.Count == 0 && !isDone)
            return $"'{name}' is a live member of the cluster: only a replica that is away can be forgotten.";
        var registry = Without(away).Release(peers.Registry.ReservedVotes.Where(e => e.Name == name));
        // A node that runs on another folder is being replaced, not removed.
        var isRemoved = away.Count == named.Count && registry.EverVoted.Any(e => e.Name == name);
        Announce(isRemoved ? registry.Shrunk() : registry);
        return null;
    }

    /// <summary>The registry after an operator has given up on some replicas.</summary>
    public ReplicaRegistry Without(List<RegisteredReplica> replicas) => replicas.Aggregate(
        // The voters that an operator leaves must be able to go on by themselves.
        peers.Registry.Release(replicas.Exists(static e => e.Votes) ? peers.Registry.ReservedVotes : []),
        static (registry, entry) => registry.Forget(entry.ReplicaId));

    /// <inheritdoc cref="Administration.ChangeVoters"/>
    public string? ChangeVoters(string? added, string? removed)
    {
        if (voters.Change(added, removed, out var changed) is { } refusal)
            return refusal;
        Announce(changed);
        return null;
    }

    /// <summary>Takes the vote for this replica if it can now, or drops a reserved one that is of no use.</summary>
    public void TakeVote(Electorate electorate, ReservedVote own)
    {
        if (context.Stage.IsServing
            && peers.Registrations.IsRegistered
            && (own.TryResume(!electorate.IsVoting && voters.IsChangePending(electorate))
                ?? (own.AwaitsSync ? null : voters.Take(electorate))
                ?? voters.DropSurplusVote(electorate)) is { } registry)
            Announce(registry);
    }

    /// <summary>
    /// Registers this process, before it receives the first entry, so that from then on the others wait for it with
    /// what they collect. One that shares its name or data with another does not fight it for the entry. False where it
    /// is not registered yet.
    /// </summary>
    public bool EnsureRegistered()
    {
        var registry = peers.Registry;
        var (store, incarnation) = (context.Identity.ReplicaId, context.Identity.Incarnation);
        if (registry.FindCurrent(incarnation) is { } entry
            && entry.ReplicaId == store
            && (entry.Complete || !context.Stage.IsComplete))
            return true;
        // A registry without a generation is no cluster's: the peers are about to send theirs.
        if (!peers.IsSelfUp
            || peers.Duplicate is not null
            || registry.Generation == 0
            || context.ElapsedMs < _registersAtMs
            || !MayRegister())
            return false;
        // A live process that has this data is a duplicate, which two of its statuses tell.
        if (registry.Find(store) is { } registered
            && registered.Incarnation != incarnation
            && peers.StateOf(registered) == ReplicaState.Live)
            return false;
        // Another process has registered for this data, so this one's origin is gone for those who know it.
        if (peers.Registrations.HasRegistered && !peers.Registrations.IsRegistered)
            returns.Rebuild.BeginIncarnation();
        Register();
        return true;
    }

    /// <summary>
    /// The memory of a process is gone with it: once this one serves under the same name, and the other has been silent
    /// for as long as it takes to find that two have one name, no replica waits for it.
    /// </summary>
    public void ForgetPredecessors()
    {
        if (!context.Stage.IsServing || peers.Duplicate is not null)
            return;
        var name = ByteWriter.CutToShort(context.Identity.Name);
        var longAway = context.Times.TimeoutMs;
        var former = peers.Registry.Current.Where(
            e => !e.Durable && e.Name == name && peers.StateOf(e) == ReplicaState.Away);
        foreach (var entry in former.ToList())
        {
            if (peers.AwayMs(entry) >= longAway)
                Announce(peers.Registry.Forget(entry.ReplicaId));
        }
    }

    /// <summary>
    /// A forgotten replica gives up what it has, in whatever state it is, and comes back as another: what is gone never
    /// comes again. What is still being read from disk is judged when it is here.
    /// </summary>
    public void HeedForgotten()
    {
        // The log has the held writes before the registry that caused them.
        var id = context.Identity.ReplicaId;
        var entry = peers.Registry.Find(id);
        if (context.Stage.IsRecovering || (entry is not { Forgotten: true } && returns.Held.Find(id) is null))
            return;
        // Forgetting by vote is a commit, so its majority has all earlier ones.
        var isByVote = entry is not { Forgotten: true, IsForgottenByVote: false };
        TryRebuild(
            DiscardCause.Forgotten,
            new() { IsChosen = !isByVote, HasWitnesses = isByVote, AreCommitsCovered = isByVote },
            "it was forgotten");
    }

    /// <summary>Gives up this replica's data if <see cref="DiscardRule"/> allows it. No other way does.</summary>
    public bool TryRebuild(DiscardCause cause, DiscardEvidence evidence, string why)
    {
        if (DiscardRule.Decide(evidence) == DiscardVerdict.Keep)
            return false;
        (RebuildCause, RebuildReason) = (cause, why);
        // A process that has only just started cannot be in a loop of rebuilds, and its vote may be needed.
        var isStarting = context.Stage is { IsComplete: true, IsServing: false } && context.Counters.Rebuilds == 0;
        _registersAtMs = context.ElapsedMs + (context.Settings.StatusIntervalMs / (isStarting ? 5 : 1));
        var given = context.Identity.ReplicaId;
        receiver.Abandon();
        returns.Rebuild.Begin(isRestOnPeers: cause == DiscardCause.Uncopied || returns.Held.Find(given) is not null
            || (!context.Stage.IsComplete && peers.Registry.Find(given) is { IsForgottenByVote: true }));
        returns.OnRebuild();
        // With held writes, the voters have forgotten it, and forgetting it here too would give up its vote. And a
        // reserved voter may have loaded from it and committed, which only a majority is sure to know.
        if (peers.Registry.Find(given) is { Forgotten: false }
            && returns.Held.Find(given) is null
            && !peers.Registry.ReservedVotes.Any())
            Announce(peers.Registry.Forget(given));
        status.Send();
        return true;
    }

    /// <summary>Begins a generation of its own, where there is nothing to load from.</summary>
    public void BeginGeneration()
    {
        returns.Abandon(MergeObstacle.OtherDatabase);
        // What is registered in one generation is none of another: its mutations would pass the origin filter of both.
        if (HasTakenPart)
            returns.Rebuild.BecomeAnother();
        peers.Registrations.ForgetReports();
        Set(ReplicaRegistry.Begin(context.Identity.Incarnation.Value, Math.Max(context.NowMs, 1)));
    }

    /// <summary>Leaves this generation in order to load another, if <see cref="DiscardRule"/> allows it.</summary>
    public void LeaveGeneration(DiscardEvidence evidence, string why)
    {
        if (DiscardRule.Decide(evidence) == DiscardVerdict.Keep)
            return;
        _leftGeneration = peers.Registry.Generation;
        returns.Abandon(MergeObstacle.OtherDatabase);
        // A keyspace that is complete, and empty, would else pass for a complete one of the other generation.
        if (HasTakenPart || context.Stage.IsComplete)
            TryRebuild(DiscardCause.OtherDatabase, evidence, why);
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
        // The registry drops only forgotten entries, so the decision against this replica was made long ago.
        if (isOutdated)
            TryRebuild(DiscardCause.Forgotten, new() { IsChosen = true },
                $"more than {ReplicaRegistry.MaxEntries} replicas came and were forgotten while it was away");
        // What the sender does not know yet it gets at once, and not with its next status.
        if (peers.Registry.Hash != update.Registry.Hash)
            SendTo(update.Replica);
        return context.NextStatusMs <= 0;
    }

    /// <summary>Sends the registry to a replica that knows another.</summary>
    public void Answer(ReplicaStatus theirs)
    {
        // By the status it can tell which of its writes are here.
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

    // It returns to the generation that it left only if no other is served: else it would load and leave in a loop.
    private bool IsTakenIn(RegistryUpdate update) =>
        peers.Find(update.Replica) is { Ready: true } peer
            && peer.Generation == update.Registry.Generation
            && (peer.Generation != _leftGeneration || peers.Serving().All(p => p.Generation == _leftGeneration));

    /// <summary>A registration is stamped, and what is stamped stays below the reservation that is on disk.</summary>
    private bool MayRegister()
    {
        if (peers.Registry.IsFull
            && peers.Registry.Find(context.Identity.ReplicaId) is not { Forgotten: false })
            return false;
        // The entry must be the newest of its store, whatever the clocks of those who wrote the others.
        foreach (var other in peers.Registry.Entries)
            context.Clock.Observe(other.Clock);
        return context.Reservation.MayStampOrExtend();
    }

    private void Register()
    {
        var registry = peers.Registry;
        peers.Registrations.HasRegistered = true;
        var identity = context.Identity;
        var donor = peers.Registrations.Donor != ReplicaId.None
            ? peers.Registrations.Donor
            : registry.Find(identity.ReplicaId)?.Donor ?? ReplicaId.None;
        Announce(registry.With(new RegisteredReplica(
            identity.ReplicaId,
            ByteWriter.CutToShort(identity.Name),
            identity.Incarnation,
            context.Clock.Tick(context.NowMs),
            donor,
            context.Settings.Durable,
            context.Stage.IsComplete,
            Forgotten: false) { VoteChanges = context.Stage.IsComplete && voters.MayTake() ? 1 : 0 }));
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

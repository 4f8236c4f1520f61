namespace KvStore.Core.Replication.Returning;

/// <summary>
/// Gives up a replica's contents, so that it can join like a new one. A replica that was forgotten or has lost data
/// needs that, because it cannot tell which of its keys were deleted meanwhile.
/// </summary>
/// <remarks>
/// It takes two steps, since there may be no donor. First the replica stops serving and takes a new identity, but keeps
/// its keyspace. The owner may now set that aside in a backup. The keyspace is emptied only when a donor's first chunk
/// arrives. If all replicas have stopped serving, the one with most entries founds a new generation.
/// </remarks>
internal sealed class Rebuild(
    ReplicaContext context,
    Peers peers,
    Contents contents,
    Tail tail,
    MutationStream stream,
    TombstoneCollector collector,
    Definitions definitions)
{
    /// <inheritdoc cref="ReplicaStage.IsRestOnPeers"/>
    public bool IsOnPeers
    {
        get => context.Stage.IsRestOnPeers;
        private set => context.Stage.IsRestOnPeers = value;
    }

    /// <summary>Whether it has entries or claims. A keyspace in which all was deleted has only claims.</summary>
    public bool HasContents => HasEntries || stream.Origins.Others.Values.Any(static p => p.Mark.Number > 0);

    /// <summary>As <see cref="HasContents"/>, without the entries of consensus that write nothing.</summary>
    public bool WasWritten
    {
        get
        {
            // A committed write leaves an entry, or a watermark once that is collected.
            if (HasEntries || context.Watermark.Clock > 0)
                return true;
            return stream.Origins.Others.Any(o => o.Key != peers.Registrations.CommitOrigin && o.Value.Mark.Number > 0);
        }
    }

    /// <summary>Whether it has a data folder, and something to write into a set-aside backup.</summary>
    public bool CanBackUp =>
        context.Settings.Durable && (contents.Keyspace.Live > 0 || definitions.Current.HasBackupContents);

    public long Entries => contents.Keyspace.Count;

    private bool HasEntries => Entries > 0 || !contents.Keyspace.Flushes.Bounds.IsEmpty;

    /// <summary>The first step: it stops serving, and takes a new replica id and incarnation.</summary>
    /// <param name="isRestOnPeers">True if the majority has all but the writes that this replica holds.</param>
    /// <param name="setsAside">True if the owner must write a backup before the second step.</param>
    public void Begin(bool isRestOnPeers, bool setsAside)
    {
        context.Counters.Rebuilds++;
        var replicated = peers.All.Select(static p => p.Progress.Acknowledged).DefaultIfEmpty().Max();
        context.Counters.Lost += Math.Max(0, stream.Origins.Pending.Last - replicated);
        IsOnPeers = isRestOnPeers;
        if (context.Stage.Truncation is { } unfinished)
            stream.Definitions.RevokeIndexChanges(unfinished.End.Clock, donor: null);
        // Without held writes, nothing tells whether the peers have the flush. If so, they have its drops too.
        if (!isRestOnPeers && IndexDrops.FlushOf(contents.Keyspace.Flushes) != default)
            definitions.RevokeIndexDrops();
        context.Stage.Rebuild();
        if (setsAside)
            context.Stage.BeginSetAside();
        BecomeAnother();
    }

    /// <summary>
    /// Ends recovery. Contents that are neither complete nor part of a transfer were discarded by an earlier process,
    /// which may have died before it had set them aside.
    /// </summary>
    public void EndRecovery()
    {
        context.Stage.EndRecovery();
        tail.NoteAcknowledged(stream.Origins.Vector(), tail.Undecided.Number);
        IsOnPeers = context.Stage.HasUnmergedWrites;
        if (context.Stage is { State: LifecycleState.Joining, IsRestOnPeers: false } && CanBackUp)
            context.Stage.BeginSetAside();
    }

    /// <summary>Ends a rebuild or a start: the replica serves its contents.</summary>
    public void EndLoading()
    {
        contents.Expiry.ExpireRestored();
        context.Stage.Serve();
        stream.CopyWait.Update();
    }

    /// <summary>Takes a new replica id and incarnation, and gives up all claims.</summary>
    public void BecomeAnother()
    {
        BeginIncarnation();
        ForgetClaims();
        stream.Origins.Boundaries.ForgetRecord();
        context.Identity.ReplicaId = ReplicaId.Of(context.Identity.Incarnation);
        peers.Registrations.Donor = ReplicaId.None;
        // This is logged before any promise of the new identity, or a restart would serve the old contents under it.
        context.Outbox.Persist(new IdentityItem(context.Identity.ReplicaId, BeginsRebuild: true));
    }

    /// <summary>Becomes a new origin for further writes. The earlier mutations keep their origin.</summary>
    public void BeginIncarnation()
    {
        stream.PublishPending();
        stream.Origins.BeginIncarnation();
        stream.CopyWait.Update();
        peers.Registrations.HasRegistered = false;
        foreach (var peer in peers.All)
            peer.Progress.OnNewIncarnation();
    }

    /// <summary>The second step: empties the keyspace, because a donor's first chunk has arrived.</summary>
    public void BeginLoading(LoadSource source)
    {
        ClearContents();
        context.Outbox.Persist(new LoadingItem(source.Collected, source.Clock));
        context.Stage.LoadFrom(source);
        context.Founding.EndConsent();
    }

    /// <summary>Empties the keyspace, and logs that. The identity stays.</summary>
    public void ClearContents()
    {
        var isInLog = HasContents || context.Watermark.Clock > 0;
        if (isInLog || context.Stage.IsComplete)
        {
            context.Outbox.Persist(new RebuildItem());
            context.Outbox.Persist(new RegistryItem(peers.Registry.Bytes));
        }
        Clear();
    }

    /// <summary>Stops claiming any mutation, so that no peer relies on this replica for it.</summary>
    public void ForgetClaims()
    {
        stream.Origins.Clear();
        tail.Clear();
        stream.Clear();
        context.Watermark.ForgetCollected();
        context.Durability.Forget();
        peers.Registrations.Vote = default;
        foreach (var peer in peers.All)
            peer.Sync.ForgetGathered();
    }

    public void Clear()
    {
        context.Stage.Empty(entriesOnDisk: context.Settings.Durable ? contents.Keyspace.Count : 0);
        var vote = peers.Registrations.Vote;
        ForgetClaims();
        // Loading does not make a voter that has lost data a witness.
        if (vote.IsDamaged)
            peers.Registrations.Vote = vote;
        contents.Clear();
        collector.Clear();
        context.Watermark.Clear();
    }
}

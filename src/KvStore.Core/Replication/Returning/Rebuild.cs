namespace KvStore.Core.Replication.Returning;

/// <summary>
/// A replica that was forgotten, has lost what it had synced, or is of a generation that gives way, cannot tell in its
/// contents what was deleted meanwhile from what is new. It gives up all of them, and joins as one that comes for the
/// first time.
/// <para>
/// In two steps, since there may be no replica to join: first it stops serving, as another store and another origin
/// (what was given up stays forgotten), and keeps its keyspace; the keyspace goes when the first chunk of another
/// replica's has come. Where all have stopped serving, the one with most begins again, with a generation of its own.
/// </para>
/// <para>
/// Between the two steps a durable replica's owner sets the contents aside in a backup, since they may include
/// writes that no other replica has.
/// </para>
/// </summary>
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

    /// <summary>A keyspace may be empty because all was deleted: then there are claims.</summary>
    public bool HasContents =>
        contents.Keyspace.Count > 0
            || contents.Keyspace.FlushVersion != default
            || stream.Origins.Others.Values.Any(static p => p.Mark.Number > 0);

    /// <summary>
    /// As <see cref="HasContents"/>, without the entries of consensus that write nothing. A committed write leaves an
    /// entry, or a watermark once that is collected.
    /// </summary>
    public bool WasWritten =>
        contents.Keyspace.Count > 0
            || contents.Keyspace.FlushVersion != default
            || context.Watermark.Clock > 0
            || stream.Origins.Others.Any(o => o.Key != peers.Registrations.CommitOrigin && o.Value.Mark.Number > 0);

    /// <summary>The first step: it no longer serves, and is another store and another origin from now on.</summary>
    /// <param name="isRestOnPeers">True if the majority has all but the writes that this replica holds.</param>
    public void Begin(bool isRestOnPeers)
    {
        context.Counters.Rebuilds++;
        var replicated = peers.All.Select(static p => p.Progress.Acknowledged).DefaultIfEmpty().Max();
        context.Counters.Lost += Math.Max(0, stream.Origins.Pending.Last - replicated);
        // Half a transfer counts too, since its donor may be gone. Any other contents were dealt with before.
        var isRestored = context.Stage.LastCopy == LastCopy.Restored;
        var hasContents = context.Stage.IsComplete || context.Stage.Source is not null || isRestored || IsOnPeers;
        IsOnPeers = hasContents && isRestOnPeers;
        context.Stage.Rebuild();
        if (hasContents && !isRestOnPeers)
            RequireSetAside();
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
        if (context.Stage.State is LifecycleState.Joining && !IsOnPeers)
            RequireSetAside();
    }

    /// <summary>Ends a rebuild or a start: the replica serves its contents.</summary>
    public void EndLoading()
    {
        contents.Expiry.ExpireRestored();
        context.Stage.Serve();
        stream.CopyWait.Update();
    }

    /// <summary>It is another store and another origin, and claims nothing.</summary>
    public void BecomeAnother()
    {
        BeginIncarnation();
        ForgetClaims();
        context.Identity.ReplicaId = ReplicaId.Of(context.Identity.Incarnation);
        peers.Registrations.Donor = ReplicaId.None;
        // Before anything that only the new store may promise: a start that found these contents complete would serve
        // them.
        context.Outbox.Persist(new IdentityItem(context.Identity.ReplicaId, BeginsRebuild: true));
    }

    /// <summary>
    /// The mutations of the old incarnation stay what they are; what is accepted from now on is another origin's.
    /// </summary>
    public void BeginIncarnation()
    {
        stream.PublishPending();
        stream.Origins.BeginIncarnation();
        stream.CopyWait.Update();
        peers.Registrations.HasRegistered = false;
        foreach (var peer in peers.All)
            peer.Progress.OnNewIncarnation();
    }

    /// <summary>The second step: a keyspace begins to come, and what is here goes.</summary>
    public void BeginLoading(LoadSource source)
    {
        ClearContents();
        context.Outbox.Persist(new LoadingItem(source.Collected, source.Clock));
        context.Stage.LoadFrom(source);
    }

    /// <summary>Empties the keyspace, and logs that. The identity stays.</summary>
    public void ClearContents()
    {
        if (HasContents || context.Watermark.Clock > 0 || context.Stage.IsComplete)
        {
            context.Outbox.Persist(new RebuildItem());
            context.Outbox.Persist(new RegistryItem(peers.Registry.Bytes));
        }
        Clear();
    }

    /// <summary>What is held no longer counts, so that no peer may take it for held by a registered replica.</summary>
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
        context.Stage.Empty(leavesCopy: context.Settings.Durable && contents.Keyspace.Count > 0);
        var vote = peers.Registrations.Vote;
        ForgetClaims();
        // Loading does not make a voter that has lost data a witness.
        if (vote.IsDamaged)
            peers.Registrations.Vote = vote;
        contents.Clear();
        collector.Clear();
        context.Watermark.Clear();
    }

    private void RequireSetAside()
    {
        if (context.Settings.Durable && (contents.Keyspace.Live > 0 || definitions.Current.HasBackupContents))
            context.Stage.BeginSetAside();
    }
}

using static KvStore.Core.Replication.Context.LifecycleState;

namespace KvStore.Core.Replication.Context;

/// <summary>The tombstones that the donors of a load had collected.</summary>
/// <param name="Collected">What every registered replica had synced.</param>
/// <param name="Clock">The watermark.</param>
internal sealed record LoadSource(VersionVector Collected, ulong Clock);

/// <summary>The states of a replica, in their order. A rebuild takes it back to the second or the third.</summary>
internal closed record LifecycleState
{
    /// <summary>The owner replays the log, which so far leads to <paramref name="Then"/>.</summary>
    public sealed record Recovering(LifecycleState Then) : LifecycleState;

    /// <summary>The owner saves the discarded contents. Meanwhile nothing enters or leaves the keyspace.</summary>
    public sealed record SettingAside(LifecycleState Then) : LifecycleState;

    /// <summary>It waits for a donor. Its keyspace is empty, or no longer counts.</summary>
    public sealed record Joining : LifecycleState;

    /// <summary>It has a part of a donor's keyspace.</summary>
    public sealed record Loading(LoadSource Source) : LifecycleState;

    /// <summary>Its keyspace is complete: it lacks only the writes since it served, or since it loaded.</summary>
    public sealed record CatchingUp : LifecycleState;

    /// <summary>It acknowledges and donates. Except during a pooled repair, it answers clients.</summary>
    public sealed record Serving : LifecycleState;
}

/// <summary>
/// A replica's <see cref="LifecycleState"/> and its transitions. They assert their conditions, except while a log is
/// replayed, which may repeat or lack items. <see cref="ReplicaLife"/> decides when one is due.
/// </summary>
internal sealed class ReplicaStage
{
    public LifecycleState State { get; private set; } = new Joining();

    public bool IsRecovering => State is Recovering;

    public bool IsSettingAside => Recovered is SettingAside;

    public bool IsServing => State is Serving;

    /// <summary>False also during a pooled repair, in which the replica serves only its peers.</summary>
    public bool AnswersClients => IsServing && Salvage is null;

    public bool IsComplete => Progress is CatchingUp or Serving;

    /// <summary>True if the keyspace is complete, and no more of the log is to be replayed.</summary>
    public bool HasHistory => State is CatchingUp or Serving;

    /// <summary>Where the entries of a half-loaded keyspace have come from; null in any other state.</summary>
    public LoadSource? Source => (Progress as Loading)?.Source;

    public LastCopy LastCopy { get; private set; }

    /// <summary>The size of that copy, while the replica <see cref="CanRollBack"/>.</summary>
    public long LastCopyEntries { get; private set; }

    /// <summary>True if the keyspace is incomplete, and the data folder has one that was complete.</summary>
    public bool CanRollBack => LastCopy is LastCopy.InFolder or LastCopy.BeingRestored;

    /// <summary>True while a return has writes to merge. Written by <see cref="HeldReturns"/>.</summary>
    public bool HasUnmergedWrites { get; set; }

    /// <summary>True if the last rebuild kept only held writes. Written by <see cref="Returning.Rebuild"/>.</summary>
    public bool IsRestOnPeers { get; set; }

    /// <inheritdoc cref="Persistence.NeedsDonor"/>
    public bool NeedsDonor { get; private set; }

    /// <summary>True while it takes in nothing, for lack of room. Written by <see cref="LoadLimit"/>.</summary>
    public bool HasStoppedLoading { get; set; }

    /// <summary>True while a rival's data is preferred. Written by <see cref="Disputes"/>.</summary>
    public bool IsDisputed { get; set; }

    /// <summary>Null unless a repair is running. Another instance means that the merge must begin again.</summary>
    public PendingSalvage? Salvage { get; set; }

    /// <summary>The writes that it must drop before it serves; null for none.</summary>
    public TruncationItem? Truncation { get; private set; }

    /// <summary>True once it has dropped some of them, and so may lack the entries that they replaced.</summary>
    public bool IsPartlyTruncated { get; set; }

    private LifecycleState Recovered => State is Recovering(var then) ? then : State;

    private LifecycleState Progress => Recovered is SettingAside(var then) ? then : Recovered;

    public void BeginRecovery() => State = new Recovering(Recovered);

    public void EndRecovery() => State = Recovered;

    public void RequireDonor()
    {
        Require(!IsServing, "report a damaged log");
        NeedsDonor = true;
    }

    /// <summary>The keyspace before the damage is the basis of a pooled repair.</summary>
    public void WaiveDonor()
    {
        CorruptStateException.ThrowUnless(IsComplete, "An incomplete keyspace needs a donor.");
        NeedsDonor = false;
    }

    /// <summary>The contents no longer count. This can happen in any state.</summary>
    public void Rebuild()
    {
        if (LastCopy == LastCopy.Restored)
            LastCopy = LastCopy.InKeyspace;
        Advance(new Joining());
    }

    /// <summary>It stops serving until it has dropped some writes.</summary>
    public void BeginTruncation(TruncationItem truncation)
    {
        Require(IsComplete, "drop writes");
        Truncation = truncation;
        if (IsServing)
            Advance(new CatchingUp());
    }

    public void EndTruncation() => (Truncation, IsPartlyTruncated) = (null, false);

    public void BeginSetAside()
    {
        Require(Progress is Joining || Truncation is not null, "set its contents aside");
        Enter(new SettingAside(Progress));
    }

    public void EndSetAside() => Enter(Progress);

    /// <summary>The keyspace is emptied for a load or a rollback.</summary>
    /// <param name="entriesOnDisk">The number of its entries, if the data folder still has them; otherwise 0.</param>
    public void Empty(long entriesOnDisk)
    {
        Require(State is not (SettingAside or Serving), "empty its keyspace");
        if (LastCopy is LastCopy.InKeyspace or LastCopy.Restored)
            (LastCopy, LastCopyEntries) = (entriesOnDisk > 0 ? LastCopy.InFolder : LastCopy.None, entriesOnDisk);
        Advance(new Joining());
    }

    public void LoadFrom(LoadSource source)
    {
        Require(State is not (SettingAside or Serving), "load a keyspace");
        if (IsComplete)
            return;
        // An empty keyspace is replaced without an item in the log.
        if (!CanRollBack)
            LastCopy = LastCopy.None;
        Advance(new Loading(source));
    }

    /// <summary>Asks for the last copy, if the data folder has it.</summary>
    public void BeginRollback()
    {
        if (LastCopy == LastCopy.InFolder)
            LastCopy = LastCopy.BeingRestored;
    }

    /// <summary>Ends a rollback, if one is running.</summary>
    /// <param name="outcome">Where the last copy is now.</param>
    public void EndRollback(LastCopy outcome)
    {
        if (LastCopy == LastCopy.BeingRestored)
            LastCopy = outcome;
    }

    public void Complete()
    {
        Require(State is not SettingAside, "complete its keyspace");
        LastCopy = LastCopy.InKeyspace;
        if (!IsComplete)
            Advance(new CatchingUp());
    }

    public void Serve()
    {
        Require(Progress is CatchingUp, "begin to serve");
        Require(!HasUnmergedWrites, "serve before its held writes are merged");
        Require(Truncation is null, "serve writes that it must drop");
        NeedsDonor = false;
        HasStoppedLoading = false;
        Advance(new Serving());
    }

    private void Require(bool isAllowed, string step)
    {
        if (!isAllowed && !IsRecovering)
            throw new CorruptStateException($"A replica in the state {State.GetType().Name} must not {step}.");
    }

    private void Advance(LifecycleState progress)
    {
        if (progress is Joining)
            EndTruncation();
        if (progress is Joining && Salvage is { } salvage)
        {
            Salvage = new(salvage.Origins, salvage.IsPooled);
            NeedsDonor |= salvage.IsPooled;
        }
        Enter(IsSettingAside ? new SettingAside(progress) : progress);
    }

    private void Enter(LifecycleState state) => State = IsRecovering ? new Recovering(state) : state;
}

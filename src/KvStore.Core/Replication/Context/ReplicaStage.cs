namespace KvStore.Core.Replication.Context;

/// <summary>What the keyspaces had collected from which the entries of a replica that loads have come.</summary>
/// <param name="Collected">What every registered replica had synced.</param>
/// <param name="Clock">The watermark.</param>
internal sealed record LoadSource(VersionVector Collected, ulong Clock);

/// <summary>
/// Where a replica stands between the start of its process and its first answer, and when it has to begin again.
/// </summary>
internal abstract record LifecycleState;

/// <summary>The owner takes in what is on disk; behind that the replica is in <paramref name="Then"/>.</summary>
internal sealed record Recovering(LifecycleState Then) : LifecycleState;

/// <summary>It has no keyspace that ever served, and receives a peer's.</summary>
/// <param name="Source">Where the entries that it has come from; null while it has none.</param>
internal sealed record Bootstrapping(LoadSource? Source) : LifecycleState;

/// <summary>Its keyspace has served: it lacks what was written since, and nothing else.</summary>
internal sealed record CatchingUp : LifecycleState;

/// <summary>It answers clients, acknowledges, and donates.</summary>
internal sealed record Serving : LifecycleState;

/// <summary>It has given up its contents, and receives a peer's under a new identity.</summary>
/// <param name="Source">As for <see cref="Bootstrapping"/>.</param>
internal sealed record Rebuilding(LoadSource? Source) : LifecycleState;

/// <summary>
/// The life of a replica: recovering, then catching up or bootstrapping, then serving, and rebuilding where its
/// contents no longer count. It decides nothing: those who find out that a step is due take it here.
/// </summary>
internal sealed class ReplicaStage
{
    public LifecycleState State { get; private set; } = new Bootstrapping(Source: null);

    public bool IsRecovering => State is Recovering;

    public bool IsServing => State is Serving;

    /// <summary>Whether the keyspace has served, or serves.</summary>
    public bool IsComplete => Behind is CatchingUp or Serving;

    /// <summary>
    /// Where the entries of a keyspace that is not complete have come from; null where it is, or has none.
    /// </summary>
    public LoadSource? Source => Behind switch
    {
        Bootstrapping bootstrapping => bootstrapping.Source,
        Rebuilding rebuilding => rebuilding.Source,
        _ => null,
    };

    /// <summary>
    /// True while discarded contents wait to be set aside. Until they are, nothing may enter or leave the keyspace.
    /// </summary>
    public bool HasUnsavedContents { get; set; }

    /// <summary>True while a returning replica holds writes that it must merge before it serves.</summary>
    public bool HasUnmergedWrites { get; set; }

    /// <inheritdoc cref="Persistence.NeedsDonor"/>
    public bool NeedsDonor { get; set; }

    /// <summary>The address of a node outside the cluster that has a complete copy; null if none is known.</summary>
    public string? OutsideCopy { get; set; }

    private LifecycleState Behind => State is Recovering recovering ? recovering.Then : State;

    public void BeginRecovery()
    {
        if (State is not Recovering)
            State = new Recovering(State);
    }

    public void EndRecovery() => State = Behind;

    /// <summary>
    /// All that the keyspace lacks is what was written since it served, or since the donor was asked.
    /// </summary>
    public void Complete()
    {
        if (!IsComplete)
            Enter(new CatchingUp());
    }

    public void Serve()
    {
        NeedsDonor = false;
        Enter(new Serving());
    }

    /// <summary>Entries begin to come from a keyspace that had collected this.</summary>
    public void LoadFrom(LoadSource source)
    {
        if (Behind is Bootstrapping)
            Enter(new Bootstrapping(source));
        else if (Behind is Rebuilding)
            Enter(new Rebuilding(source));
    }

    /// <summary>The contents no longer count.</summary>
    public void Rebuild() => Enter(new Rebuilding(Source: null));

    /// <summary>The keyspace is empty.</summary>
    public void Empty() => Enter(Behind is Rebuilding ? new Rebuilding(Source: null) : new Bootstrapping(Source: null));

    private void Enter(LifecycleState state) => State = State is Recovering ? new Recovering(state) : state;
}

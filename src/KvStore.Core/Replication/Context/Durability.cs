namespace KvStore.Core.Replication.Context;

/// <summary>Tracks the state that would survive a power cut. Peers may rely on nothing else.</summary>
internal sealed class Durability(ReplicaContext context)
{
    // A fixed number for each part of the replica.
    private readonly List<ISyncedValue> _values = [];

    /// <inheritdoc cref="Persistence.SyncsAlways"/>
    public bool SyncsAlways { get; set; }

    /// <summary>The mutations that a voter may vouch for.</summary>
    public VersionVector Recorded => Vector.Recorded;

    /// <summary>The mutations on disk.</summary>
    public VersionVector Synced => Vector.Synced;

    private SyncedValue<VersionVector> Vector => field ??= Track(VersionVector.Empty);

    private SyncedValue<ReplicaRegistry> Registry => field ??= Track(ReplicaRegistry.Empty);

    /// <summary>Returns a value that follows every later sync.</summary>
    public SyncedValue<T> Track<T>(T initial)
    {
        var value = new SyncedValue<T>(initial, context.Settings.Durable);
        _values.Add(value);
        return value;
    }

    /// <summary>A sync begins, of a log that has these mutations and this registry.</summary>
    public void SyncStarting(VersionVector applied, ReplicaRegistry registry)
    {
        Vector.Written = VersionVector.Max(Vector.Written, applied);
        Registry.Written = registry;
        _values.ForEach(static value => value.SyncStarting());
        context.Reservation.StartTiming();
    }

    /// <inheritdoc cref="Persistence.SyncDone"/>
    public void SyncDone()
    {
        var registry = Registry.Synced;
        _values.ForEach(static value => value.SyncDone());
        context.Reservation.EndTiming();
        if (registry.Hash != Registry.Synced.Hash)
            (context.NextStatusMs, context.NeedsTick) = (0, true);
    }

    /// <inheritdoc cref="Persistence.SyncRecorded"/>
    public void SyncRecorded() => _values.ForEach(static value => value.SyncRecorded());

    /// <inheritdoc cref="Persistence.SyncClaimed"/>
    public void SyncClaimed() => _values.ForEach(static value => value.SyncClaimed());

    /// <summary>No mutation that was synced counts any more.</summary>
    public void Forget() => Vector.Reset(VersionVector.Empty);

    /// <summary>
    /// The registry that others are told to be known here. They close origins by it, and collect what a replica that is
    /// registered in it has: the next process of this node must not fall back behind it.
    /// </summary>
    public ReplicaRegistry SyncedOf(ReplicaRegistry registry) => context.Settings.Durable ? Registry.Synced : registry;

    /// <summary>What is synced of what is held; all of it where there is no log.</summary>
    public VersionVector SyncedOf(VersionVector held) => !context.Settings.Durable
        ? held
        : new VersionVector(held.Select(e => KeyValuePair.Create(e.Key, SyncedOf(e.Key, e.Value))));

    private OriginMark SyncedOf(IncarnationId origin, OriginMark held)
    {
        // The clock of a mark is about what the origin may still stamp: where nothing new is held, it is as true of
        // what is synced.
        var synced = Vector.Claimed[origin];
        var mark = synced.Number == held.Number ? held : synced;
        // That all there is of an origin is held is about entries that its number does not count.
        if (mark.IsClosed && !synced.IsClosed)
            mark = synced;
        // The next process of this node begins above the reservation and knows no more of the clock that this one has
        // reached.
        return origin == context.Identity.Incarnation
            ? mark with { Clock = Math.Min(mark.Clock, context.Reservation.Claimed) }
            : mark;
    }
}

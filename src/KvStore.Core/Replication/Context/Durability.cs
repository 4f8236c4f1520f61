namespace KvStore.Core.Replication.Context;

/// <summary>What a power cut would leave: told to the others, who collect nothing that it does not cover.</summary>
internal sealed class Durability(ReplicaContext context, ClockReservation reservation)
{
    private VersionVector _synced = VersionVector.Empty;
    private VersionVector? _syncing;

    // On stable storage, and no start could know it yet.
    private VersionVector? _unclaimed;
    private ReplicaRegistry _registrySynced = ReplicaRegistry.Empty;
    private ReplicaRegistry _registrySyncing = ReplicaRegistry.Empty;

    /// <summary>All that was put into the outbox has been written, and is about to be synced.</summary>
    /// <param name="held">What a start would have of it; nothing of a keyspace that is not complete, which a restart
    /// gives up.</param>
    /// <param name="registry">The registry, which was written with it.</param>
    public void SyncStarting(VersionVector held, ReplicaRegistry registry)
    {
        _syncing = held;
        _registrySyncing = registry;
        reservation.SyncStarting();
    }

    /// <summary>What was written before the last <see cref="SyncStarting"/> is on stable storage.</summary>
    public void SyncDone()
    {
        reservation.SyncDone();
        if (_registrySynced.Hash != _registrySyncing.Hash)
        {
            _registrySynced = _registrySyncing;
            context.NextStatusMs = 0;
            context.NeedsTick = true;
        }
        if (_syncing is null)
            return;
        _unclaimed = VersionVector.Max(_unclaimed ?? VersionVector.Empty, _syncing);
        _syncing = null;
    }

    /// <summary>
    /// What was there at the last <see cref="SyncDone"/> would be missed by a start that does not find it.
    /// </summary>
    public void SyncClaimed()
    {
        reservation.SyncClaimed();
        if (_unclaimed is null)
            return;
        _synced = VersionVector.Max(_synced, _unclaimed);
        _unclaimed = null;
    }

    /// <summary>Nothing that was synced counts any more.</summary>
    public void Forget() => (_synced, _syncing, _unclaimed) = (VersionVector.Empty, null, null);

    /// <summary>
    /// The registry that others are told to be known here. They close origins by it, and collect what a replica that is
    /// registered in it has: the next process of this node must not fall back behind it.
    /// </summary>
    public ReplicaRegistry SyncedOf(ReplicaRegistry registry) => context.Settings.Durable ? _registrySynced : registry;

    /// <summary>What is synced of what is held; all of it where there is no log.</summary>
    public VersionVector SyncedOf(VersionVector held) => !context.Settings.Durable
        ? held
        : new VersionVector(held.Select(e => KeyValuePair.Create(e.Key, SyncedOf(e.Key, e.Value))));

    private OriginMark SyncedOf(IncarnationId origin, OriginMark held)
    {
        // The clock of a mark is about what the origin may still stamp: where nothing new is held, it is as true of
        // what is synced.
        var synced = _synced[origin];
        var mark = synced.Number == held.Number ? held : synced;
        // That all there is of an origin is held is about entries that its number does not count.
        if (mark.IsClosed && !synced.IsClosed)
            mark = synced;
        // The next process of this node begins above the reservation and knows no more of the clock that this one has
        // reached.
        return origin == context.Identity.Incarnation
            ? mark with { Clock = Math.Min(mark.Clock, reservation.Claimed) }
            : mark;
    }
}

using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Operations;

/// <summary>The read-only state of replication, for INFO, metrics, the operator's log and tests.</summary>
public sealed class Status
{
    private readonly ReplicaContext _context;
    private readonly ReplicaDirectory _directory;
    private readonly Contents _contents;
    private readonly MutationStream _stream;
    private readonly OriginCloser _closer;
    private readonly Peers _peers;
    private readonly Repairs _repairs;

    internal Status(
        ReplicaContext context,
        Peers peers,
        Contents contents,
        MutationStream stream,
        Repairs repairs,
        OriginCloser closer)
    {
        (_context, _peers, _contents, _stream, _repairs, _closer) = (context, peers, contents, stream, repairs, closer);
        _directory = new(context, peers.Registrations, peers, stream.Origins);
    }

    /// <summary>The identity of the data. It starts as the folder's, and changes when the data is discarded.</summary>
    public ReplicaId ReplicaId => _context.Identity.ReplicaId;

    /// <summary>When this process started, in Unix milliseconds.</summary>
    public long StartedMs => _context.StartedMs;

    /// <summary>Counts since the start.</summary>
    public ReplicaCounters Counters => _context.Counters;

    /// <summary>
    /// True if this keyspace has served before, so that it lacks only later writes. It may be the first to serve again.
    /// </summary>
    public bool IsComplete => _context.Stage.IsComplete;

    /// <summary>Why client writes are rejected, as of the last tick; null if they are accepted.</summary>
    public string? Refusal => _peers.Guard.Refusal;

    /// <inheritdoc cref="SyncScheduler.ClockFault"/>
    public string? ClockFault => _repairs.Scheduler.ClockFault;

    /// <inheritdoc cref="NodeClock.WallMs"/>
    public long WallMs => _context.Time.WallMs;

    /// <inheritdoc cref="NodeClock.StepMs"/>
    public long ClockStepMs => _context.Time.StepMs;

    /// <summary>The memory limit in bytes (0 for none), and how a write behaves when it is exceeded.</summary>
    public (long Bytes, EvictionPolicy Eviction) MemoryLimit =>
        (_context.Settings.MemoryLimitBytes, _context.Settings.Eviction);

    /// <summary>The memory limit, or the ceiling without one; 0 for neither.</summary>
    public long EffectiveLimitBytes => _contents.Capacity.EffectiveLimitBytes;

    /// <inheritdoc cref="Storage.Keyspace.NativeBytes"/>
    public long NativeBytes => _contents.Keyspace.NativeBytes;

    /// <inheritdoc cref="TombstoneBudget.IsPressing"/>
    public bool AreTombstonesPressing => _contents.TombstoneBudget.IsPressing;

    /// <summary>Why this replica has stopped loading; null if it has not.</summary>
    public LoadShortage? Shortage => _context.Stage.IsServing ? null : _contents.LoadLimit.Shortage;

    /// <summary>The greatest clock issued, received or recovered.</summary>
    public ulong Clock => _context.Clock.Last;

    /// <summary>That clock as <c>unixMilliseconds.counter</c>.</summary>
    public string ClockReading
    {
        get
        {
            var clock = _context.Clock.Last;
            return $"{clock >> HybridClock.CounterBits}.{clock & ((1UL << HybridClock.CounterBits) - 1)}";
        }
    }

    /// <summary>The number of the last mutation accepted here.</summary>
    public long LastNumber => _stream.Origins.Pending.Last;

    /// <summary>Where the writes of lost leaders end.</summary>
    public IReadOnlyList<Boundary> Boundaries =>
        [.. _stream.Origins.Boundaries.Decided, .. _stream.Origins.Boundaries.All];

    /// <summary>The last committed record of a term; null for none.</summary>
    public TermRecord? Term => _context.Term;

    /// <inheritdoc cref="ReplicaStatus.IsInDoubt"/>
    public bool IsInDoubt => _context.Unsynced.IsInDoubt;

    /// <summary>Grows with each mutation that is accepted here, or applied for a peer.</summary>
    public long Changes => LastNumber + Counters.Applied;

    /// <summary>False while mutations may get a number without being published, since nobody could read them.</summary>
    public bool PublishesMutations => _stream.HasReaders;

    /// <summary>The number up to which this replica's own mutations are on its disk; null without a log.</summary>
    public long? SyncedNumber =>
        _context.Settings.Durable ? _stream.Origins.Synced[_context.Identity.Incarnation].Number : null;

    /// <summary>The durable part of <see cref="Vector"/>: all of it without a log, and nothing while loading.</summary>
    public VersionVector Synced => _stream.Origins.Synced;

    /// <summary>The mutations that every registered replica had synced when the watermark was set.</summary>
    public VersionVector Collected => _context.Watermark.Collected;

    /// <summary>Tombstones with a clock at or below this are removed.</summary>
    public ulong CollectedClock => _context.Watermark.Clock;

    /// <summary>The size of the mutations kept for backfills.</summary>
    public long BacklogBytes => _stream.Backlog.Bytes;

    /// <summary>The number of origins with mutations that are missing here and that a peer may have.</summary>
    public int OriginsWithGaps => _stream.Origins.Others.Values.Count(static p => p.HasGap);

    /// <summary>Departed origins whose mutations may not all be here yet. Tombstones wait for them.</summary>
    public IReadOnlyCollection<IncarnationId> OpenOrigins => _closer.Open;

    /// <inheritdoc cref="Registrations.Forgotten"/>
    public IReadOnlyList<ForgottenReplica> Forgotten => _peers.Registrations.Forgotten;

    /// <summary>The replicas that may store data, as far as this one knows.</summary>
    public ReplicaRegistry Registry => _peers.Registry;

    /// <summary>The registered replicas, this one included, ordered by name. Superseded ones are left out.</summary>
    public IReadOnlyList<RegisteredView> Replicas => _directory.Replicas;

    /// <inheritdoc cref="Operations.SyncStates.ByName"/>
    public IReadOnlyDictionary<string, SyncState> SyncStates =>
        new SyncStates(_context, _peers, _stream.Origins, _closer).ByName();

    /// <summary>The peers, ordered by member.</summary>
    public IReadOnlyList<PeerView> Peers => _directory.Peers;

    /// <summary>The replicas that tombstones wait for: they are away, or have not confirmed the registry.</summary>
    public IReadOnlyList<RegisteredView> AwaitedForCollection => _contents.Tombstones == 0 ? [] : _directory.Awaited;

    /// <summary>True while this replica receives entries, or must receive them before it can serve.</summary>
    public bool IsTransferring => _repairs.Receiver.IsTransferring;

    /// <summary>The anti-entropy session in progress; null if there is none.</summary>
    public SyncSessionView? CurrentSyncSession => _repairs.Scheduler.Current;

    /// <summary>The recent conflicts detected here.</summary>
    public ConflictJournal Conflicts => _contents.Conflicts.Journal;

    /// <summary>The slots that cannot be trusted until anti-entropy has checked them, in order.</summary>
    public IReadOnlyList<int> SuspectSlots => _contents.Keyspace.SuspectSlots;

    /// <summary>The last slot in which memory corruption was detected; -1 for none.</summary>
    public int LastMismatchedSlot => _contents.Keyspace.LastMismatch;

    /// <summary>The number of anti-entropy sessions queued after the current one.</summary>
    internal int SyncSessionsDue => _repairs.Scheduler.Due;

    /// <summary>The replica's time when the monotonic clock was 0, for the simulator's invariants.</summary>
    internal long TimeOriginMs => _context.Time.OriginMs;

    /// <summary>The mutations accepted but not yet published, for the simulator's invariants.</summary>
    internal PendingMutations Pending => _stream.Origins.Pending;

    /// <inheritdoc cref="LoadLimit.OfRecovery"/>
    public LoadShortage? ShortageOfRecovery(double share) => _contents.LoadLimit.OfRecovery(share);

    /// <summary>The mutations applied here, for every origin including this one.</summary>
    public VersionVector Vector() => _stream.Origins.Vector();

    /// <summary>The node name of an incarnation, or its id in hexadecimal if it is no longer registered.</summary>
    public string NameOf(IncarnationId incarnation) => _directory.NameOf(incarnation);
}

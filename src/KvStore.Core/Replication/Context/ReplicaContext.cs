using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Context;

/// <summary>
/// The state that all parts of a replica share: identity, settings, time, and the ways to the log and the peers.
/// </summary>
/// <remarks>
/// Invariants: a log item precedes every message that promises it, and no version leaves the node before the clock
/// reservation on disk covers it.
/// </remarks>
internal sealed class ReplicaContext
{
    private long _tickedMs;
    private long? _lateTickMs;
    private bool _hasOnlyOneReplica = true;

    public ReplicaContext(ReplicaSettings settings, ReplicaIdentity identity, ulong hashSeed)
    {
        (Settings, Identity, HashSeed, Time) = (settings, identity, hashSeed, new(settings));
        Durability = new(this);
        Unsynced = new(this);
        (Reservation, Watermark) = (new(this), new(this));
        Outbox = new(settings.Durable, () => Reservation.IsExceeded);
        (StoredDefinitions, StoredMapEpoch) = (Durability.Track(0UL), Durability.Track(0L));
        StoredDefinitions.Written = DefinitionSet.Empty.Hash;
    }

    /// <summary>Only the memory limits and the founder flag change after construction.</summary>
    public ReplicaSettings Settings { get; set; }

    public ReplicaIdentity Identity { get; }

    public ReplicaStage Stage { get; } = new();

    public FoundingHolds Founding { get; } = new();

    public ClockReservation Reservation { get; }

    public Durability Durability { get; }

    public UnsyncedVotes Unsynced { get; }

    public Watermark Watermark { get; }

    /// <summary>Secret from clients: it keeps chosen keys from colliding.</summary>
    public ulong HashSeed { get; }

    /// <summary>The hash of the users and settings that this replica knows.</summary>
    public ulong DefinitionsHash => StoredDefinitions.Written;

    /// <summary>That hash, on its way to the disk.</summary>
    public SyncedValue<ulong> StoredDefinitions { get; }

    /// <summary>What versions are stamped with.</summary>
    public HybridClock Clock { get; } = new();

    public Outbox Outbox { get; }

    public Markers Markers => field ??= new(this);

    public ReplicaCounters Counters { get; } = new();

    public NodeClock Time { get; }

    /// <summary>Unix milliseconds of the current turn.</summary>
    public long NowMs => Time.NowMs;

    /// <summary>
    /// What intervals and time-outs are measured in: a wall clock that is set back by an hour must not silence the
    /// replica for one.
    /// </summary>
    public long ElapsedMs { get; private set; }

    /// <summary>The elapsed time at the last tick, without this replica's own pauses.</summary>
    public long RunningMs { get; private set; }

    /// <summary>The running time between the last two ticks.</summary>
    public long TickMs { get; private set; }

    /// <summary>The rest of the time between them.</summary>
    public long PausedMs { get; private set; }

    /// <summary>The running time since the last tick.</summary>
    public long SinceTickMs => Math.Min(ElapsedMs - _tickedMs, HealthTimes.MaxTickMs);

    /// <summary>True if a recent tick was late, so that this replica cannot time others precisely.</summary>
    public bool IsUneven => SinceTickMs == HealthTimes.MaxTickMs || RunningMs - _lateTickMs < Times.TimeoutMs;

    /// <summary>True from a pause of this replica until its next tick.</summary>
    public bool HasPaused => ElapsedMs - _tickedMs > Times.PauseMs;

    /// <summary>When the last pause ended, in <see cref="ElapsedMs"/>.</summary>
    public long ResumedMs { get; private set; }

    public HealthTimes Times => new(Settings.LeaderTimeoutMs);

    /// <summary>Unix milliseconds of the first turn.</summary>
    public long StartedMs { get; private set; }

    /// <summary>
    /// When the next status is due, in <see cref="ElapsedMs"/>; 0 where something changed that the others wait for.
    /// </summary>
    public long NextStatusMs { get; set; }

    /// <inheritdoc cref="Replica.NeedsTick"/>
    public bool NeedsTick { get; set; }

    /// <summary>The view of the leadership that statuses report. Written by the election.</summary>
    public LeaderView Leader { get; set; }

    /// <summary>The last committed record of this database, if any. Written by <see cref="Boundaries"/>.</summary>
    public TermRecord? Term { get => field?.Generation == Registry.Generation ? field : null; set; }

    /// <summary>The term in which this replica may run commands, if any. Written by <see cref="Proposer"/>.</summary>
    public VersionStamp EstablishedTerm { get; set; }

    /// <summary>True from protocol 21 on, even before that is synced: a founder serves at once.</summary>
    public bool UsesTerms =>
        Term is not null || StoredProtocol.Written.ActiveIn(StoredProtocol.Cluster) >= ProtocolVersion.Terms;

    /// <summary>True if a leader needs a term. The only replica does without, and so reads on a full disk.</summary>
    public bool NeedsMajority => UsesTerms && !(_hasOnlyOneReplica && LeastVoters <= 1);

    /// <summary>The log's last promise to wait for copies; null for none. Written by <see cref="CopyWait"/>.</summary>
    public CopyWaitItem? CopyPromise { get; set; }

    /// <summary>
    /// The epoch of the slot map that statuses report: it is on disk, and no write ignores its fence.
    /// </summary>
    public long MapEpoch => IsWritingFenced ? Math.Max(StoredMapEpoch.Synced - 1, 0) : StoredMapEpoch.Synced;

    public SyncedValue<long> StoredMapEpoch { get; }

    /// <summary>True while a command that began before the fence still writes to the fenced ranges.</summary>
    public bool IsWritingFenced { get; set; }

    /// <summary>The slot map. Written by <see cref="MapStore"/>.</summary>
    public SlotMap Map { get; set; } = SlotMap.Initial;

    /// <summary>The registered replicas. Written by <see cref="Registrations"/>.</summary>
    public ReplicaRegistry Registry
    {
        get;
        set => (field, _hasOnlyOneReplica) = (value, value.Current.Count() + value.ReservedVotes.Count() <= 1);
    } = ReplicaRegistry.Empty;

    /// <summary>True while only a sync keeps a new incarnation from registering. Writes wait for both.</summary>
    public bool AwaitsClockToRegister { get; set; }

    /// <summary>The number of seeds that count as voters. Written by <see cref="VoterSetting"/>.</summary>
    public int? OwnSeeds { get; set; }

    /// <summary>The database's <see cref="VoterFloor"/>, or the configured one until that is stored.</summary>
    public int LeastVoters => Registry.Floor.Voters is > 0 and var stored
        ? stored
        : Math.Max(Settings.LeastVoters, OwnSeeds ?? Settings.SeededVoters ?? 0);

    /// <summary>The writes of other groups on which the mutations that leave now may depend.</summary>
    public ForeignWrites ForeignWrites => field ??= new(this);

    public StoredProtocol StoredProtocol => field ??= new(this);

    /// <summary>
    /// The <see cref="ProtocolVersion"/> whose messages, stored formats and commands may be used. It is on disk, every
    /// node of the cluster speaks it, and it falls only if this replica goes over to another cluster.
    /// </summary>
    public byte ActiveProtocol => StoredProtocol.Active;

    /// <summary>The most bytes that are logged and applied as one, with room for the longest value.</summary>
    public int LongestAtomicBytes =>
        Settings.LongestBytes.Value > WriteLimits.DefaultValueBytes
            ? Math.Max(Settings.LongestAtomicBytes, Settings.LongestBytes.Value + WriteLimits.DefaultValueBytes)
            : Settings.LongestAtomicBytes;

    /// <summary>The protocol versions that statuses and heartbeats report.</summary>
    public ProtocolReport Protocol() => StoredProtocol.Report;

    /// <summary>
    /// Stands for a registry in the answers of a sync session. A session brings commits without their records, so both
    /// sides must know the same last one.
    /// </summary>
    public ulong WithTerm(ulong registry) => WithTerm(registry, Term);

    public static ulong WithTerm(ulong registry, TermRecord? record) =>
        record is null ? registry : ByteHash.Mix(registry, (ulong)record.Number);

    public void Advance(long wallMs, long monotonicMs)
    {
        var wasStepped = Time.StepMs != 0;
        Pass(Time.Advance(wallMs, monotonicMs));
        // Peers whose clocks have stepped too need to know before they give a key a deadline.
        if (wasStepped != (Time.StepMs != 0))
            (NextStatusMs, NeedsTick) = (0, true);
    }

    public void Advance(long nowMs) => Pass(Time.Advance(nowMs));

    public void Tick()
    {
        ResumedMs = HasPaused ? ElapsedMs : ResumedMs;
        (TickMs, PausedMs) = (SinceTickMs, ElapsedMs - _tickedMs - SinceTickMs);
        _lateTickMs = PausedMs > 0 ? RunningMs : _lateTickMs;
        (RunningMs, _tickedMs, NeedsTick) = (RunningMs + TickMs, ElapsedMs, false);
        Time.Tick();
    }

    private void Pass(long passedMs)
    {
        if (StartedMs == 0)
            StartedMs = NowMs;
        ElapsedMs += passedMs;
    }
}

/// <summary>Who a replica is: of these only the folder's identity stays when it gives up its contents.</summary>
internal sealed class ReplicaIdentity(string name, IncarnationId incarnation, ReplicaId folder, string member)
{
    /// <summary>The node's name, for people.</summary>
    public string Name { get; } = name;

    /// <summary>The incarnation under which it numbers the mutations that it accepts.</summary>
    public IncarnationId Incarnation { get; set; } = incarnation;

    /// <summary>The identity of the data folder; of this process where there is none.</summary>
    public ReplicaId Folder { get; } = folder;

    /// <summary>The identity of the data, under which it is registered.</summary>
    public ReplicaId ReplicaId { get; set; } = folder;

    /// <summary>This process as the cluster knows it.</summary>
    public string Member { get; set; } = member;
}

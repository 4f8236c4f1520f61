namespace KvStore.Core.Replication;

/// <summary>
/// A replica as a pure state machine. Commands, peer messages, membership events and the time go in; log items and
/// messages come out in <see cref="Outbox"/>. It uses no sockets, clocks, threads or actors. This type is the driver's
/// interface; everything else is on the facets.
/// </summary>
/// <remarks>
/// One owner makes all calls, one at a time, in this order:
/// <list type="number">
/// <item>With a log, recover first: set <see cref="Persistence.IsRecovering"/>, pass each stored item to
/// <see cref="Persistence.Restore"/>, and clear the flag. Recovery may span many turns.</item>
/// <item>Begin every turn with <see cref="Advance(long, long)"/>.</item>
/// <item>Give it the turn's input: <see cref="Receive"/>, a membership event, <see cref="Tick"/>, or client
/// commands. Commands need <see cref="Ready"/>, and wait for <see cref="Persistence.MayStamp"/>.</item>
/// <item>Optionally call <see cref="Tick"/> ahead of its time if <see cref="NeedsTick"/>.</item>
/// <item>Call <see cref="Flush"/> after a tick, and soon after any turn that leaves <see cref="NeedsFlush"/> true. One
/// flush may cover many turns.</item>
/// <item>End every turn by draining the outbox: write its items to the log, send its effects in order, and clear it. An
/// effect marked <see cref="Effect.AfterWrite"/> may leave only once the items are written.</item>
/// <item>Sync the log when the fsync policy, <see cref="Quorum.AwaitsSync"/>, <see cref="Groups.AwaitsSync"/> or the
/// clock reservation requires it: flush and write,
/// call <see cref="Persistence.SyncStarting"/>, sync, and call <see cref="Persistence.SyncDone"/>.
/// Call <see cref="Persistence.SyncClaimed"/> once that sync is itself recorded on disk.</item>
/// <item>Release a reply once its writes are as durable as the policy promises and its round is committed. Release
/// neither replies nor marked effects while <see cref="Persistence.HasUnreservedVersions"/>.</item>
/// <item>For a snapshot, flush and write, call <see cref="Persistence.BeginSnapshot"/>, take chunks over any number of
/// turns, and call <see cref="Persistence.EndSnapshot"/>, also after a failure.</item>
/// <item>While <see cref="Persistence.MustSetAside"/>, save a backup; then call
/// <see cref="Persistence.CompleteSetAside"/>. Likewise for <see cref="Persistence.UnsavedReturn"/>.</item>
/// </list>
/// </remarks>
public sealed partial class Replica : IDisposable
{
    private readonly ReplicaContext _context;
    private readonly ReplicaStage _lifecycle = new();
    private readonly ClockReservation _clock;
    private readonly Peers _peers;
    private readonly WriteGuard _guard;
    private readonly Contents _contents;
    private readonly RecentReads _reads;
    private readonly Origins _origins;
    private readonly Tail _tail;
    private readonly Backfills _backfills;
    private readonly MutationStream _stream;
    private readonly OriginCloser _closer;
    private readonly TombstoneCollector _collector;
    private readonly SyncReceiver _receiver;
    private readonly SyncScheduler _scheduler;
    private readonly Repairs _syncs;
    private readonly ReplicatedUsers _users;
    private readonly StatusBoard _status;
    private readonly Registrar _registrar;
    private readonly Generations _generations;
    private readonly CommitForks _forks;
    private readonly StatusIntake _statuses;
    private readonly Bootstrap _bootstrap;
    private readonly AbsentReplicas _absent;
    private readonly Rebuild _rebuild;
    private readonly Returns _returns;

    /// <summary>Creates an empty replica, which loads until it has found out what its peers hold.</summary>
    /// <param name="settings">Bounds and intervals.</param>
    /// <param name="incarnation">Random and never used before; not 0.</param>
    /// <param name="hashSeed">Secret from clients.</param>
    /// <param name="member">This process as the cluster knows it, <c>address#uid</c>.</param>
    /// <param name="replicaId">
    /// The identity of the data folder; without one, 0: a process that starts again is another replica.
    /// </param>
    public Replica(
        ReplicaSettings settings,
        IncarnationId incarnation,
        ulong hashSeed,
        string member,
        ReplicaId replicaId = default)
    {
        ArgumentNullException.ThrowIfNull(settings);
        ArgumentOutOfRangeException.ThrowIfEqual(incarnation, IncarnationId.None);
        var folder = replicaId == ReplicaId.None ? ReplicaId.Of(incarnation) : replicaId;
        _context = new(settings, new(settings.Name, incarnation, folder, member), hashSeed);
        var log = new LogQueue(_context);
        _clock = new(_context, log);
        Outbox.HasUnreservedVersions = () => _clock.IsExceeded;
        var durability = new Durability(_context, _clock);
        var registrations = new Registrations(_context, log, durability);
        _peers = new(_context, registrations);
        _guard = new(_context, _lifecycle, registrations, _peers);
        var watermark = new Watermark(_context);
        _contents = new(_context, log, watermark);
        _reads = new(_context, _peers, _contents.Keyspace);
        _origins = new(_context, _lifecycle, durability, registrations);
        var conflicts = new ConflictDetector(_context, _lifecycle, _contents.Keyspace, _contents.Displaced);
        _tail = new(_context, log, registrations, _origins, _contents.Renewals);
        var draft = new Draft(_context, _contents);
        _backfills = new(_context, _lifecycle, registrations, _peers, _origins);
        _stream = new(
            _context, _lifecycle, log, registrations, _peers, watermark, _contents, _origins, conflicts, _backfills);
        var writes = new ClientWrites(_context, _clock, _peers, _contents, _origins, conflicts, _stream, draft);
        Data = new(_context, _contents, writes, _stream, draft);
        _closer = new(_context, _lifecycle, log, registrations, _peers, watermark, _origins);
        _collector = new(_context, _lifecycle, log, registrations, watermark, _contents, _origins, _tail, _closer);
        _users = new(_context, _lifecycle, log, _peers);
        var (maps, held) = (new MapStore(_context, log, _contents), new HeldReturns(_context, _lifecycle, log));
        _returns = new(_context, _lifecycle, registrations, _peers, _contents, _origins, _stream, writes, held);
        _rebuild = new(
            _context, _lifecycle, log, durability, registrations, _peers, watermark, _contents, _origins, _tail,
            _stream, _collector, () => _users.Registry.Libraries.Any());
        _receiver = new(
            _context, _lifecycle, log, registrations, _peers, watermark, _contents, _origins, _stream,
            new SuspectRepair(_context, _lifecycle, watermark, _contents, _stream), _rebuild);
        _scheduler = new(_context, _lifecycle, registrations, _peers, _contents, _receiver);
        var donor = new SyncDonor(_context, _lifecycle, registrations, _peers, watermark, _contents, _origins, _stream);
        _syncs = new(donor, _receiver, _scheduler);
        _status = new(
            _context, _lifecycle, registrations, _users, _peers, watermark, _contents, _origins, _tail, _closer);
        var directory = new ReplicaDirectory(_context, registrations, _peers, _origins);
        _registrar = new(
            _context, _lifecycle, _clock, registrations, _peers, directory, _status, _receiver,
            _rebuild, _returns, new(_context, registrations, _peers));
        _generations = new(_context, _lifecycle, registrations, _users, _peers, _origins, _rebuild, _registrar);
        _forks = new(_context, _lifecycle, registrations, _peers, _origins, _registrar);
        _statuses = CreateStatusIntake(registrations);
        _bootstrap = new(
            _context, _lifecycle, log, _clock, registrations, _peers, watermark, _contents,
            _origins, _backfills, _guard, _status, _receiver, _registrar, _returns, () => maps.Map);
        Leadership = new(
            _context, _lifecycle, registrations, _peers, _guard, watermark, _origins, _tail, _backfills, _stream,
            _scheduler);
        Quorum = new(
            _context, _lifecycle, log, _clock, registrations, _peers, watermark, _contents, _origins, _stream, writes,
            _tail, draft, Leadership);
        (Groups, Upgrades) = CreateClusterFacets(registrations, MovePartsOf(registrations, writes, maps));
        _absent = new(
            _context, registrations, _peers, _origins, _contents.TombstoneBudget, Quorum, _registrar,
            new(_context, registrations, _peers, Leadership.Connectivity), Layout);
        _stream.OnDecision = _absent.OnDecision;
        Persistence = CreatePersistence(log, durability, registrations, maps);
        Administration = new(
            _context, _lifecycle, _users, _status, _registrar, _generations, _forks, _bootstrap, _scheduler);
        Status = CreateStatus(registrations, directory, watermark, conflicts);
    }

    /// <summary>Reads and writes the keyspace.</summary>
    public ReplicaData Data { get; }

    /// <summary>Consensus, acknowledgements and session tokens.</summary>
    public Quorum Quorum { get; }

    /// <summary>The elected leader.</summary>
    public Leadership Leadership { get; }

    /// <summary>The slot map, the nodes of all groups, and rebalancing.</summary>
    public Groups Groups { get; }

    /// <summary>The protocol versions of this node and the others.</summary>
    public Upgrades Upgrades { get; }

    /// <summary>Recovery, syncs and snapshots.</summary>
    public Persistence Persistence { get; }

    /// <summary>The health of this replica's disk and its peers'.</summary>
    public Disks Disks => field ??= new(_context, _clock, _peers, Leadership);

    /// <summary>Copies for exact backups.</summary>
    public Copies Copies => field ??= new(_context, _contents, _origins, _stream, _scheduler, Data);

    /// <summary>Operator actions.</summary>
    public Administration Administration { get; }

    /// <summary>The read-only state of replication.</summary>
    public Status Status { get; }

    /// <summary>The id under which this process numbers its mutations. It changes when the data is discarded.</summary>
    public IncarnationId Incarnation => _context.Identity.Incarnation;

    /// <summary>This process as the cluster knows it. <see cref="Rename"/> changes it.</summary>
    public string Member => _context.Identity.Member;

    /// <summary>False while loading, when the replica neither serves clients, acknowledges nor donates.</summary>
    public bool Ready => _lifecycle.IsServing;

    /// <summary>The time of the current turn, in Unix milliseconds. It ignores a wall clock that is wrong.</summary>
    public long NowMs => _context.NowMs;

    /// <summary>Monotonic milliseconds since the start, for intervals.</summary>
    public long ElapsedMs => _context.ElapsedMs;

    /// <summary>
    /// True if <see cref="Flush"/> has something to put into the outbox. A loading replica's acknowledgements do not
    /// count: they cannot leave yet, and the owner would flush in a loop.
    /// </summary>
    public bool NeedsFlush => _stream.NeedsFlush || Groups.NeedsFlush;

    /// <summary>
    /// True if a step towards serving, this replica's or a peer's, waits for the next <see cref="Tick"/>. Ticking now
    /// is optional, and saves the rest of the interval.
    /// </summary>
    public bool NeedsTick => _context.NeedsTick;

    /// <summary>True while more tombstones are due than a tick has collected.</summary>
    public bool HasTombstonesToCollect => _collector.IsBehind;

    /// <inheritdoc cref="Context.Markers"/>
    public Markers Markers => _context.Markers;

    /// <summary>What must be sent.</summary>
    public Outbox Outbox => _context.Outbox;

    /// <summary>Gives the replica the clock readings of this turn; every input follows one.</summary>
    /// <param name="wallMs">The wall clock, in Unix milliseconds. It may step in either direction.</param>
    /// <param name="monotonicMs">A clock that never steps, in milliseconds from any origin.</param>
    public void Advance(long wallMs, long monotonicMs)
    {
        _context.Advance(wallMs, monotonicMs);
        OnTimeChanged();
    }

    /// <summary>Sets <see cref="NowMs"/> without reading the clocks.</summary>
    public void Advance(long nowMs)
    {
        _context.Advance(nowMs);
        OnTimeChanged();
    }

    /// <summary>Time has passed; called about ten times a second.</summary>
    public void Tick()
    {
        _context.NeedsTick = false;
        _context.Time.Tick();
        OnTimeChanged();
        _contents.Expiry.LogStep();
        Disks.Tick();
        // First, so that no status repeats a claim from before a pause.
        Leadership.Tick();
        _status.SendIfDue();
        _receiver.Check();
        Upgrades.FollowPeers();
        _forks.Tick();
        if (Ready)
            _registrar.EnsureRegistered();
        else
            _bootstrap.Load();
        _registrar.ForgetPredecessors();
        _registrar.TakeVote(Quorum.Electorate, Quorum.Reserved);
        _absent.Tick();
        _guard.Check();
        _stream.Tick();
        _backfills.RequestAll();
        _clock.KeepAhead(hasTombstones: Data.Tombstones > 0);
        _scheduler.CheckInterval();
        _scheduler.CheckMissing();
        Quorum.Check();
        _closer.CloseGone(_receiver.SyncSession?.Donor ?? IncarnationId.None, _contents.TombstoneBudget.IsSpent);
        _scheduler.StartDue();
        _collector.Collect();
        // After a restart, renewals may be later in the log, or among the mutations that are yet to be fetched.
        // And until a transfer runs, no peer may have corrected the time.
        if (Data.SweepsExpired && (Ready || (!_lifecycle.IsComplete && _receiver.IsTransferring)))
            _contents.Expiry.ExpireDue();
        _scheduler.CheckSuspects();
        _contents.Reclaim();
        _contents.Scrub();
        _reads.Tick();
        Markers.Tick();
        Leadership.Update();
        _status.SendIfLeaderChanged();
        Groups.Tick();
        Upgrades.Raise();
    }

    /// <summary>Collects another slice of tombstones if <see cref="HasTombstonesToCollect"/>.</summary>
    public void CollectTombstones() => _collector.CatchUp();

    /// <summary>
    /// Puts what has collected into the outbox: pending mutations as one message, and one acknowledgement for each
    /// origin.
    /// </summary>
    public void Flush()
    {
        Groups.Flush();
        _stream.PublishPending();
        _stream.Flush();
    }

    /// <inheritdoc/>
    public void Dispose() => _contents.Dispose();

    private void OnTimeChanged()
    {
        _contents.Keyspace.Advance(NowMs);
        _contents.Keyspace.Uses.CountsFrequency = Data.CountsFrequency;
        if (Ready)
            _contents.Expiry.Final.Enforce();
    }

    private (Groups, Upgrades) CreateClusterFacets(Registrations registrations, MoveParts parts) => (
        new(_lifecycle, registrations, _peers, _users, _status, parts), new(_lifecycle, registrations, _peers, parts));

    private Persistence CreatePersistence(
        LogQueue log, Durability durability, Registrations registrations, MapStore maps) => new(
        _context, _lifecycle, log, _clock, durability, registrations, _contents, _origins, _rebuild, _returns, Quorum,
        Groups,
        new ReplicaSnapshot(
            _context, _lifecycle, _clock, registrations, _users, _contents.Watermark, _contents, _origins,
            Quorum.Electorate, _tail, _returns.Held, maps),
        new ReplicaRecovery(
            _context, _lifecycle, registrations, _users, _contents.Watermark, _contents, _origins, _stream, _rebuild,
            Quorum.Electorate, _tail, _returns.Held, maps));

    private StatusIntake CreateStatusIntake(Registrations registrations) => new(
        _context, _lifecycle, registrations, _registrar, _generations, _forks, _users, _peers, _guard, _origins,
        _stream, _closer, _collector);

    private (SlotMap Map, bool HasSpare) Layout() =>
        (Groups.Map, Groups.Nodes.Any(node => node.Group == SlotMap.SpareGroup && Groups.IsAlive(node.Replica)));

    private Status CreateStatus(
        Registrations registrations, ReplicaDirectory directory, Watermark watermark, ConflictDetector conflicts) =>
        new(
            _context, _lifecycle, registrations, directory, _guard, watermark, _contents, _origins, conflicts,
            _stream, _closer, _receiver, _scheduler);

    private MoveParts MovePartsOf(Registrations registrations, ClientWrites writes, MapStore maps) => new(
        _context, _contents, writes, new(_context, _clock, _peers, _origins, _stream), Leadership.Causality,
        new(_context, registrations, _peers, _origins, _tail, Leadership.Causality), new(_context, _peers), maps,
        _scheduler);
}

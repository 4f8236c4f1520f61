using KvStore.Core.Storage;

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
/// <item>Release a reply once its writes are as durable as the policy promises, its round is committed, and
/// <see cref="CopyWait.Released"/> allows it. Release neither replies nor marked effects while
/// <see cref="Persistence.HasUnreservedVersions"/>.</item>
/// <item>For a snapshot, flush and write, call <see cref="Persistence.BeginSnapshot"/>, take chunks over any number of
/// turns, and call <see cref="Persistence.EndSnapshot"/>, also after a failure.</item>
/// <item>While <see cref="Returns.MustSetAside"/>, save a backup; then call
/// <see cref="Returns.CompleteSetAside"/>. Likewise for <see cref="Returns.UnsavedReturn"/>.</item>
/// <item>Do the owner's two steps of <see cref="Removals.Own"/>, sync while <see cref="Removals.AwaitsSync"/>, and stop
/// at <see cref="Removals.MayExit"/>.</item>
/// </list>
/// </remarks>
public sealed partial class Replica : IDisposable
{
    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly Contents _contents;
    private readonly MutationStream _stream;
    private readonly Repairs _repairs;
    private readonly TombstoneCollector _collector;
    private readonly StatusBoard _status;
    private readonly ReplicaLife _life;
    private readonly AbsentReplicas _absent;
    private readonly BackgroundWalks _walks;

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
        _peers = new(_context);
        Definitions = new(_context, _peers);
        _contents = new(_context);
        _stream = new(_context, _peers, _contents, Definitions);
        Data = new(_context, _peers, _contents, _stream);
        Cold = new(_context, _peers, _contents, Data.Scope);
        _repairs = new(_context, _peers, _contents, _stream);
        Leadership = new(_context, _peers, _stream, _repairs);
        Quorum = new(_context, _peers, _contents, _stream, Data, Leadership);
        _collector = new(_context, _peers, _contents, _stream.Origins, Quorum.Tail);
        _status = new(_context, Definitions, _peers, _contents, _stream.Origins, Quorum.Tail, _collector.Closer);
        var moves = new MoveParts(
            _context, _peers, _contents, _stream, Data.Writes, _repairs.Scheduler, Quorum.Tail, Cold,
            Quorum.Commits);
        Groups = new(Definitions, _status, moves);
        var rebuild = new Rebuild(_context, _peers, _contents, Quorum.Tail, _stream, _collector, Definitions);
        Returns = new(_context, _peers, _contents, _stream, Data.Writes, Cold, rebuild);
        var recovery = new ReplicaRecovery(
            _context, _peers.Registrations, Definitions, _contents, _stream, Groups.Store, Quorum, _repairs.Truncation,
            Returns);
        _life = new(
            _context, Definitions, _peers, _stream, _collector, _repairs, Quorum, _status, Groups, Returns, recovery);
        var relay = new StatusRelay(_context, _peers.Registrations, _peers, Leadership.Connectivity);
        _absent = new(_context, _peers, _stream.Origins, _contents.TombstoneBudget, Quorum, relay, Groups);

        var checks = new RemovalChecks(_context, _peers, _stream.Origins, _collector.Closer, Quorum.Electorate, Groups);
        Removals = new(_context, _peers, Leadership, Quorum.Electorate, _life.Registrar, checks);
        Upgrades = new(_context, _peers, Groups);
        Persistence = new(
            _context, _peers, Definitions, _contents, _stream, Quorum, Groups, Returns, recovery, _life.Rollback);
        Administration = new(_context, _status, _repairs, _life);
        Status = new(_context, _peers, _contents, _stream, _repairs, _collector.Closer);
        Copies = new(_context, _contents, _stream, _repairs, Data, _collector);
        _walks = new(_context, _contents, Data, _collector, Copies, _repairs.Receiver);
    }

    /// <summary>Reads the keyspace.</summary>
    public ReplicaData Data { get; }

    /// <summary>Writes the keyspace.</summary>
    public ClientWrites Writes => Data.Writes;

    /// <summary>The bounds of the data.</summary>
    public Capacity Capacity => _contents.Capacity;

    /// <summary>The values that are only on disk.</summary>
    public ColdTier Cold { get; }

    /// <summary>Says when writers should wait for the peers.</summary>
    public WriteWindow Window => _stream.Window;

    /// <summary>Says which replies must wait until a peer has their writes.</summary>
    public CopyWait CopyWait => _stream.CopyWait;

    /// <summary>Groups writes into transactions.</summary>
    public WriteScope Scope => Data.Scope;

    /// <summary>Reports the changes of the keyspace.</summary>
    public ChangeFeed Changes => _contents.Keyspace.Changes;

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

    /// <summary>The data that a rebuild must keep.</summary>
    public Returns Returns { get; }

    /// <summary>The health of the other nodes.</summary>
    public HealthTracker Health => _peers.Health;

    /// <summary>This replica's disk, compared with its peers'.</summary>
    public Disks Disks => Health.Disks;

    /// <summary>Copies for exact backups.</summary>
    public Copies Copies { get; }

    /// <summary>The cursors of KVWATCH.</summary>
    public Watches Watches => field ??= new(_context, _contents, _stream, _peers, Quorum.Electorate);

    /// <summary>The time up to which no renewal is in flight.</summary>
    public RenewalHorizon Renewals => field ??= new(_context, _peers, Quorum.Tail.AwaitWrites);

    /// <summary>Retires this node, or another of its group.</summary>
    public Removals Removals { get; }

    /// <summary>Operator actions.</summary>
    public Administration Administration { get; }

    /// <summary>The users, settings and function libraries of the cluster.</summary>
    public Definitions Definitions { get; }

    /// <summary>The read-only state of replication.</summary>
    public Status Status { get; }

    /// <summary>The id under which this process numbers its mutations. It changes when the data is discarded.</summary>
    public IncarnationId Incarnation => _context.Identity.Incarnation;

    /// <summary>This process as the cluster knows it. <see cref="Rename"/> changes it.</summary>
    public string Member => _context.Identity.Member;

    /// <summary>False while the replica loads or is repaired, and so answers no clients.</summary>
    public bool Ready => _context.Stage.AnswersClients;

    /// <summary>The time of the current turn, in Unix milliseconds. It ignores a wall clock that is wrong.</summary>
    public long NowMs => _context.NowMs;

    /// <summary>Monotonic milliseconds since the start, for intervals.</summary>
    public long ElapsedMs => _context.ElapsedMs;

    /// <summary>
    /// True if <see cref="Flush"/> has something to put into the outbox. A loading replica's acknowledgements do not
    /// count: they cannot leave yet, and the owner would flush in a loop.
    /// </summary>
    public bool NeedsFlush => _stream.NeedsFlush || Groups.NeedsFlush || Quorum.NeedsFlush;

    /// <summary>
    /// True if a step towards serving, this replica's or a peer's, waits for the next <see cref="Tick"/>. Ticking now
    /// is optional, and saves the rest of the interval.
    /// </summary>
    public bool NeedsTick => _context.NeedsTick;

    /// <summary>True if background work is due between two ticks.</summary>
    public bool HasSliceDue => _collector.IsBehind || _walks.IsDue;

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
        Removals.Tick();
        if (Removals.IsRetired)
            return;
        var hasPaused = _context.HasPaused;
        _context.Tick();
        OnTimeChanged();
        _contents.Expiry.LogStep();
        Health.Tick(Quorum.Electorate.Voters, Quorum.Electorate.Size);
        _contents.Capacity.Tick(Health, _peers.Registry);
        Writes.Account.Tick(Health);
        Data.Writes.NoteLimits();
        // First, so that no status repeats a claim from before a pause.
        Leadership.Tick(hasPaused);
        _status.SendIfDue();
        foreach (var chunk in _repairs.Receiver.TakeEarly())
            Repair(chunk);
        _repairs.Receiver.Check();
        Upgrades.FollowPeers();
        _contents.LoadLimit.Tick(_peers);
        _life.Tick();
        _absent.Tick();
        Returns.Tick();
        _peers.Guard.Check();
        _stream.Tick();
        _stream.Backfills.RequestAll();
        _context.Reservation.KeepAhead(hasTombstones: Data.Tombstones > 0);
        _repairs.Scheduler.CheckInterval();
        _repairs.Scheduler.CheckMissing();
        Quorum.Check();
        _collector.Closer.CloseGone(
            _repairs.Receiver.SyncSession?.Donor ?? IncarnationId.None, _contents.TombstoneBudget.IsSpent);
        // All commands wait for a change of voters, and only a session under its registry completes it.
        if (Quorum.Electorate.IsInstalling)
            _repairs.Receiver.RestartIfOutdated();
        _repairs.Scheduler.StartDue();
        if (Quorum.Electorate.IsInstalling)
            _repairs.Scheduler.Hurry();
        _contents.TombstoneBudget.Tick();
        _walks.Tick();
        _repairs.Scheduler.CheckSuspects();
        Copies.Tick();
        Cold.Tick();
        Data.Reads.Tick(Data.Writes.IsLimited);
        Markers.Tick();
        Leadership.Update();
        if (_context.UsesTerms)
            Quorum.Settle();
        _status.SendIfLeaderChanged();
        Groups.Tick();
        Upgrades.Raise();
    }

    /// <summary>Does a slice of that work if <see cref="HasSliceDue"/>. Otherwise the ticks do all of it.</summary>
    public void RunSlice()
    {
        _collector.CatchUp();
        _walks.RunSlice();
    }

    /// <summary>
    /// Puts what has collected into the outbox: pending mutations as one message, and one acknowledgement for each
    /// origin.
    /// </summary>
    public void Flush()
    {
        Groups.Flush();
        _stream.PublishPending();
        _stream.Flush();
        Quorum.Flush();
        Data.Restored.Flush();
    }

    /// <inheritdoc/>
    public void Dispose() => _contents.Dispose();

    private void OnTimeChanged()
    {
        _contents.Keyspace.Advance(NowMs);
        _contents.Keyspace.Uses.CountsFrequency = Data.CountsFrequency;
        Data.Restored.ApplyArrived();
        if (Ready)
            _contents.Expiry.Final.Enforce();
    }
}

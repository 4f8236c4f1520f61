using KvStore.Core.Replication.AntiEntropy;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Entries;
using KvStore.Core.Replication.Facets;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Streams;

namespace KvStore.Core.Replication;

/// <summary>
/// A whole replica as a state machine: client commands, peers' messages, membership and the time go in; replies are
/// read off the keyspace, and what must be sent comes out in <see cref="Outbox"/>. It knows no sockets, clocks, threads
/// or actors. One owner calls it, one call at a time, and drains the outbox after every turn.
/// </summary>
/// <remarks>
/// It is a switchboard: it hands every input to the part that owns what is touched, in the order in which the parts
/// build on each other, and none of them knows it. What it shows of them to commands and people is in Views.
/// </remarks>
public sealed partial class Replica : IDisposable
{
    private readonly ReplicaContext _context;
    private readonly Lifecycle _lifecycle = new();
    private readonly LogQueue _log;
    private readonly ClockReservation _clock;
    private readonly Durability _durability;
    private readonly Registrations _registrations;
    private readonly Peers _peers;
    private readonly ClockGuard _guard;
    private readonly Watermark _watermark;
    private readonly Contents _contents;
    private readonly Origins _origins;
    private readonly ConflictDetector _conflicts;
    private readonly Backfills _backfills;
    private readonly MutationStream _stream;
    private readonly ClientWrites _writes;
    private readonly OriginCloser _closer;
    private readonly TombstoneCollector _collector;
    private readonly Rebuild _rebuild;
    private readonly SyncReceiver _receiver;
    private readonly SyncScheduler _scheduler;
    private readonly SyncIntake _syncs;
    private readonly ReplicatedUsers _users;
    private readonly StatusBoard _status;
    private readonly ReplicaDirectory _directory;
    private readonly Registrar _registrar;
    private readonly Generations _generations;
    private readonly StatusIntake _statuses;
    private readonly Bootstrap _bootstrap;
    private readonly Quorum _quorum;
    private readonly ClientSessions _sessions;
    private readonly ReplicaSnapshot _snapshot;
    private readonly ReplicaRecovery _recovery;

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
        _log = new(_context);
        _clock = new(_context, _log);
        Outbox.HasUnreservedVersions = () => _clock.IsExceeded;
        _durability = new(_context, _clock);
        _registrations = new(_context, _log, _durability);
        _peers = new(_context, _registrations);
        _guard = new(_context, _lifecycle, _registrations, _peers);
        _watermark = new(_context);
        _contents = new(_context, _log, _watermark);
        _origins = new(_context, _lifecycle, _durability, _registrations);
        _conflicts = new(_context, _lifecycle);
        _backfills = new(_context, _lifecycle, _peers, _origins);
        _stream = new(
            _context, _lifecycle, _log, _registrations, _peers, _watermark, _contents, _origins,
            _conflicts, _backfills);
        _writes = new(_context, _clock, _peers, _contents, _conflicts, _stream);
        Data = new(_context, _contents, _writes, _stream);
        _closer = new(_context, _lifecycle, _log, _registrations, _peers, _watermark, _origins);
        _collector = new(_context, _lifecycle, _log, _registrations, _watermark, _contents, _origins, _closer);
        _rebuild = new(
            _context, _lifecycle, _log, _durability, _registrations, _peers, _watermark, _contents,
            _origins, _stream, _collector);
        var donor = new SyncDonor(
            _context, _lifecycle, _registrations, _peers, _watermark, _contents, _origins, _stream);
        var suspects = new SuspectRepair(_context, _lifecycle, _watermark, _contents, _stream);
        _receiver = new(
            _context, _lifecycle, _log, _registrations, _peers, _watermark, _contents, _origins,
            _stream, suspects, _rebuild);
        _scheduler = new(_context, _lifecycle, _registrations, _peers, _contents, _receiver);
        _syncs = new(donor, _receiver, _scheduler);
        _users = new(_context, _lifecycle, _log, _peers);
        _status = new(
            _context, _lifecycle, _registrations, _users, _peers, _watermark, _contents, _origins, _closer);
        _directory = new(_context, _registrations, _peers, _origins);
        _registrar = new(
            _context, _lifecycle, _clock, _registrations, _peers, _directory, _status, _receiver,
            _rebuild, new(_context, _registrations, _peers));
        _generations = new(_context, _lifecycle, _registrations, _users, _peers, _origins, _rebuild, _registrar);
        _statuses = new(
            _context, _lifecycle, _registrations, _registrar, _generations, _users, _peers, _guard, _origins, _stream,
            _closer, _collector);
        _bootstrap = new(
            _context, _lifecycle, _log, _clock, _registrations, _peers, _watermark, _contents,
            _origins, _backfills, _guard, _status, _receiver, _registrar);
        _quorum = new(
            _context, _lifecycle, _log, _clock, _durability, _registrations, _peers, _contents, _origins, _stream,
            _writes);
        _sessions = new(_context, _registrations, _watermark, _contents, _origins);
        _snapshot = new(
            _context, _lifecycle, _clock, _registrations, _users, _watermark, _contents, _origins, _quorum.Electorate);
        _recovery = new(
            _context, _lifecycle, _registrations, _users, _watermark, _contents, _origins, _stream, _rebuild,
            _quorum.Electorate);
    }

    /// <summary>Reads and writes the keyspace.</summary>
    public ReplicaData Data { get; }

    /// <summary>What must be sent.</summary>
    public Outbox Outbox => _context.Outbox;

    /// <summary>Sets the time of this turn; every input follows one. It may be set back.</summary>
    public void Advance(long nowMs)
    {
        _context.Advance(nowMs);
        _contents.Keyspace.Advance(nowMs);
    }

    /// <summary>Time has passed; called about ten times a second.</summary>
    public void Tick()
    {
        _status.SendIfDue();
        _receiver.Check();
        if (Ready)
            _registrar.EnsureRegistered();
        else
            _bootstrap.Load();
        _registrar.ForgetPredecessors();
        _registrar.TakeVote();
        _guard.Check();
        _backfills.RequestAll();
        _clock.KeepAhead(hasTombstones: Data.Tombstones > 0);
        _scheduler.CheckInterval();
        _quorum.Check();
        _closer.CloseGone(_receiver.SyncSession?.Donor ?? IncarnationId.None);
        _scheduler.StartDue();
        _collector.Collect();
        if (Data.SweepsExpired)
            _contents.Expiry.ExpireDue();
        _scheduler.CheckSuspects();
        _contents.Scrub();
    }

    /// <summary>Takes in a message of a peer.</summary>
    public void Receive(PeerMessage message)
    {
        switch (message)
        {
            case Mutations mutations:
                _stream.Receive(mutations);
                break;
            case Acknowledge acknowledge:
                _stream.OnAcknowledge(acknowledge);
                break;
            case AcknowledgeRequest request:
                _stream.OnAcknowledgeRequest(request);
                break;
            case ReplicaStatus status:
                OnStatus(status);
                break;
            case BackfillRequest request:
                _stream.OnBackfillRequest(request);
                break;
            case BackfillEnd end:
                if (_backfills.OnEnd(end) is { } holder)
                    _scheduler.OnGap(holder);
                break;
            case RegistryUpdate update:
                OnRegistryUpdate(update);
                break;
            case GenerationClaim claim:
                _generations.OnClaim(claim);
                break;
            case UsersUpdate update:
                _users.OnUpdate(update);
                break;
            case QuorumRead or QuorumReport or QuorumHold or QuorumHeld:
                _quorum.Receive(message);
                break;
            default:
                OnSyncMessage(message);
                break;
        }
    }

    /// <summary>The cluster has a member, this process or another, that is up and reachable.</summary>
    public void MemberUp(string member)
    {
        _peers.MemberUp(member);
        _status.Send();
        _status.Publish();
    }

    /// <summary>A member is gone from the cluster and does not come back as the same.</summary>
    public void MemberRemoved(string member)
    {
        foreach (var replica in _peers.MemberRemoved(member))
            _origins.RemoveUnwritten(replica);
    }

    /// <summary>
    /// Puts what has collected into the outbox: pending mutations as one message, and one acknowledgement for each
    /// origin.
    /// </summary>
    public void Flush()
    {
        // Mutations leave before the questions that are about them, and what those bring is logged with the rest.
        _stream.PublishPending();
        _quorum.Flush();
        _stream.Flush();
    }

    /// <inheritdoc/>
    public void Dispose() => _contents.Dispose();

    private void OnStatus(ReplicaStatus status)
    {
        if (!_statuses.Receive(status))
            return;
        if (!Ready)
            _bootstrap.Load();
        _backfills.RequestAll();
    }

    private void OnRegistryUpdate(RegistryUpdate update)
    {
        if (!_registrar.OnUpdate(update))
            return;
        if (!Ready)
            _bootstrap.Load();
        // Little goes on between replicas until each has said that it knows the same registry.
        _status.Send();
    }

    private void OnSyncMessage(PeerMessage message)
    {
        _syncs.Receive(message);
        if (_receiver.TakeCompleted() is not { } session)
            return;
        _quorum.Electorate.OnCompleted(session);
        _bootstrap.BecomeReady();
        _receiver.InviteIfMore(session);
        _backfills.RequestAll();
        _scheduler.StartDue();
    }
}

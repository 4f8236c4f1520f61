using KvStore.Commands;
using KvStore.Commands.Accounts;
using KvStore.Commands.Dispatch;
using KvStore.Commands.Execution;
using KvStore.Commands.Messaging;
using KvStore.Commands.Notifications;
using KvStore.Commands.Replicas;
using KvStore.Commands.Slices;
using KvStore.Commands.Views;
using KvStore.Core.Log;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Engine.Seam;
using KvStore.Node.Healing;
using KvStore.Node.Polling;
using KvStore.Node.Replication;
using KvStore.Node.Store.Log;
using KvStore.Node.Store.PubSub;
using KvStore.Node.Store.Reporting;
using KvStore.Scripting;

namespace KvStore.Node.Store;

/// <summary>
/// Owns the dictionary: the one place where commands of clients and mutations of peers meet, one message at a time
/// and so without a lock. It decides nothing: the <see cref="Replica"/> does, and this carries out what it asks for,
/// the log before the messages and the replies.
/// </summary>
public sealed partial class StoreActor : UntypedActor, IWithTimers
{
    /// <summary>The topic to which mutations are published.</summary>
    public const string MutationsTopic = "kv.mutations";

    private const string Unsettled = "ERR the last request may or may not have been applied: ";
    private const string Ended = "ERR this node has stopped; the last request may or may not have been applied";

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    private readonly TimeProvider _time;
    private readonly NodeEndpoints _endpoints;
    private readonly Replica _replica;
    private readonly CommandExecutor _executor;
    private readonly CommandDispatcher _dispatcher;
    private readonly LuaScripts _scripts;
    private readonly NodeInfo _nodeInfo;
    private readonly StatusReporter _reporter;
    private readonly KeyspaceNotifier _notifier;
    private readonly PeerDirectory _peers;
    private readonly OperatorLog _operatorLog;
    private readonly IStoreLog _log;
    private readonly IOutsideLine _outside;
    private readonly SplitHealing _healing;
    private readonly ClusterSearch _search;
    private readonly MessageRelay _messages;
    private readonly Departure _departure;
    private readonly ClientRegistry _clients;
    private readonly ReplyGate _gate = new();
    private readonly ClusterEventLog _events = new();
    private readonly ClusterLink _link;
    private readonly IActorRef _self;
    private readonly Reminder _flush;
    private readonly Reminder _nextSlice;
    private readonly long _startedAt;
    private bool _flushIsQueued;
    private bool _sliceIsQueued;

    // Still true when the store stops: it has failed there.
    private bool _isInTurn;

    // On the replica's clock; null where no timer runs.
    private long? _ballotsDueAtMs;

    /// <summary>Creates the store of one node.</summary>
    public StoreActor(
        INodeRuntime runtime,
        NodeSettings settings,
        NodeIdentity identity,
        TimeProvider time,
        IDisk? disk,
        ClientRegistry clients,
        NodeEndpoints endpoints)
    {
        ArgumentNullException.ThrowIfNull(runtime);
        ArgumentNullException.ThrowIfNull(settings);
        _time = time;
        _endpoints = endpoints;
        _clients = clients;
        _self = Self;
        _flush = new Reminder(_self, Flush.Instance);
        _nextSlice = new Reminder(_self, NextSlice.Instance);
        _link = new ClusterLink(runtime, _self);
        _peers = new PeerDirectory(_link.Cluster.SelfUniqueAddress, _link);
        var limits = settings.Limits;
        var bounds = settings.Replica with { LongestBytes = (limits.MaxKeyBytes, limits.MaxValueBytes) };
        var self = PeerDirectory.Key(_link.Cluster.SelfUniqueAddress);
        _replica = new Replica(bounds, identity.Incarnation, identity.HashSeed, self, identity.ReplicaId);
        _replica.Advance(NowMs());
        _operatorLog = new OperatorLog(Context.GetLogger(), _replica, time);
        _log = StoreDisk.Open(
            disk, settings.Durability, _replica, _operatorLog, time, _self, share => endpoints.Recovered = share);
        _outside = runtime.Outside;
        _startedAt = time.GetTimestamp();
        var seeds = ClusterAdministration.Seeds(Context.System);
        _healing = new SplitHealing(() => _link.Cluster, seeds, _outside, _replica, endpoints, Context.GetLogger());
        _search = new ClusterSearch(() => _link.Cluster, seeds, endpoints, Context.GetLogger());
        var administration = new ClusterAdministration(() => _link.Cluster, _events, _healing, NameOf);
        _nodeInfo = new NodeInfo(
            settings, identity, time, clients, endpoints, _replica, _peers, _operatorLog, administration, runtime,
            _log, _gate);
        _departure = new Departure(_replica);
        _messages = new MessageRelay(_self, _link, _operatorLog, settings.Replica.MessageBytes)
        {
            HasOthers = () => _peers.HasOthers,
            Retry = _gate.RetrySuspended,
        };
        _scripts = new LuaScripts(settings.Scripts, time, identity.ScriptSeed, _operatorLog.Script);
        var shown = new ReplicaViews(_replica);
        var views = new CommandViews
        {
            Databases = shown.Databases,
            Time = time,
            Server = _nodeInfo,
            Settings = RuntimeSettings.Of(settings, endpoints, clients, _replica, () => _notifier!),
            Cluster = administration,
            Data = new DataAdministration(settings, endpoints, _replica, _peers),
            Snapshots = new StoreSnapshots(_nodeInfo, _log),
            Replica = _replica,
            Voters = shown,
            Scripts = _scripts,
            Users = OpenAccounts(settings),
            Observers = shown.Observers,
            Subscriptions = _messages.Subscriptions,
        };
        _executor = new CommandExecutor(StoreCommands.Table, views, limits);
        _dispatcher = new CommandDispatcher(_executor);
        _gate.Failed = _executor.CountLateError;
        _notifier = new(_executor, _messages.Subscriptions, _replica) { Events = settings.KeyspaceEvents };
        _ = new MonitorFeed(_executor, _messages.Subscriptions);
        _reporter = new StatusReporter(settings, _executor, views, _replica, clients, _events, _healing);
        JitWarmUp.RunOnce(settings, _nodeInfo, views);
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    // While the log can't be written no clock reservation can be: then writes are not kept waiting for one, but
    // refused.
    private bool AwaitsClockReservation => _replica.Ready && !_replica.Persistence.MayStamp && !_log.IsBlocked;

    /// <inheritdoc/>
    protected override void PreStart()
    {
        SubscribeToCluster();
        _outside.Listen(_self);
        Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, TickInterval);
        _log.Start(Timers);
    }

    /// <inheritdoc/>
    protected override void PostStop()
    {
        _link.Cluster.Unsubscribe(_self);
        _log.Stop(isInOrder: !_isInTurn);
        // Where the node fails, no drain of the gateway has gone before: a client that waits gets an error now.
        _gate.AbandonAll(Ended);
        _scripts.Dispose();
        _replica.Dispose();
    }

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        _isInTurn = true;
        Handle(message);
        _isInTurn = false;
    }

    private void Handle(object message)
    {
        _replica.Advance(NowMs());
        switch (message)
        {
            case ClientBatch batch:
                OnBatch(batch);
                return;
            case Flush:
                _flushIsQueued = false;
                _replica.Flush();
                break;
            case PeerMessage peer:
                _peers.Learn(peer, Sender);
                // Dropped where it can't be logged: the numbers show what is missing, and it is asked for when there
                // is space.
                if (_log.MayReceive(peer))
                    _replica.Receive(peer);
                break;
            case Tick:
                _replica.Administration.Gateway = _endpoints.Gateway?.ToString() ?? "";
                _replica.Tick();
                _replica.Flush();
                _log.Tick();
                _departure.Observe();
                _operatorLog.Observe();
                _operatorLog.Blocked(_log.Refusal);
                _healing.Tick(ElapsedMs());
                _search.Tick(ElapsedMs());
                _executor.SampleRate(ElapsedMs());
                _nodeInfo.ObserveMemory();
                _endpoints.Status = _reporter.Report(_endpoints.Status);
                break;
            case ClusterEvent.IClusterDomainEvent change:
                OnMembership(change);
                break;
            case ClusterMembership membership:
                OnNewMembership(membership);
                break;
            case ClientGone gone:
                _executor.End(gone.Session);
                break;
            case BallotsDue:
                _ballotsDueAtMs = null;
                _replica.Quorum.CheckBallots();
                break;
            case NextSlice:
                _sliceIsQueued = false;
                // Another may wait behind this one.
                if (_gate.GrantSlice())
                    QueueSlice();
                break;
            case SettingsRead read:
                RuntimeSettings.Apply(read.Settings, _clients, _replica, _notifier);
                break;
            case SubscribeAck:
                break;
            default:
                if (!_log.Receive(message)
                    && !_healing.Receive(message, ElapsedMs())
                    && !_messages.Receive(message, Sender)
                    && !_departure.Receive(message, Sender))
                    Unhandled(message);
                break;
        }
        DrainOutbox(isEndOfRound: message is Flush);
        RunWaiting();
    }

    private UserAccounts OpenAccounts(NodeSettings settings)
    {
        var accounts = new UserAccounts(StoreCommands.Table, settings.Users, _replica.Administration, _nodeInfo)
        {
            LoginFailed = _operatorLog.LoginFailed,
        };
        _clients.NeedsLogin = () => accounts.NeedsLogin;
        return accounts;
    }

    private void OnBatch(ClientBatch batch)
    {
        if (_gate.Admits(batch, AwaitsClockReservation))
        {
            Execute(batch);
            return;
        }
        _replica.Persistence.ExtendClockReservation();
        DrainOutbox();
    }

    private void RunWaiting()
    {
        while (_gate.TryAdmit(AwaitsClockReservation, out var batch))
            Execute(batch);
        while (_gate.TryResume(out var resumed))
            OnBatch(resumed);
        _gate.ReturnHeld(_log.Answerable);
    }

    private void Execute(ClientBatch batch)
    {
        var isReadOnly = _log.AnswersReads;
        var status = _dispatcher.Run(batch.Commands, batch.Session);
        // Also where no reply waits for them: what was executed is held now, or the voters' word for it is old.
        var voters = _dispatcher.StartWritePhase(batch.Session);
        DrainOutbox();
        if (voters is null || status == BatchStatus.Suspended)
            _gate.Return(batch, status, isReadOnly, _log.Awaited, _log.Answerable);
        else
            _gate.AwaitVoters(batch, status, voters, _log.Awaited);
        if (status == BatchStatus.Suspended && batch.Session.Waiting is SlicedReply)
            QueueSlice();
    }

    private string NameOf(Member member) => _peers.NameOf(member, _replica.Status.Peers, _nodeInfo.NodeName);

    // Clocks on the wall are set back; what is measured here must not be.
    private long ElapsedMs() => (long)_time.GetElapsedTime(_startedAt).TotalMilliseconds;

    private long NowMs() => _time.GetUtcNow().ToUnixTimeMilliseconds();
}

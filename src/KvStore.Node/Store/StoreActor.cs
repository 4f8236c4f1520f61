using System.Globalization;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Engine;
using KvStore.Engine.Seam;
using KvStore.Node.Clients;
using KvStore.Node.Log;
using KvStore.Node.PubSub;
using KvStore.Node.Search;
using KvStore.Node.Services;
using KvStore.Node.Shards;

namespace KvStore.Node.Store;

// A turn takes one message, and each kind of message has one owner:
//
// * Commands of clients run on the dictionary (BatchRunner). Their mutations go to the log, and through
//   DistributedPubSub to the peers.
// * Mutations and other messages of peers are applied to the replica, and are not published again (Shard).
// * Changes of the membership say which peers there are (PeerDirectory).
// * Completions of the disk let replies leave (IStoreLog).
// * Ticks do all that depends on time.

/// <summary>
/// Owns the dictionary: the one place where commands of clients and mutations of peers meet, one message at a time
/// and so without a lock.
/// </summary>
public sealed class StoreActor : UntypedActor, IWithTimers
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    private readonly TimeProvider _time;
    private readonly NodeEndpoints _endpoints;
    private readonly Shard _shard;
    private readonly BatchRunner _batches;
    private readonly ClusterServices _cluster;
    private readonly NodeServices _services;
    private readonly BusySignal _busy;
    private readonly ProcessorUse _processor;
    private readonly LongScriptHost _scripts;

    /// <summary>Creates the store of one node.</summary>
    public StoreActor(NodeEnvironment node)
    {
        ArgumentNullException.ThrowIfNull(node);
        (_time, _endpoints) = (node.Time, node.Endpoints);
        _processor = new(_time, ProcessorUse.MeterOf(_time, isEmbedded: node.Settings.Heap is null));
        var parts = StoreParts.Create(node, Self, ActorEngine.GetLogger(Context));
        _shard = parts.Shard;
        _batches = parts.Batches;
        _cluster = parts.Cluster;
        _services = parts.Services;
        _busy = parts.Busy;
        _scripts = parts.Scripts;
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>The dictionary, with its versions and the state of its replication.</summary>
    private Replica Replica => _shard.Replica;

    /// <inheritdoc/>
    protected override void PreStart()
    {
        Subscribe();
        _cluster.Start();
        Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, TickInterval);
        _shard.Start(Timers);
        _batches.Start(Timers);
        _busy.Start();
    }

    /// <inheritdoc/>
    protected override void PostStop()
    {
        _busy.Dispose();
        _cluster.Stop();
        _services.CloseFiles();
        _shard.Stop(isInOrder: !_busy.IsInTurn && !_endpoints.IsCrashing);
        _batches.Stop();
        _services.Dispose();
    }

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        var culture = CultureInfo.CurrentCulture;
        if (ReferenceEquals(culture, CultureInfo.InvariantCulture))
        {
            RunTurn(message);
            return;
        }
        // Replies and stored numbers must not depend on the culture of an application that embeds the node.
        CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
        try
        {
            RunTurn(message);
        }
        finally
        {
            CultureInfo.CurrentCulture = culture;
        }
    }

    private void RunTurn(object message)
    {
        // Each message ahead of the next tick may block as long, and the tick sends the status and judges the disk.
        if (_busy.WasBlocked && message is not Tick)
            RunTurn(Tick.Instance);
        var timestamp = _time.GetTimestamp();
        _busy.BeginTurn(timestamp, Replica.Incarnation);
        StoreParts.Advance(Replica, _time, timestamp);
        if (message is ClientBatch commands)
            _batches.Run(commands);
        else
            HandleEvent(message);
        _busy.EndTurn();
    }

    // Any event may write to the log, send messages, and end the wait of a command.
    private void HandleEvent(object message)
    {
        if (message is PartMessage part)
            message = _shard.Join(part, Sender) ?? part;
        Route(message);
        if (Replica.NeedsTick)
            OnTick();
        _services.AfterMessage(message);
        _shard.Drain(isEndOfRound: message is Flush);
        _batches.RunWaiting();
    }

    private void Route(object message)
    {
        switch (message)
        {
            case PeerMessage ofPeer:
                OnPeerMessage(ofPeer);
                break;
            case Flush:
                // Messages must not follow the reply of the forwarded script that has published them.
                _services.Messages.ForwardQueued();
                _batches.EndRound();
                break;
            case Tick:
                OnTick();
                break;
            case ILogEvent or HedgeDue or AwaitPeers or AwaitSuccessor:
                OnShardEvent(message);
                break;
            case IClientEvent ofClient:
                _batches.Receive(ofClient);
                break;
            case ClusterEvent.IClusterDomainEvent or ClusterEvent.CurrentClusterState or PeerStopped
                or ClusterMembership:
                OnMembership(message);
                break;
            case SettingsRead read:
                _services.Apply(read.Settings);
                break;
            case SearchTurn:
                _services.RunSearch();
                break;
            case ForwardMessages or FlushLinks:
                _services.Receive(message);
                break;
            // These only cause a turn.
            case SubscribeAck or RoomGranted:
                break;
            // Only the transport knows the type of a message from outside the cluster.
            default:
                if (!_cluster.Receive(message))
                    Unhandled(message);
                break;
        }
    }

    private void OnPeerMessage(PeerMessage message)
    {
        switch (message)
        {
            case LinkMessage forwarded:
                _batches.Receive(forwarded);
                break;
            case NamedMutations named:
                _services.Receive(named, mutations => _shard.Receive(mutations, Sender));
                _batches.OnReplicaInput();
                break;
            case LongScript script:
                _scripts.Receive(script, Sender);
                break;
            case ServiceMessage:
                _services.Receive(message);
                break;
            // The rest of its message has yet to arrive.
            case PartMessage:
                break;
            default:
                _shard.Receive(message, Sender);
                _batches.OnReplicaInput();
                break;
        }
    }

    private void OnShardEvent(object message)
    {
        if (message is ILogEvent ofLog)
            _shard.Log.Receive(ofLog);
        else if (message is HedgeDue)
            _shard.OnHedgeDue();
        else if (message is AwaitSuccessor)
            _shard.Departure.AwaitSuccessor(Sender);
        else
            _shard.Departure.Await(Sender);
        _batches.OnReplicaInput();
    }

    private void OnMembership(object message)
    {
        switch (message)
        {
            case ClusterEvent.IClusterDomainEvent change:
                _cluster.Record(change);
                _shard.Peers.Apply(change);
                break;
            case ClusterEvent.CurrentClusterState state:
                _shard.Peers.OnClusterState(state);
                break;
            case PeerStopped stopped:
                _shard.Peers.OnStopped(stopped.Address);
                break;
            case ClusterMembership membership:
                _shard.Peers.Clear();
                _cluster.Link.SwitchTo(membership);
                Subscribe();
                Context.System.ActorSelection(Self.Path.Parent!.ToStringWithoutAddress()).Tell(membership, Self);
                break;
        }
    }

    private void OnTick()
    {
        if (_busy.Tick())
            Replica.Health.NoteLongTurn(Replica.Incarnation);
        Replica.Health.IsBusy = _processor.IsBusy() || _shard.Peers.Large.HasWaiting() || Replica.Window.IsSaturated;
        _services.AnnounceGateway();
        _batches.Tick();
        _shard.Peers.CheckSuspects();
        _shard.Tick(_services.IsStopping);
        _cluster.Tick();
        _services.Tick(TickInterval);
    }

    private void Subscribe()
    {
        _cluster.Link.Subscribe(_shard.Peers.GroupTopic);
        _cluster.SubscribeToMembers();
    }
}

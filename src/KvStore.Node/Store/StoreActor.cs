using System.Globalization;
using KvStore.Core.Replication.Messages;
using KvStore.Engine;
using KvStore.Engine.Seam;
using KvStore.Node.Clients;
using KvStore.Node.Search;
using KvStore.Node.Services;
using KvStore.Node.Shards;

namespace KvStore.Node.Store;

/// <summary>
/// Owns the dictionary: the one place where commands of clients and mutations of peers meet, one message at a time
/// and so without a lock. It only routes each message to one of its <see cref="StoreParts"/>.
/// </summary>
public sealed class StoreActor : UntypedActor, IWithTimers
{
    /// <summary>The topic to which the default group publishes its mutations.</summary>
    public const string MutationsTopic = Shard.Topic;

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
        (_shard, _batches, _cluster, _services, _busy, _scripts) =
            StoreParts.Create(node, Self, ActorEngine.GetLogger(Context));
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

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
        _busy.BeginTurn(timestamp, _shard.Replica.Incarnation);
        StoreParts.Advance(_shard.Replica, _time, timestamp);
        if (message is ClientBatch batch)
        {
            _batches.Run(batch);
        }
        else
        {
            if (message is PartMessage part)
                message = _shard.Join(part, Sender) ?? part;
            Route(message);
            if (_shard.Replica.NeedsTick)
                Route(Tick.Instance);
            _services.AfterMessage(message);
            _shard.Drain(isEndOfRound: message is Flush);
            _batches.RunWaiting();
        }
        _busy.EndTurn();
    }

    private void Route(object message)
    {
        switch (message)
        {
            case Tick:
                if (_busy.Tick())
                    _shard.Replica.Health.NoteLongTurn(_shard.Replica.Incarnation);
                _shard.Replica.Health.IsBusy =
                    _processor.IsBusy() || _shard.Peers.Large.HasWaiting() || _shard.Replica.Window.IsSaturated;
                _services.AnnounceGateway();
                _batches.Tick();
                _shard.Peers.CheckSuspects();
                _shard.Tick(_services.IsStopping);
                _cluster.Tick();
                _services.Tick(TickInterval);
                break;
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
            case SettingsRead read:
                _services.Apply(read.Settings);
                break;
            case NamedMutations named:
                _services.Receive(named, mutations => _shard.Receive(mutations, Sender));
                _batches.OnReplicaInput();
                break;
            case LongScript script:
                _scripts.Receive(script, Sender);
                break;
            case SearchTurn:
                _services.RunSearch();
                break;
            case ServiceMessage:
                _services.Receive(message);
                break;
            case LinkMessage or Flush:
                _batches.Receive(message);
                break;
            case SubscribeAck or PartMessage:
                break;
            default:
                if (_shard.Receive(message, Sender))
                    _batches.OnReplicaInput();
                else if (!_batches.Receive(message) && !_services.Receive(message) && !_cluster.Receive(message))
                    Unhandled(message);
                break;
        }
    }

    private void Subscribe()
    {
        _cluster.Link.Subscribe(_shard.GroupTopic);
        _cluster.SubscribeToMembers();
    }
}

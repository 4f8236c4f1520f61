using KvStore.Core;
using KvStore.Core.Log;
using KvStore.Engine.Seam;
using KvStore.Node.Clients;
using KvStore.Node.Disk;
using KvStore.Node.Gateway;
using KvStore.Node.Log;
using KvStore.Node.Observation;
using KvStore.Node.Services;
using KvStore.Node.Store;

namespace KvStore.Node;

/// <summary>
/// The parent of a node's actors. A store that threw has a state that no check vouches for, so it is not restarted: the
/// node stops, and comes back with what its peers hold. Nor is this actor: its disk is open once, and goes with its
/// store.
/// </summary>
internal sealed class NodeActor(
    INodeRuntime runtime,
    NodeSettings settings,
    NodeIdentity identity,
    TimeProvider time,
    IDisk? disk,
    EarlyRecovery? recovery,
    NodeEndpoints endpoints,
    KnownMembers members,
    TaskCompletionSource ended) : UntypedActor
{
    public const string Name = "node";
    public const string StoreName = "store";
    public const string GatewayName = "gateway";

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private Cluster _cluster = runtime.Membership.Cluster;
    private IActorRef? _gateway;
    private IActorRef? _store;
    private Exception? _failure;

    protected override void PreStart()
    {
        SubscribeToCluster();
        var seeds = ClusterAdministration.Seeds(Context.System);
        if (VotersWarning.Find(settings, seeds, _cluster.SelfAddress) is { } warning)
            _log.Warning("{0}", warning);
        if (OpenPeerPort.Applies(settings, gateway: null))
            _log.Warning("{0}: {1}", OpenPeerPort.Concern.Problem, OpenPeerPort.Concern.Remedy);
        var memory = MachineMemory.BudgetOf(settings);
        var clients = new ClientRegistry
        {
            IdBase = ClientRegistry.IdBaseOf(identity.Incarnation),
            MaxClients = settings.Gateway?.MaxClients ?? 0,
            IdleTimeout = settings.Gateway?.IdleTimeout ?? TimeSpan.Zero,
            MaxInputBytes = settings.Gateway?.InputBytes ?? long.MaxValue,
            FramedLimits = settings.FramedLimits(),
            Memory = memory,
            // Until the store has read the ACL file.
            NeedsLogin = () => UsersFile.Of(settings) is not null,
        };
        var node = new NodeEnvironment(runtime, settings, identity, time, disk, clients, endpoints)
        {
            Recovery = recovery,
        };
        var store = Context.ActorOf(Props.Create(() => new StoreActor(node)), StoreName);
        _store = store;
        Context.Watch(store);
        if (settings.Gateway is not { } gateway)
            return;
        var environment = new GatewayEnvironment(gateway, settings.Limits, store, clients, time)
        {
            SendRdb = output => endpoints.SendRdb!(output),
        };
        _gateway = Context.ActorOf(Props.Create(() => new GatewayActor(environment, endpoints)), GatewayName);
        Context.Watch(_gateway);
    }

    protected override void PostRestart(Exception reason) => End(reason);

    protected override void PostStop()
    {
        _cluster.Unsubscribe(Self);
        // The store only begins to close its disk, and the next node may start as soon as this one has ended.
        if (recovery is null && !Context.GetChildren().Any())
            (disk as FileDisk)?.Dispose();
        ended.TrySetResult();
    }

    // The sentence of a data folder is for the operator as it is; where anything else comes from only its stack tells.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(
        error =>
        {
            _failure ??= error;
            if (error is DataFolderException or OutdatedBuildException or NodeSettingsException)
                _log.Error("{0}", error.Message);
            else
                _log.Error(error, "a node component failed: {0}", error.Message);
            return Directive.Stop;
        },
        loggingEnabled: false);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case GetGateway when _gateway is not null:
                _gateway.Forward(message);
                break;
            case SettingsRead:
                _store?.Forward(message);
                break;
            case ClusterMembership membership:
                _cluster = membership.Cluster;
                SubscribeToCluster();
                break;
            case ClusterEvent.IMemberEvent change:
                members.OnMember(change, _cluster.SelfUniqueAddress);
                break;
            case Terminated stopped:
                _log.Error("{0} failed and the node cannot run without it: stopping", stopped.ActorRef.Path.Name);
                End(_failure);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void SubscribeToCluster() =>
        _cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent));

    private static void End(Exception? cause) => _ = CoordinatedShutdown.Get(Context.System).Run(new NodeFailed(cause));
}

using KvStore.Core.Log;
using KvStore.Engine;
using KvStore.Engine.Seam;
using KvStore.Node.Disk;
using KvStore.Node.Gateway;
using KvStore.Node.Log;
using KvStore.Node.Observation;
using KvStore.Node.Services;
using KvStore.Node.Store;

namespace KvStore.Node;

/// <summary>
/// One node: a store that replicates with the other members of its actor system's cluster, and a gateway for clients.
/// The caller creates the actor system or the runtime, and so decides about addresses and seeds.
/// </summary>
public sealed class StoreNode
{
    private readonly INodeRuntime _runtime;
    private readonly NodeSettings _settings;
    private readonly IActorRef _node;
    private readonly KnownMembers _members = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// Creates the actors in the caller's system. The node serves when it has joined and loaded. It ends with its
    /// membership, see <see cref="WasExcluded"/>.
    /// </summary>
    /// <param name="system">With provider <c>cluster</c>.</param>
    /// <param name="settings">What the node is told.</param>
    /// <param name="identity">Fresh for each start: <see cref="NodeIdentity.Create"/>.</param>
    /// <param name="time">The clock.</param>
    /// <param name="disk">
    /// The data folder, which becomes the node's. With null, the node opens the one that is configured, if any.
    /// </param>
    public StoreNode(
        ActorSystem system, NodeSettings settings, NodeIdentity identity, TimeProvider time, IDisk? disk = null)
        : this(ActorEngine.Use(system), settings, identity, time, disk)
    {
    }

    /// <summary>Creates a node that keeps serving when it is downed, and rejoins by itself.</summary>
    /// <param name="runtime">From <c>ActorEngine.StartAsync</c>.</param>
    /// <param name="settings">The node's settings.</param>
    /// <param name="identity">Fresh for each start: <see cref="NodeIdentity.Create"/>.</param>
    /// <param name="time">The clock.</param>
    /// <param name="disk">
    /// The data folder, which becomes the node's. With null, the node opens the one that is configured, if any.
    /// </param>
    /// <exception cref="NodeSettingsException"><c>kv.group</c> disagrees with the system's roles.</exception>
    /// <exception cref="DataFolderException">
    /// The data folder is in use, unwritable or damaged, or belongs to another group.
    /// </exception>
    public StoreNode(
        INodeRuntime runtime, NodeSettings settings, NodeIdentity identity, TimeProvider time, IDisk? disk = null)
        : this(runtime, settings, identity, time, disk, recovery: null)
    {
    }

    /// <summary>Creates a node that continues a recovery from <see cref="BeginRecovery"/>.</summary>
    /// <param name="recovery">Has the data folder, which becomes the node's.</param>
    /// <param name="runtime">From <c>ActorEngine.StartAsync</c>.</param>
    /// <param name="settings">The same as for the recovery.</param>
    /// <param name="identity">The same as for the recovery.</param>
    /// <param name="time">The clock.</param>
    /// <exception cref="NodeSettingsException"><c>kv.group</c> disagrees with the system's roles.</exception>
    /// <exception cref="DataFolderException">The data folder belongs to another group.</exception>
    public StoreNode(
        EarlyRecovery recovery, INodeRuntime runtime, NodeSettings settings, NodeIdentity identity, TimeProvider time)
        : this(runtime, settings, identity, time, recovery?.Disk, recovery)
    {
        ArgumentNullException.ThrowIfNull(recovery);
    }

    private StoreNode(
        INodeRuntime runtime,
        NodeSettings settings,
        NodeIdentity identity,
        TimeProvider time,
        IDisk? disk,
        EarlyRecovery? recovery)
    {
        ArgumentNullException.ThrowIfNull(runtime);
        ArgumentNullException.ThrowIfNull(settings);
        ArgumentNullException.ThrowIfNull(time);
        if (settings.Discovery is not null && !runtime.Outside.IsOpen)
            throw new NodeSettingsException("kv.discovery.name needs ActorEngine.StartAsync and the kvstore transport.");
        var group = GroupConfiguration.Check(settings, runtime.Membership.Cluster.SelfRoles);
        if (identity == default)
            identity = NodeIdentity.Create();
        var opened = disk is null ? NodeFolder.Open(settings, group, runtime.System.Log) : null;
        disk ??= opened;
        try
        {
            if (recovery is null)
                identity = NodeFolder.Identify(disk, identity, group);
            else if (disk is FileDisk { Folder: var folder })
                FolderIdentity.Find(folder)?.ThrowIfNotOf(group, folder);
        }
        catch
        {
            opened?.Dispose();
            throw;
        }
        if (disk is FileDisk { IdentityWarning: { } warning })
            runtime.System.Log.Warning("{0}", warning);
        settings = settings with { Replica = settings.Replica with { Durable = disk is not null } };
        _runtime = runtime;
        _settings = settings;
        var address = Cluster.SelfAddress;
        var endpoints = new NodeEndpoints
        {
            Remoting = $"{address.Host}:{address.Port}",
            DataFolder = (disk as FileDisk)?.Folder,
        };
        Endpoints = endpoints;
        var (members, ended) = (_members, _ended);
        _node = System.ActorOf(
            Props.Create(
                () => new NodeActor(runtime, settings, identity, time, disk, recovery, endpoints, members, ended)),
            NodeActor.Name);
    }

    /// <summary>The actor system of its store and gateway.</summary>
    public ActorSystem System => _runtime.System;

    /// <summary>The cluster of its current membership.</summary>
    public Cluster Cluster => _runtime.Membership.Cluster;

    /// <summary>Where it listens; complete when <see cref="StartAsync"/> has returned.</summary>
    public NodeEndpoints Endpoints { get; }

    /// <summary>
    /// Called when a client sends SHUTDOWN, on the store's thread, which it must not block. It should lead to
    /// <see cref="StopAsync"/>. While it is null SHUTDOWN is refused, because stopping ends the actor system.
    /// </summary>
    public Action? ShutdownRequested
    {
        get => Endpoints.ShutdownRequested;
        set => Endpoints.ShutdownRequested = value;
    }

    /// <summary>True when the node ended because a part of it failed.</summary>
    public bool HasFailed => CoordinatedShutdown.Get(System).ShutdownReason is NodeFailed;

    /// <summary>What the part that failed threw; null while none did.</summary>
    public Exception? Failure => (CoordinatedShutdown.Get(System).ShutdownReason as NodeFailed)?.Cause;

    /// <summary>
    /// True when the system has ended, or is about to, though no operator told the node to stop or to leave: the
    /// cluster has excluded it, and it runs in its caller's system or could not start another membership. Another node
    /// on the same data may take its place.
    /// </summary>
    public bool WasExcluded =>
        CoordinatedShutdown.Get(System).ShutdownReason is not (NodeFailed or CoordinatedShutdown.ClrExitReason or CoordinatedShutdown.ClusterLeavingReason)
        && !_members.IsLeaving;

    /// <summary>
    /// Completes when the node's actors have stopped: with their system, or for a reason that none should have.
    /// </summary>
    public Task Ended => _ended.Task;

    /// <summary>
    /// For a spare, completes with the group that it should join. The owner then stops it, and starts a node with that
    /// group's role in its place.
    /// </summary>
    public Task<string> Placed => Endpoints.Placed.Task;

    /// <summary>True once it was a member of a cluster.</summary>
    public bool HasJoined => _members.HasJoined;

    /// <summary>
    /// The others that were members when this node last was one: a node in its place asks them for the way back.
    /// </summary>
    public IReadOnlyList<Address> FormerMembers => _members.Addresses;

    /// <summary>
    /// Loads and compiles code that a store needs at its start. It is optional, and meant for a thread that would
    /// otherwise be idle.
    /// </summary>
    public static void WarmUp() => JitWarmUp.Prepare();

    /// <summary>Begins to read a data folder in the background, to overlap with the runtime's start.</summary>
    /// <param name="settings">The node's settings.</param>
    /// <param name="group">The group that the runtime's roles will name.</param>
    /// <param name="identity">The node's identity.</param>
    /// <param name="time">The clock.</param>
    /// <param name="disk">The data folder.</param>
    public static EarlyRecovery BeginRecovery(
        NodeSettings settings, string group, NodeIdentity identity, TimeProvider time, IDisk disk)
    {
        ArgumentNullException.ThrowIfNull(settings);
        ArgumentNullException.ThrowIfNull(time);
        settings = settings with { Replica = settings.Replica with { Durable = true } };
        var replica = StoreParts.CreateReplica(settings, group, NodeFolder.Identify(disk, identity, group), time);
        return new EarlyRecovery(disk, settings.Durability ?? new(), replica, time);
    }

    /// <summary>Waits until the gateway is bound, or the node has failed before it was.</summary>
    /// <exception cref="IOException">Its port is taken, or its interface is not there.</exception>
    public async Task StartAsync()
    {
        if (_settings.Gateway is null)
            return;
        // How long a start may take is the owner's decision.
        var bound = _node.Ask<GatewayBound>(GetGateway.Instance, Timeout.InfiniteTimeSpan);
        // What is wrong with the data may show sooner; then no actor is left to answer.
        if (await Task.WhenAny(bound, _node.WatchAsync(), System.WhenTerminated) == bound)
            await bound;
        else if (CoordinatedShutdown.Get(System).ShutdownReason is not null)
            await System.WhenTerminated;
        else
            throw new InvalidOperationException("the node's actors stopped while it started; its log has the cause");
    }

    /// <summary>
    /// Takes over what can change while the node runs from settings that were read again, and leaves the rest for the
    /// next start.
    /// </summary>
    public void Apply(NodeSettings settings) => _node.Tell(new SettingsRead(settings), ActorRefs.NoSender);

    /// <summary>Asks the store to renew <see cref="NodeEndpoints.Status"/> at its next tick.</summary>
    public void RefreshStatus() => Endpoints.IsStatusWanted = true;

    /// <summary>Ends the waits of <see cref="StopAsync"/> for clients to finish and for peers to catch up.</summary>
    public void Hurry() => Endpoints.OutOfTime.TrySetResult();

    /// <summary>
    /// Drains the gateway, leaves the cluster and ends the actor system. A node whose actors have stopped before
    /// anybody told it to has failed.
    /// </summary>
    public Task StopAsync() => CoordinatedShutdown.Get(System).Run(
        _ended.Task.IsCompleted
            ? new NodeFailed(
                new InvalidOperationException("the node's actors were stopped, so it cannot serve clients"))
            : CoordinatedShutdown.ClrExitReason.Instance);
}

using System.Diagnostics.CodeAnalysis;
using System.Text;
using KvStore.Actors.Remoting;
using KvStore.Core;
using KvStore.Core.Log;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage.Cold;
using KvStore.Node;
using KvStore.Node.Clients;
using KvStore.Node.Disk;
using KvStore.Node.Log;
using KvStore.Node.Services;
using KvStore.Node.Store;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Pipeline.Waits;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Cluster;

/// <summary>
/// One start of a node: the production <see cref="StoreNode"/> on the embedded engine, with nothing in it replaced but
/// what is outside of it.
/// </summary>
internal sealed class NodeProcess
{
    private static readonly TimeSpan DrainPatience = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan DrainInterval = TimeSpan.FromMilliseconds(5);

    private readonly ActorSystem _system;
    private readonly TimeProvider _time;
    private readonly StoreNode _node;
    private readonly List<(IncarnationId Origin, long LastNumber, SlotMap Map)> _formerMaps = [];
    private SlotMap _map = SlotMap.Initial;
    private StoreActor? _store;
    private ActorCell? _cell;
    private IActorRef? _lateEvents;
    private long _rebuilds;
    private TruncationItem? _truncation;
    private long _truncated;
    private long _orphanedWaiters;
    private bool _isRecovered;
    private bool _isComplete;
    private bool _hasCommitted;
    private ulong _foundedGeneration;
    private (IncarnationId Incarnation, long Number) _accepted;

    /// <summary>Starts it.</summary>
    /// <param name="lifetime">Ends with its kill.</param>
    /// <param name="setup">The engine, and its configuration.</param>
    /// <param name="settings">What the node is told.</param>
    /// <param name="identity">Fresh for this start.</param>
    /// <param name="time">The machine's clock, with timers that end with the process.</param>
    /// <param name="disk">The mounted data folder; null in memory.</param>
    public NodeProcess(
        Lifetime lifetime,
        ActorSystemSetup setup,
        NodeSettings settings,
        NodeIdentity identity,
        TimeProvider time,
        IDisk? disk)
    {
        Lifetime = lifetime;
        _time = time;
        Incarnation = identity.Incarnation;
        _system = ActorSystem.Create(SystemName, setup);
        settings =
            settings with { Replica = settings.Replica with { MutationTap = OnAccepted, PublishesAlone = false } };
        _node = new StoreNode(_system, settings, identity, time, disk);
        Store = _system.ActorSelection("/user/node/store");
    }

    /// <summary>The name of every node's actor system.</summary>
    public const string SystemName = "kv";

    /// <summary>No gateway, and few status reports: they are costly, and no simulated client reads them.</summary>
    public static NodeSettings Defaults { get; } =
        Shipped.Node with { Gateway = null, StatusInterval = TimeSpan.FromSeconds(5) };

    /// <summary>Whether it is alive.</summary>
    public Lifetime Lifetime { get; }

    /// <summary>The incarnation id that it began with.</summary>
    public IncarnationId Incarnation { get; }

    /// <summary>The actor to which batches are told.</summary>
    public ActorSelection Store { get; }

    /// <summary>True when it may begin a cluster, since there was none when it started.</summary>
    public bool IsFounder { get; init; }

    /// <summary>
    /// The replica; null before the store has been made, and when it was stopped in order. A killed one stays readable.
    /// </summary>
    public Replica? Replica => _store is { } store && !_cell!.IsTerminated ? NodeInspection.ReplicaOf(store) : null;

    /// <summary>The store's side of the disk; null before the store has been made, and in memory.</summary>
    public StoreDisk? Disk => _store is { } store ? NodeInspection.DiskOf(store) : null;

    /// <summary>The membership events that the store has seen; null before it has been made.</summary>
    public ClusterEventLog? MembershipEvents => _store is { } store ? NodeInspection.EventsOf(store) : null;

    /// <summary>The blocked commands that wait on the store; null before it has been made.</summary>
    public WaitQueues? Waiters => _store is { } store ? NodeInspection.WaitersOf(store) : null;

    /// <summary>The batches that wait on the store; null before it has been made.</summary>
    public ReadyQueue? Ready => _store is { } store ? NodeInspection.ReadyOf(store) : null;

    /// <summary>The memory for its clients; null before the store has been made.</summary>
    public MemoryBudget? Budget => _store is { } store ? NodeInspection.BudgetOf(store) : null;

    /// <summary>What its remoting counts.</summary>
    public RemotingCounters Remoting => RemotingCounters.Of(_system);

    /// <summary>
    /// As <see cref="Replica"/>, of one that was stopped too: what it has accepted can still be read, and its keyspace
    /// can't.
    /// </summary>
    public Replica? LastReplica => _store is { } store ? NodeInspection.ReplicaOf(store) : null;

    /// <summary>The mutations that it has accepted or committed, and that the ledger has not taken yet.</summary>
    public Queue<(Mutations Message, bool IsCommitted)> Unseen { get; } = new();

    /// <summary>The last mutations that it has merged on a return; null for none.</summary>
    public Mutations? LastMerged { get; private set; }

    /// <summary>Receives all mutations that this process publishes, before any peer does.</summary>
    public Action<Mutations>? Published { get; set; }

    /// <summary>Receives each slot map that this process adopts or restores.</summary>
    public Action<SlotMap>? MapChanged { get; init; }

    /// <summary>True once the data folder has been read; at once in memory.</summary>
    public bool HasRecovered => Replica is { Persistence.IsRecovering: false };

    /// <summary>The membership as this node sees it.</summary>
    public KvStore.Actors.Membership.Cluster Membership => KvStore.Actors.Membership.Cluster.Get(_system);

    /// <summary>True when its actor system has ended by itself.</summary>
    public bool HasEnded => _system.WhenTerminated.IsCompleted;

    /// <summary>Why it ended; null when it was asked to, or runs.</summary>
    public Exception? Failure => _node.Failure;

    /// <summary>True when a part of it has failed.</summary>
    public bool HasFailed => _node.HasFailed;

    /// <summary>True when its start has failed at a cold value, which the next start may be able to read.</summary>
    public bool HasFailedToRead => Failure is DataFolderException { InnerException: UnreadableValueException };

    /// <summary>True once it has begun to drain its clients.</summary>
    public bool IsStopping => _node.Endpoints.IsStopping;

    /// <summary>Lets a test play the archive's uploader.</summary>
    public ArchiveLink ArchiveLink => _node.Endpoints.ArchiveLink;

    /// <summary>True once it has been asked to leave the cluster.</summary>
    public bool IsLeaving { get; private set; }

    /// <summary>The group in which this spare should start again; null until it is placed.</summary>
    [SuppressMessage("Usage", "VSTHRD002", Justification = "The task has completed.")]
    public string? PlacedIn => _node.Placed is { IsCompleted: true } placed ? placed.Result : null;

    /// <summary>The batches that clients have sent and that it has not finished.</summary>
    public int OpenBatches { get; set; }

    /// <summary>Looks for the store, which is made in one of the first turns, until it is there.</summary>
    public void Watch()
    {
        if (_store is not null)
            return;
        (_store, _cell) = NodeInspection.StoreOf(_system);
        if (_store is null)
            return;
        var (link, replica) = (NodeInspection.LinkOf(_store), NodeInspection.ReplicaOf(_store));
        link.Mediator = new PublishTap(link.Mediator, message => Published?.Invoke(message));
        replica.Groups.MapChanged += (_, _) => OnMapChanged(replica);
        OnMapChanged(replica);
    }

    /// <summary>True if it has lost the leader of a parked call since this was last asked.</summary>
    public bool HasOrphanedWaiters()
    {
        var before = _orphanedWaiters;
        _orphanedWaiters = Replica?.Leadership.Forwards.OrphanedWaiters ?? before;
        return _orphanedWaiters > before;
    }

    /// <summary>The slot map that it had when it accepted one of its mutations.</summary>
    public SlotMap MapAt(IncarnationId origin, long number)
    {
        var map = _map;
        for (var i = _formerMaps.Count - 1; i >= 0; i--)
        {
            if (_formerMaps[i].Origin != origin)
                continue;
            if (_formerMaps[i].LastNumber < number)
                break;
            map = _formerMaps[i].Map;
        }
        return map;
    }

    /// <summary>True when it has accepted or committed writes since the last call, or has a new incarnation.</summary>
    /// <param name="incarnation">Under which incarnation id; after a change, the one before.</param>
    public bool HasAccepted(out IncarnationId incarnation)
    {
        incarnation = _accepted.Incarnation;
        (var hasCommitted, _hasCommitted) = (_hasCommitted, false);
        if (LastReplica is not { } replica
            || (replica.Status.LastNumber == _accepted.Number && replica.Incarnation == incarnation))
        {
            return hasCommitted;
        }
        if (incarnation == IncarnationId.None)
            incarnation = replica.Incarnation;
        _accepted = (replica.Incarnation, incarnation == replica.Incarnation ? replica.Status.LastNumber : 0);
        return true;
    }

    /// <summary>As of the last call of <see cref="HaveCommitsChanged"/>; the default until its log is open.</summary>
    public CommitState Commits { get; private set; }

    public bool HaveCommitsChanged()
    {
        if (Replica is not { Persistence.IsRecovering: false } replica || Disk is { Log.Writer: null })
            return false;
        (var before, Commits) = (Commits, NodeInspection.CommitsOf(replica));
        return Commits != before;
    }

    /// <summary>True once: when the data folder has been read.</summary>
    public bool HasJustRecovered()
    {
        if (_isRecovered || !HasRecovered)
            return false;
        return _isRecovered = true;
    }

    /// <summary>Whether its keyspace was complete before the last event.</summary>
    public bool WasComplete { get; private set; }

    /// <summary>True when its replica has given up what it had since the last call.</summary>
    public bool HasBegunRebuild()
    {
        (WasComplete, _isComplete) = (_isComplete, Replica?.Status.IsComplete ?? false);
        var before = _rebuilds;
        _rebuilds = Replica?.Status.Counters.Rebuilds ?? before;
        return _rebuilds > before;
    }

    /// <summary>The truncation that it has begun since the last call; null for none.</summary>
    public TruncationItem? TakeNewTruncation()
    {
        if (Replica is not { } replica)
            return null;
        var (before, hasDroppedMore) = (_truncation, replica.Status.Counters.Truncated > _truncated);
        (_truncation, _truncated) = (NodeInspection.StageOf(replica).Truncation, replica.Status.Counters.Truncated);
        if (_truncation is not null || !hasDroppedMore)
            return _truncation?.Origin == before?.Origin ? null : _truncation;
        // A rebuild may have ended it in the same turn.
        var boundary = replica.Status.Boundaries.FirstOrDefault(static b => b.Phase == BoundaryPhase.Recorded);
        return boundary is null ? null : new(boundary.Origin, boundary.End, IsLast: false, Names: []);
    }

    /// <summary>True once for each database that it founds. A generation is named after its founder.</summary>
    public bool HasJustFounded()
    {
        if (Replica is not { Status: { IsComplete: true, Registry.Generation: var generation } } replica)
            return false;
        if (generation != replica.Incarnation.Value || generation == _foundedGeneration)
            return false;
        _foundedGeneration = generation;
        return true;
    }

    /// <summary>Has an operator's command executed; no client reads the reply.</summary>
    public void Tell(EventQueue queue, string line)
    {
        var connection = new Connection(queue, this, id: 0, connectedAtMs: 0, static () => TimeSpan.Zero);
        connection.Send(Encoding.ASCII.GetBytes(line));
    }

    /// <summary>Asks it to leave the cluster and to end.</summary>
    public void Leave()
    {
        IsLeaving = true;
        _ = _node.StopAsync();
    }

    /// <summary>Holds back the store's membership events until then, and keeps their order.</summary>
    public void DelayMembershipEvents(EventQueue queue, TimeSpan until)
    {
        if (_lateEvents is null)
        {
            var store = _cell!.Self;
            _lateEvents = _system.ActorOf(Props.Create(() => new LateEvents(store, queue, Lifetime)));
            Membership.Unsubscribe(store);
            Membership.Subscribe(
                _lateEvents, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.IReachabilityEvent));
        }
        _lateEvents.Tell(new LateEvents.HoldUntil(until), ActorRefs.NoSender);
    }

    /// <summary>Leaves after the steps that a real node's gateway adds to the shutdown.</summary>
    public async Task DrainAndLeaveAsync()
    {
        _node.Endpoints.IsStopping = true;
        for (var waited = TimeSpan.Zero; OpenBatches > 0 && waited < DrainPatience; waited += DrainInterval)
            await Task.Delay(DrainInterval, _time);
        Task peers = Store.Ask<Done>(AwaitPeers.Instance, DrainPatience);
        await peers.ConfigureAwait(
            ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        Leave();
    }

    /// <summary>
    /// kill -9, at any point: nothing of it runs again, and no process receives what it says from here on.
    /// </summary>
    public void Kill() => Lifetime.End();

    /// <summary>Frees the memory that the collector does not know of. The replica can't be read any more.</summary>
    public void Dispose() => Replica?.Dispose();

    // The scratch replica that warms up the code has the same settings.
    private void OnAccepted(Mutations message)
    {
        var isCommitted = message.Origin == LastReplica?.Quorum.Sequencer.Origin;
        _hasCommitted |= isCommitted;
        if (message.Origin == LastReplica?.Incarnation && LastReplica.Returns.Held.Last is not null
            && !LastReplica.Ready && LastReplica.Status.IsComplete)
            LastMerged = message;
        if (isCommitted || message.Origin == LastReplica?.Incarnation)
            Unseen.Enqueue((message, isCommitted));
    }

    private void OnMapChanged(Replica replica)
    {
        if (ReferenceEquals(_map, replica.Groups.Map))
            return;
        _formerMaps.Add((replica.Incarnation, replica.Status.LastNumber, _map));
        _map = replica.Groups.Map;
        MapChanged?.Invoke(_map);
    }
}

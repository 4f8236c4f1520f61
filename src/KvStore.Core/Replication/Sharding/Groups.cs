using KvStore.Core.Slots;

namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// The replica's group among others: the slot map, the nodes of all groups, and rebalancing. The replica does not check
/// which keys are written: its owner must run no command on a slot outside <see cref="Served"/>.
/// </summary>
/// <remarks>
/// Invariants: at most one group serves a key, and a key changes its owner only after the old one has fenced it.
/// </remarks>
public sealed class Groups
{
    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly StatusBoard _status;
    private readonly MapStore _store;
    private readonly NodeDirectory _directory;
    private readonly GroupBarrier _barrier;
    private readonly GroupOutbox _outbox;
    private readonly DefinitionExchange _definitions;
    private readonly MapIntake _intake;
    private readonly MapAcceptor _acceptor;
    private readonly MapProposer _proposer;
    private readonly Rebalancer _rebalancer;
    private readonly Mover _mover;
    private readonly Heartbeats _heartbeats;
    private long _reportedEpoch;
    private bool _hasSynced;

    internal Groups(Definitions definitions, StatusBoard status, MoveParts parts)
    {
        (_context, _peers, _status) = (parts.Context, parts.Peers, status);
        (_store, _directory, _barrier) = (parts.Store, parts.Directory, parts.Barrier);
        var registrations = _peers.Registrations;
        Dependencies = new(_context, _directory, parts.Causality);
        _outbox = new(_context);
        _definitions = new(_context, registrations, definitions, _directory, _store);
        _intake = new(_context, _peers, parts.Contents, _directory, _store, _definitions, _outbox);
        _acceptor = new(_context, registrations, _store, _outbox);
        _proposer = new(_context, registrations, _store, _outbox);
        _rebalancer = new(_context, registrations, _proposer);
        (_mover, HeldWriters) = (new(parts), parts.HeldWriters);
        _heartbeats = new(registrations, definitions, status, _mover, Crossings, parts);
        _store.Changed = OnMapChanged;
        OnMapChanged();
    }

    internal MapStore Store => _store;

    internal NodeDirectory Directory => _directory;

    /// <summary>False while this replica must not begin to serve, because it may lack the cluster's map.</summary>
    internal bool IsMapCurrent => _intake.IsCurrent && !AwaitsFirstMap;

    /// <summary>True if the cluster has a slot map, and this replica's group owns nothing in it.</summary>
    internal bool IsNewGroup => Map.Epoch > 0 && Map[Name].Owned.IsEmpty && _intake.IsCurrent;

    internal bool HasSpare => Present.Any(static node => node.Group == SlotMap.SpareGroup);

    /// <summary>Raised when <see cref="Map"/> has changed. Handlers must not call the replica's driver.</summary>
    public event EventHandler? MapChanged;

    /// <summary>The writes of other groups that this node's clients may have seen.</summary>
    public Dependencies Dependencies { get; }

    /// <summary>The writers that should wait for the current move.</summary>
    public HeldWriters HeldWriters { get; }

    /// <summary>Null unless this replica sends a move that makes no progress.</summary>
    public MoveStall? Stall => _mover.Stall;

    /// <summary>The name of this replica's group.</summary>
    public string Name => _context.Settings.Group.Name;

    /// <summary>True if one group orders the changes of indexes and libraries.</summary>
    public bool HasCatalogGroup => _context.UsesTerms;

    /// <summary>The newest slot map that this replica knows.</summary>
    public SlotMap Map => _store.Map;

    /// <summary>The keys of this group. Counts and scans of keys leave the others out.</summary>
    public KeyRegion Owned => _store.Owned;

    /// <summary>The keys on which commands may run here: those that are owned and not fenced.</summary>
    public KeyRegion Served { get; private set; }

    /// <summary>The commands that have crossed slots here while one group had all keys.</summary>
    public CrossingSample Crossings { get; } = new();

    /// <summary>
    /// False while this group serves every slot and none is moving, so that no command needs routing.
    /// </summary>
    public bool IsRouting { get; private set; }

    /// <inheritdoc cref="SlotMap.IsSplit"/>
    public bool IsSplit { get; private set; }

    /// <summary>False in a cluster that has only ever had the default group. Then this facet sends nothing.</summary>
    public bool IsActive { get; private set; }

    /// <summary>This node's heartbeat as of now.</summary>
    public NodeHeartbeat Self => _heartbeats.Current;

    /// <summary>The last heartbeat of every node, live or not, this one included, ordered by group and name.</summary>
    public IReadOnlyList<NodeHeartbeat> Nodes =>
    [
        .. (IsActive ? _directory.Others.Append(Self) : _heartbeats.OfOnlyGroup(_peers.All))
            .OrderBy(static n => n.Group, StringComparer.Ordinal).ThenBy(static n => n.Name, StringComparer.Ordinal),
    ];

    /// <summary>
    /// For each group that owns slots and has none of <see cref="Nodes"/>: its last heartbeat, if known.
    /// </summary>
    public IEnumerable<NodeHeartbeat> LastNodesOfDeadGroups => Map.Groups
        .Where(group => !group.Owned.IsEmpty && group.Name != Name && _directory.Others.All(n => n.Group != group.Name))
        .Select(group => _directory.LastRemovedFrom(group.Name))
        .OfType<NodeHeartbeat>();

    /// <summary>The live nodes of other groups that have this cluster's map, and so its users.</summary>
    public IEnumerable<IncarnationId> LiveOutsiders => Map.Lineage == 0
        ? []
        : _directory.Heard.Where(n => n.Group != Name && n.Lineage == Map.Lineage).Select(static n => n.Replica);

    /// <summary>
    /// Milliseconds in which this replica was running, for timeouts that its own pauses must not cause.
    /// </summary>
    public long RunningMs => _directory.RunningMs;

    /// <summary>The name of a member whose slot map is from another cluster; null if there is none.</summary>
    public string? Stranger =>
        _intake.Stranger is { } stranger && _context.ElapsedMs - stranger.HeardMs < _context.Times.TimeoutMs
            ? stranger.Name
            : null;

    /// <summary>True while this node has joined other groups, and has not been sent the cluster's users yet.</summary>
    public bool AwaitsUsers => Map.Lineage == 0 && Name != SlotMap.DefaultGroup && _directory.HasOtherGroups;

    /// <summary>True if the next flush has a slice of a move to do, or a sync to report.</summary>
    public bool NeedsFlush => _hasSynced || _mover.HasWork;

    /// <summary>True while other nodes wait for a sync, whatever the fsync policy is.</summary>
    public bool AwaitsSync => !_store.IsDurable || _barrier.AwaitsSync;

    private bool IsRebalancer => _context.Leader.IsActive && (Map.Epoch > 0 ? Map.FirstGroup == Name : MayFound);

    // An acceptor that has lost votes has the same map decided for another epoch, and is a full acceptor from then on.
    private bool RenewsMap =>
        _store.HasLostVotes && _context.Leader.IsEligible && Map.Acceptors.Contains(_context.Identity.ReplicaId);

    // A group that cannot make the first map waits for it, because the users come with it.
    private bool AwaitsFirstMap => Map.Epoch == 0 && Name != SlotMap.DefaultGroup && !MayFound;

    // Once all are known to have no map, the default group makes the first one, or else the group of the first seed.
    private bool MayFound => _directory.AreAllWithoutMap && (Name == SlotMap.DefaultGroup || ReplacesDefaultGroup);

    private bool ReplacesDefaultGroup =>
        _directory.ForeignMembers.All(static m => m.Group != SlotMap.DefaultGroup)
        && _directory.Others.Append(Self).Any(n => n.Group == Name && n.Is(NodeTraits.Founder));

    /// <summary>Whether this group owns a storage key.</summary>
    public bool Owns(ReadOnlySpan<byte> name) => !IsRouting || Owned.Contains(Map.Pins.PlaceOf(name));

    /// <summary>The last heartbeat of another node; null if there is none.</summary>
    public NodeHeartbeat? Find(IncarnationId node) => _directory.Find(node);

    /// <inheritdoc cref="Replica.Health"/>
    public HealthTracker Health => _peers.Health;

    /// <summary>Those of <see cref="Nodes"/> that are not absent.</summary>
    public IEnumerable<NodeHeartbeat> Present => Nodes.Where(node => _peers.Health.IsPresent(node.Replica));

    /// <summary>
    /// The cluster has a member that belongs to another group. <see cref="Replica.MemberRemoved"/> ends it.
    /// </summary>
    public void MemberUp(string member, string group)
    {
        _directory.AddForeign(member, group);
        IsActive = true;
        _heartbeats.Hasten();
        Settle();
    }

    /// <summary>A seed is a member of a group. Call it before <see cref="MemberUp"/>.</summary>
    public void SeedUp(string address, string group)
    {
        // A spare may yet join this group.
        if (group != Name && group != SlotMap.SpareGroup)
            _directory.ForeignSeeds.Add(address);
    }

    /// <summary>
    /// Delays this replica's acknowledgement of a fence, or ends that delay. Meanwhile a command that began before
    /// the fence may go on writing to the fenced ranges.
    /// </summary>
    public void HoldFence(bool isWriting) => _context.IsWritingFenced = isWriting;

    /// <summary>Asks a node for its slot map, when one of its replies has shown that it is newer.</summary>
    public void FetchMap(IncarnationId from) => _intake.Request(from);

    /// <summary>Sends this replica's slot map to a node, when one of its replies has shown that it is behind.</summary>
    public void OfferMap(IncarnationId to) => _outbox.Send(to, _definitions.Update);

    /// <summary>
    /// Asks the rebalancer for a plan. Repeat it until <see cref="RebalanceState.Number"/> has reached the number; the
    /// plan was taken if this replica is then its author.
    /// </summary>
    /// <param name="number">One more than the number of the plan that it replaces.</param>
    /// <param name="planned">A map with the targets and pins, from a planner; null to cancel.</param>
    /// <param name="entriesPerSecond">The throttle; 0 for none.</param>
    /// <param name="discardsStrays">See <see cref="RebalanceState.DiscardsStrays"/>.</param>
    public void RequestPlan(long number, SlotMap? planned, int entriesPerSecond, bool discardsStrays = false)
    {
        var request = new PlanRequest(_context.Identity.Incarnation, number, planned?.Groups, entriesPerSecond);
        _outbox.SendToAllGroups(request with { DiscardsStrays = discardsStrays, Pins = (planned ?? Map).Pins });
        Decide();
    }

    internal void MemberRemoved(string member)
    {
        _directory.Remove(member, Map);
        // The heartbeat names a missing replica, which lifts a fence.
        _heartbeats.Hasten();
    }

    internal void LoseVotes() => _store.LoseVotes();

    internal void Tick()
    {
        _directory.Tick();
        Dependencies.Tick();
        if (IsActive)
            Decide();
    }

    /// <summary>Takes in any peer message, after the rest of the replica has.</summary>
    internal void Receive(PeerMessage message)
    {
        _mover.ClaimRoom();
        if (message is GroupMessage ofGroups)
            Handle(ofGroups);
        if (!IsActive)
            return;
        if (message is GroupMessage and not (SlotChunk or SlotChunkAck))
            Decide();
        else if (message is SlotChunk or SlotChunkAck or ReplicaStatus || _barrier.AwaitsMutations)
            Update();
    }

    /// <summary>Does a slice of a move, and reacts to a sync. Its writes are published by the same flush.</summary>
    internal void Flush()
    {
        if (!NeedsFlush)
            return;
        _hasSynced = false;
        _mover.Work();
        Update();
    }

    // The owner may report a sync after it has drained the outbox, so the messages follow with the next flush.
    internal void SyncDone(bool wasAwaited) => _hasSynced |= IsActive && wasAwaited;

    internal void SyncClaimed() => _hasSynced |= IsActive && _barrier.Requested is not null;

    private void Update()
    {
        var stage = _mover.Report.Stage;
        Settle();
        if (_outbox.Loopback.Count > 0 || stage != _mover.Report.Stage)
            Decide();
    }

    private void Settle()
    {
        _acceptor.Settle();
        _mover.Settle();
        // Barriers wait for these statuses while commands are held.
        if (_barrier.TakeSynced() || _reportedEpoch != _context.MapEpoch)
            _status.Send();
        _reportedEpoch = _context.MapEpoch;
        _heartbeats.SendIfDue();
    }

    private void Decide()
    {
        do
        {
            while (_outbox.Loopback.TryDequeue(out var message))
                Handle(message);
            Settle();
            if (!IsRebalancer && !RenewsMap)
                continue;
            NodeHeartbeat[] live = [.. Present];
            var wanted = IsRebalancer ? _rebalancer.Next(Map, live) : null;
            if (wanted is null && RenewsMap)
                wanted = Map with { Epoch = Map.Epoch + 1 };
            // During a move the next epoch is prepared in advance, which shortens the fence.
            if (wanted is not null || Map.Move is not null)
                _proposer.Propose(wanted, live);
        }
        while (_outbox.Loopback.Count > 0);
    }

    private void Handle(GroupMessage message)
    {
        switch (message)
        {
            case NodeHeartbeat heartbeat when _directory.IsOfMember(heartbeat) && _intake.OnHeartbeat(heartbeat):
                _directory.Note(heartbeat);
                _definitions.OnHeartbeat(heartbeat);
                break;
            case MapRequest request:
                OfferMap(request.Replica);
                break;
            case MapUpdate update:
                _intake.OnUpdate(update);
                _definitions.OnUpdate(update);
                break;
            case MapProposal proposal when IsActive:
                _acceptor.OnProposal(proposal);
                break;
            case MapAnswer answer:
                _proposer.OnAnswer(answer);
                break;
            case PlanRequest request:
                // A pin gives even a cluster of one group a map.
                IsActive = true;
                _rebalancer.OnRequest(request);
                break;
            case SyncRequest request:
                _barrier.Request(request.Position);
                break;
            case SlotChunk chunk:
                _mover.OnChunk(chunk);
                break;
            case SlotChunkAck ack:
                _mover.OnAck(ack);
                break;
            case MoveHold hold:
                HeldWriters.OnHold(hold);
                break;
            default:
                break;
        }
    }

    private void OnMapChanged()
    {
        Served = Owned.Without(Map.Fenced);
        IsSplit = Map.IsSplit;
        IsRouting = Served != Map.Pins.Everything || IsSplit;
        IsActive |= Map.Epoch > 0 || Name != SlotMap.DefaultGroup;
        MapChanged?.Invoke(this, EventArgs.Empty);
    }
}

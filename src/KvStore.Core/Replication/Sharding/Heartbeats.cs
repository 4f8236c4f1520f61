using KvStore.Core.Slots;

namespace KvStore.Core.Replication.Sharding;

// Twice a second, each node sends a heartbeat to all members, with its state, the epoch of its slot map and its
// progress in a move. A node that is silent for the leader timeout counts as down. A cluster that has only the default
// group sends no heartbeats.
//
// Heartbeats are the first limit on the size of a cluster. A node's idle traffic grows with the number of nodes, and
// the total with its square, so a cluster far above a hundred nodes would have to gossip them. `kv-sim scale` prints
// the traffic of up to 99 simulated nodes, with the simulator's membership in place of Akka.NET's.

/// <summary>
/// Writes this node's <see cref="NodeHeartbeat"/>, and sends it when it is due or others wait for it.
/// </summary>
internal sealed class Heartbeats(
    Registrations registrations,
    Definitions definitions,
    StatusBoard status,
    Mover mover,
    CrossingSample crossings,
    MoveParts parts)
{
    private readonly ReplicaContext _context = parts.Context;
    private (long Attempt, MoveStage Stage, NodeTraits Traits, long LeadersEpoch, ulong Lineage) _sent;
    private long _sequence;
    private long _nextMs;

    public NodeHeartbeat Current
    {
        get
        {
            var (identity, settings, map) = (_context.Identity, _context.Settings, parts.Store.Map);
            var keyspace = parts.Contents.Keyspace;
            return new(identity.Incarnation, _sequence, identity.Member, identity.Name, settings.Group.Name)
            {
                ReplicaId = identity.ReplicaId,
                Zone = settings.Group.Zone,
                Gateway = status.Gateway,
                Traits = Traits,
                Lineage = map.Lineage,
                Epoch = map.Epoch,
                Registered = registrations.Registry.Current.Count(),
                Missing = parts.Barrier.Missing,
                Keys = keyspace.KeysIn(parts.Store.Owned),
                StrayKeys = keyspace.KeysIn(map.Pins.Everything.Without(parts.Store.Owned)),
                Strays = keyspace.RegionWithKeys.Without(parts.Store.Owned),
                PinnedKeys = [.. Enumerable.Range(1, map.Pins.LastNumber).Select(KeysOfPin)],
                Crossings = map.IsSplit ? [] : crossings.Uncovered(map.Pins, _context.ElapsedMs),
                Generation = registrations.Registry.Generation,
                NowMs = _context.Time.ReportedMs(parts.Context.Stage.IsServing),
                WallMs = _context.Time.WallMs,
                MemoryBytes = keyspace.MemoryBytes,
                MemoryLimitBytes = parts.Contents.Capacity.EffectiveLimitBytes,
                ColdBytes = keyspace.ColdBytes,
                HasColdTier = settings.ValuesInMemoryBytes > 0,
                Users = definitions.Current.Hash,
                Move = mover.Report,
                Protocol = _context.Protocol(),
            };
        }
    }

    private NodeTraits Traits =>
        TraitIf(parts.Context.Stage.AnswersClients, NodeTraits.Serving)
        | TraitIf(_context.Leader.IsEligible, NodeTraits.Eligible)
        | TraitIf(_context.Leader.IsActive, NodeTraits.Leader)
        | TraitIf(Votes(_context.Identity.ReplicaId), NodeTraits.Voter)
        | TraitIf(parts.Store.Map.HasMoved, NodeTraits.HasMoved)
        | TraitIf(parts.Store.HasLostVotes, NodeTraits.HasLostVotes)
        | TraitIf(parts.Context.Stage.IsRecovering, NodeTraits.Recovering)
        | TraitIf(_context.Settings.Group.IsFounder, NodeTraits.Founder);

    /// <summary>The heartbeats of this node and its peers, who send none while the cluster has one group.</summary>
    public IEnumerable<NodeHeartbeat> OfOnlyGroup(IEnumerable<Peer> all)
    {
        var own = Current;
        return all.Select(peer => Of(peer, own)).Append(own);
    }

    private NodeHeartbeat Of(Peer peer, NodeHeartbeat own) => own with
    {
        Replica = peer.Replica,
        Member = peer.Member,
        Name = peer.Name,
        ReplicaId = peer.ReplicaId,
        Zone = "",
        Gateway = peer.Gateway,
        Protocol = peer.Protocol,
        Traits = TraitIf(peer.Ready, NodeTraits.Serving)
            | TraitIf(peer.Leader.IsEligible, NodeTraits.Eligible)
            | TraitIf(peer.Leader.IsActive, NodeTraits.Leader)
            | TraitIf(Votes(peer.ReplicaId), NodeTraits.Voter),
    };

    /// <summary>Has the heartbeat sent with the next <see cref="SendIfDue"/>.</summary>
    public void Hasten() => _nextMs = 0;

    public void SendIfDue()
    {
        // The next move starts only from a leader's heartbeat that shows the current map.
        var map = parts.Store.Map;
        var leadersEpoch = _context.Leader.IsActive && map.Move is null ? map.Epoch : _sent.LeadersEpoch;
        var state = (mover.Report.Attempt, mover.Report.Stage, Traits, leadersEpoch, map.Lineage);
        if (_context.ElapsedMs < _nextMs && state == _sent)
            return;
        (_sent, _nextMs) = (state, _context.ElapsedMs + _context.Settings.StatusIntervalMs);
        _sequence++;
        var heartbeat = Current with { Databases = parts.Contents.Keyspace.UsedDatabases(parts.Contents.Owned) };
        _context.Outbox.Announce(heartbeat);
    }

    private static NodeTraits TraitIf(bool applies, NodeTraits trait) => applies ? trait : NodeTraits.None;

    private long KeysOfPin(int pin) => parts.Contents.Keyspace.KeysIn(KeyRegion.Of(pin, parts.Store.Owned[pin]));

    private bool Votes(ReplicaId replica) => registrations.Registry.Find(replica) is { Votes: true };
}

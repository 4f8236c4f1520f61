namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// Decides which slot maps this replica adopts, and fetches them. A map from another cluster is never adopted, because
/// it would hide this group's keys.
/// </summary>
internal sealed class MapIntake(
    ReplicaContext context,
    Peers peers,
    Contents contents,
    NodeDirectory directory,
    MapStore store,
    DefinitionExchange definitions,
    GroupOutbox outbox)
{
    /// <summary>Many heartbeats show the same newer map, and one request is enough.</summary>
    private const long RequestIntervalMs = 100;

    private long _nextRequestMs;

    /// <summary>A node whose map is from another cluster, and when it was last heard; null for none.</summary>
    public (string Name, long HeardMs)? Stranger { get; private set; }

    /// <summary>
    /// False while this replica must not begin to serve, because it may not know a fence that its donor knows, that
    /// the cluster has other groups, or the cluster's users.
    /// </summary>
    public bool IsCurrent
    {
        get
        {
            if (IsBehindOwnGroup)
                return false;
            // Without a map, only the heartbeats of the other groups can show that the cluster has one.
            if (store.Map.Epoch == 0 && directory.AwaitsHeartbeats)
                return false;
            if (!definitions.IsCurrent)
                return false;
            if (peers.Registrations.Vote.IsDamaged && !HasWitness)
                return false;
            // The map of another cluster is never adopted, so waiting for it would not end.
            return Stranger is not null || !directory.Heard.Any(IsNewer);
        }
    }

    private bool IsBehindOwnGroup =>
        peers.Serving().Any(p => p.MapEpoch > store.Map.Epoch)
        || peers.Registrations.ReportOf(peers.Registrations.Donor)?.Status.MapEpoch > store.Map.Epoch;

    // A damaged log may lack a fence that this replica acknowledged. Each undamaged peer of that time has it, and a
    // group that received the slots has a later map.
    private bool HasWitness
    {
        get
        {
            var own = context.Settings.Group.Name;
            var heard = directory.Heard.Where(static c => !c.Is(NodeTraits.Recovering))
                .ToLookup(static c => c.Group, StringComparer.Ordinal);
            if (heard[own].Any(c => c.Is(NodeTraits.Serving) || IsIntact(c)))
                return true;
            return store.Map.Groups.Select(static g => g.Name)
                .Concat(directory.ForeignMembers.Select(static m => m.Group))
                .Where(group => group != own && group != SlotMap.SpareGroup)
                .All(heard.Contains);

            bool IsIntact(NodeHeartbeat peer) =>
                !peer.Is(NodeTraits.HasLostVotes) && peers.Registry.Find(peer.ReplicaId) is { Complete: true };
        }
    }

    // An orphan has nothing to lose, and nobody who could continue its map.
    private bool IsOrphan => store.Owned.IsEmpty && contents.Keyspace.Count == 0 && IsFirstGroupGone;

    // A first group that has joined another cluster counts as gone too.
    private bool IsFirstGroupGone =>
        store.Map.FirstGroup != context.Settings.Group.Name
        && !directory.Heard.Any(node => node.Group == store.Map.FirstGroup && node.Lineage == store.Map.Lineage);

    /// <summary>Fetches the sender's map if it is newer. False if the sender belongs to another cluster.</summary>
    public bool OnHeartbeat(NodeHeartbeat heartbeat)
    {
        if (IsNewer(heartbeat))
        {
            Request(heartbeat.Replica);
            return true;
        }
        if (heartbeat.Lineage == 0 || heartbeat.Lineage == store.Map.Lineage || context.Stage.IsRecovering)
            return true;
        Stranger = (heartbeat.Name, context.ElapsedMs);
        return false;
    }

    public void Request(IncarnationId from)
    {
        if (context.ElapsedMs < _nextRequestMs)
            return;
        _nextRequestMs = context.ElapsedMs + RequestIntervalMs;
        outbox.Send(from, new MapRequest(context.Identity.Incarnation));
    }

    public void OnUpdate(MapUpdate update)
    {
        var map = update.Map;
        if (!IsNewer(update.Replica, map.Lineage, map.Epoch, map.HasMoved))
            return;
        if (map.Lineage != store.Map.Lineage && WouldLoseData(map))
        {
            Stranger = (directory.Find(update.Replica)?.Name ?? "", context.ElapsedMs);
            return;
        }
        if (map.Lineage != store.Map.Lineage && !definitions.TryJoin(update))
        {
            Request(update.Replica);
            return;
        }
        _nextRequestMs = 0;
        store.Adopt(map);
    }

    private bool WouldLoseData(SlotMap map)
    {
        if (store.Owned.IsEmpty || !context.Stage.IsComplete)
            return false;
        if (contents.Keyspace.Count == 0 && !definitions.HasContents)
            return false;
        // A map that neither this replica nor its peers have made would hide its keys and replace its users.
        return !definitions.HasFounded(map) && !IsOfPeers(map);
    }

    private bool IsOfPeers(SlotMap map) => peers.Serving().Any(p => directory.Find(p.Replica)?.Lineage == map.Lineage);

    private bool IsNewer(NodeHeartbeat heartbeat) =>
        IsNewer(heartbeat.Replica, heartbeat.Lineage, heartbeat.Epoch, heartbeat.Is(NodeTraits.HasMoved));

    private bool IsNewer(IncarnationId sender, ulong lineage, long epoch, bool hasMoved)
    {
        var own = store.Map;
        if (context.Stage.IsRecovering || lineage == 0)
            return false;
        if (own.Lineage == 0 || lineage == own.Lineage)
            return epoch > own.Epoch;
        // A replica that loads its keys from a peer takes that peer's map too.
        if (!context.Stage.IsComplete && peers.Serving().Any(p => p.Replica == sender))
            return true;
        if (epoch < own.Epoch)
            return false;
        // A first group that started empty and alone has made a map that only repeats the initial one.
        var repeatsInitialMap = own is { HasMoved: false, Move: null };
        return IsOrphan || (hasMoved && repeatsInitialMap);
    }
}

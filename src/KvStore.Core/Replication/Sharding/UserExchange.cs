namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// Keeps the users equal in all groups. A node gets the cluster's users with its first slot map, and stores them before
/// it. So a stored lineage proves where the stored users are from, and nodes of one lineage can merge theirs.
/// </summary>
internal sealed class UserExchange(
    ReplicaContext context, Registrations registrations, ReplicatedUsers users, NodeDirectory directory, MapStore store)
{
    private bool _hasUsersOfServingNode;

    /// <summary>False while this replica must not begin to serve, because it may have missed a change.</summary>
    public bool IsCurrent => store.Map.Lineage == 0
        || _hasUsersOfServingNode
        || (!directory.AwaitsOtherGroups && !directory.Others.Any(n => directory.IsAlive(n.Replica) && Differs(n)));

    /// <summary>True if users or libraries were created here, which must not be lost to another cluster.</summary>
    public bool HasUsers => users.Registry.HasContents;

    /// <summary>The current map with the users.</summary>
    public MapUpdate Update => new(context.Identity.Incarnation, store.Map) { Users = users.Registry };

    /// <summary>Whether a map was founded by the database that this replica stores.</summary>
    public bool HasFounded(SlotMap map) => context.Stage.IsComplete && map.Lineage == registrations.Registry.Generation;

    /// <summary>Takes over from the exchange within the group once there is a map.</summary>
    public void OnMapChanged() => users.Announce = store.Map.Lineage == 0 ? null : Announce;

    /// <summary>Sends the users to a node that has others.</summary>
    public void OnHeartbeat(NodeHeartbeat heartbeat)
    {
        if (!IsExchanging(heartbeat.Lineage))
            return;
        if (Differs(heartbeat))
            context.Outbox.SendAtOnce(heartbeat.Replica, Update);
        else
            _hasUsersOfServingNode |= heartbeat.Is(NodeTraits.Serving);
    }

    /// <summary>Merges the users of a node of this cluster.</summary>
    public void OnUpdate(MapUpdate update)
    {
        if (update.Users is not { } theirs || !IsExchanging(update.Map.Lineage))
            return;
        users.Merge(theirs);
        _hasUsersOfServingNode |= directory.Find(update.Replica)?.Is(NodeTraits.Serving) == true;
    }

    /// <summary>Prepares for the first map of a lineage. False if that needs users, and the update has none.</summary>
    public bool TryJoin(MapUpdate update)
    {
        if (HasFounded(update.Map))
            return true;
        // The set-aside backup needs this replica's own libraries.
        if (update.Users is not { } theirs || context.Stage.HasUnsavedContents)
            return false;
        _hasUsersOfServingNode = false;
        users.Replace(theirs);
        return true;
    }

    private void Announce() => context.Outbox.Supersede(
        EffectKind.Announce, Update, old => old is MapUpdate update && ReferenceEquals(update.Map, store.Map));

    private bool IsExchanging(ulong lineage) =>
        lineage != 0 && lineage == store.Map.Lineage && !context.Stage.IsRecovering;

    private bool Differs(NodeHeartbeat node) => node.Lineage == store.Map.Lineage && node.Users != users.Registry.Hash;
}

namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// Keeps the definitions equal in all groups. A node gets the cluster's with its first slot map, and stores them before
/// the map. So a stored lineage proves where they are from, and nodes of one lineage can merge theirs.
/// </summary>
internal sealed class DefinitionExchange(
    ReplicaContext context,
    Registrations registrations,
    Definitions definitions,
    NodeDirectory directory,
    MapStore store)
{
    private bool _hasHeardServingNode;

    /// <summary>False while this replica must not begin to serve, because it may have missed a change.</summary>
    public bool IsCurrent
    {
        get
        {
            if (definitions.AwaitsIndexes)
                return false;
            // Nothing is exchanged before the first map, and a serving node has every change.
            if (store.Map.Lineage == 0 || _hasHeardServingNode)
                return true;
            return !directory.AwaitsOtherGroups && !directory.Heard.Any(Differs);
        }
    }

    /// <summary>True if users or libraries were created here, which must not be lost to another cluster.</summary>
    public bool HasContents => definitions.Current.HasContents;

    /// <summary>The current map with the definitions.</summary>
    public MapUpdate Update => definitions.WithMap;

    /// <summary>Whether a map was founded by the database that this replica stores.</summary>
    public bool HasFounded(SlotMap map) => context.Stage.IsComplete && map.Lineage == registrations.Registry.Generation;

    /// <summary>Sends the definitions to a node that has others.</summary>
    public void OnHeartbeat(NodeHeartbeat heartbeat)
    {
        if (!IsExchanging(heartbeat.Lineage))
            return;
        if (Differs(heartbeat))
            context.Outbox.SendAtOnce(heartbeat.Replica, Update);
        else
            _hasHeardServingNode |= heartbeat.Is(NodeTraits.Serving);
    }

    /// <summary>Merges the definitions of a node of this cluster.</summary>
    public void OnUpdate(MapUpdate update)
    {
        if (update.Definitions is not { } theirs || !IsExchanging(update.Map.Lineage))
            return;
        definitions.MergeFrom(update.Replica, theirs, directory.IsCurrentElsewhere(update.Replica));
        definitions.PullIndexes(update.Replica, theirs);
        _hasHeardServingNode |= directory.Find(update.Replica)?.Is(NodeTraits.Serving) == true;
    }

    /// <summary>Prepares for the first map of a lineage. False if the update lacks the definitions.</summary>
    public bool TryJoin(MapUpdate update)
    {
        if (HasFounded(update.Map))
            return true;
        // The set-aside backup needs this replica's own libraries.
        if (update.Definitions is not { } theirs || context.Stage.IsSettingAside)
            return false;
        _hasHeardServingNode = false;
        definitions.Replace(theirs);
        return true;
    }

    private bool IsExchanging(ulong lineage) =>
        lineage != 0 && lineage == store.Map.Lineage && !context.Stage.IsRecovering;

    private bool Differs(NodeHeartbeat node) =>
        node.Lineage == store.Map.Lineage && node.Users != definitions.Current.Hash;
}

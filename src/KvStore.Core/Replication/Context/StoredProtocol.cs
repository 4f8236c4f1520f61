namespace KvStore.Core.Replication.Context;

/// <summary>The protocol versions in a replica's log. They take effect only once they are on disk.</summary>
internal sealed class StoredProtocol(ReplicaContext context)
{
    private static readonly ProtocolItem Initial = new(Required: 0, Cluster: 0, Active: 0);

    private readonly SyncedValue<ProtocolItem> _item = context.Durability.Track(Initial);

    public ProtocolItem Written => _item.Written;

    public ProtocolItem Synced => _item.Synced;

    /// <summary>The item that a snapshot needs; null for none.</summary>
    public ProtocolItem? Item => Written == Initial ? null : Written;

    /// <inheritdoc cref="ReplicaSettings.ProtocolLimit"/>
    public int Limit { get; set; } = context.Settings.ProtocolLimit;

    // A lineage is the generation of the group that made the first map, so this stays when a cluster gets groups.
    public ulong Cluster => context.Map.Lineage != 0 ? context.Map.Lineage : context.Registry.Generation;

    public byte Active => Math.Max(Synced.ActiveIn(Cluster), ProtocolVersion.Oldest);

    /// <summary>True until the cluster is known to use a version that this build speaks.</summary>
    public bool IsUnconfirmed => Written.ActiveIn(Cluster) == 0;

    // A node that loads may not know the cluster's limit yet.
    public byte Offered => context.Stage.IsServing || context.Settings.Group.IsSpare
        ? Math.Max(Allowed, RequiredBy(Written))
        : RequiredBy(Written);

    // An unconfirmed version is not reported, or older nodes would follow it. A spare has no data folder to close.
    public ProtocolReport Report => new(
        Cluster, Synced.ActiveIn(Cluster), context.Settings.Group.IsSpare ? Offered : RequiredBy(Synced), Offered,
        Newest);

    private byte Newest => context.Settings.NewestProtocol;

    private byte Allowed => Limit < ProtocolVersion.Oldest ? Newest : (byte)Math.Min(Limit, Newest);

    /// <summary>Starts a new cluster at the newest version. Any other group joins an existing cluster.</summary>
    public void Found()
    {
        if (context.Map.Lineage == 0 && context.Settings.Group.Name == SlotMap.DefaultGroup)
            Activate(Cluster, Allowed);
    }

    /// <summary>Closes the data folder to builds that lack a version.</summary>
    public void Require(byte version)
    {
        if (version > Written.Required)
            Write(Written with { Required = version });
    }

    public void Activate(ulong cluster, byte version)
    {
        if (version >= ProtocolVersion.Oldest && version > Written.ActiveIn(cluster))
            Write(new(Math.Max(Written.Required, version), cluster, version));
    }

    public void Restore(ProtocolItem item)
    {
        if (item.Required > context.Settings.NewestProtocol)
            throw Outdated("The data folder needs", item.Required);
        _item.Reset(item with { Required = Math.Max(Written.Required, item.Required) });
    }

    public OutdatedBuildException Outdated(string subject, byte version) => new(
        $"{subject} protocol {version}, but this build speaks only up to protocol {context.Settings.NewestProtocol}. "
        + "Start this node with a newer build, on the same data folder.");

    private static byte RequiredBy(ProtocolItem item) => Math.Max(item.Required, ProtocolVersion.Oldest);

    // It must precede every item of the new version.
    private void Write(ProtocolItem item)
    {
        _item.Written = item;
        context.Outbox.PersistAhead(item);
    }
}

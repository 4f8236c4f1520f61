namespace KvStore.Core.Replication.Context;

/// <summary>The protocol versions in a replica's log. They take effect only once they are on disk.</summary>
internal sealed class StoredProtocol(ReplicaSettings settings, Outbox outbox)
{
    private static readonly ProtocolItem Initial = new(ProtocolVersion.Oldest, Cluster: 0, ProtocolVersion.Oldest);

    private ProtocolItem _syncing = Initial;

    public ProtocolItem Written { get; private set; } = Initial;

    public ProtocolItem Synced { get; private set; } = Initial;

    /// <summary>The item that a snapshot needs; null for none.</summary>
    public ProtocolItem? Item => Written == Initial ? null : Written;

    /// <summary>Closes the data folder to builds that lack a version.</summary>
    public void Require(byte version)
    {
        if (version > Written.Required)
            Write(Written with { Required = version });
    }

    public void Activate(ulong cluster, byte version)
    {
        if (version > Written.ActiveIn(cluster))
            Write(new(Math.Max(Written.Required, version), cluster, version));
    }

    public void Restore(ProtocolItem item)
    {
        if (item.Required > settings.NewestProtocol)
            throw Outdated("The data folder needs", item.Required);
        Written = Synced = _syncing = item with { Required = Math.Max(Written.Required, item.Required) };
    }

    public void SyncStarting() => _syncing = Written;

    public void SyncDone() => Synced = _syncing;

    public OutdatedBuildException Outdated(string subject, byte version) => new(
        $"{subject} protocol {version}, but this build speaks only up to protocol {settings.NewestProtocol}. "
        + "Start this node with a newer build, on the same data folder.");

    // Straight into the outbox, so that it precedes every item of the new version.
    private void Write(ProtocolItem item)
    {
        Written = item;
        if (settings.Durable)
            outbox.Persist(item);
        else
            Synced = _syncing = item;
    }
}

using KvStore.Protocol.Resp;

namespace KvStore.Node.Gateway;

/// <summary>
/// The pushes that wait for one connection. The store calls <see cref="Wake"/> and <see cref="CutOff"/>, and the
/// connection's actor uses the rest.
/// </summary>
internal sealed class ConnectionPushes(IActorRef connection, GatewayEnvironment gateway)
    : PushQueue(gateway.Settings.SubscriberBytes)
{
    // Since when more than the soft limit waits; null while it does not.
    private long? _behindSince;

    /// <summary>True from <see cref="PushesQueued"/> until all have been taken.</summary>
    public bool AreQueued { get; set; }

    private bool IsBehind => Bytes > gateway.Settings.SubscriberSoftBytes;

    /// <summary>Takes the next portion, which may use the empty output of a batch; false if there is none.</summary>
    public bool TryTakePortion(CommandBatch batch, out ReadOnlyMemory<byte> portion)
    {
        portion = default;
        if (!AreQueued)
            return false;
        portion = TakePortion(batch);
        AreQueued = Bytes > 0;
        if (!IsBehind)
            _behindSince = null;
        return !portion.IsEmpty;
    }

    /// <summary>Whether the soft limit has been exceeded for too long. Call it with each check of timeouts.</summary>
    public bool IsBehindForLong() =>
        IsBehind
        && gateway.Time.GetElapsedTime(_behindSince ??= gateway.Time.GetTimestamp())
            > gateway.Settings.SubscriberSoftTime;

    /// <inheritdoc/>
    public override void CutOff() => connection.Tell(Disconnected.Instance, ActorRefs.NoSender);

    /// <inheritdoc/>
    protected override void Wake() => connection.Tell(PushesQueued.Instance, ActorRefs.NoSender);
}

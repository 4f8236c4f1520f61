namespace KvStore.Actors.Remoting;

/// <summary>The totals of a system's remoting and its transport. Any thread reads and writes them.</summary>
public sealed class RemotingCounters
{
    private long _messagesOut;
    private long _refused;
    private long _unserializable;
    private long _undeserializable;
    private long _quarantined;
    private long _quarantinedConnections;

    /// <summary>Messages handed to the network.</summary>
    public long MessagesOut => Interlocked.Read(ref _messagesOut);

    /// <summary>Messages dropped because no serializer could write them.</summary>
    public long Unserializable => Interlocked.Read(ref _unserializable);

    /// <summary>Messages dropped on arrival because no serializer could read them.</summary>
    public long Undeserializable => Interlocked.Read(ref _undeserializable);

    /// <summary>Connections that this node refused.</summary>
    public long Refused => Interlocked.Read(ref _refused);

    /// <summary>
    /// Messages dropped because they came from an incarnation that was removed, or whose address another has taken.
    /// </summary>
    public long Quarantined => Interlocked.Read(ref _quarantined);

    /// <summary>
    /// Connections refused, and counted in <see cref="Refused"/> too, because another process has taken the caller's
    /// address.
    /// </summary>
    public long QuarantinedConnections => Interlocked.Read(ref _quarantinedConnections);

    /// <summary>The counters of a system; all of them stay 0 where the provider is <c>local</c>.</summary>
    public static RemotingCounters Of(ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        return ((ActorSystemImpl)system).Remoting is TransportRemoting remoting ? remoting.Counters : new();
    }

    internal void AddOut() => Interlocked.Increment(ref _messagesOut);

    internal void AddRefused() => Interlocked.Increment(ref _refused);

    internal void AddUnserializable() => Interlocked.Increment(ref _unserializable);

    internal void AddQuarantined() => Interlocked.Increment(ref _quarantined);

    internal void AddQuarantinedConnection() => Interlocked.Increment(ref _quarantinedConnections);

    internal void AddUndeserializable() => Interlocked.Increment(ref _undeserializable);
}

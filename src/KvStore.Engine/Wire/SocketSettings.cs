namespace KvStore.Engine.Wire;

/// <summary>The options of a socket between nodes. The keys are below <c>akka.remote.dot-netty.tcp</c>.</summary>
internal sealed record SocketSettings
{
    /// <summary><c>tcp-nodelay</c>. Frames are batched already, so the system should not wait for more.</summary>
    public bool NoDelay { get; init; } = true;

    /// <summary><c>tcp-keepalive</c></summary>
    public bool KeepAlive { get; init; } = true;

    /// <summary><c>send-buffer-size</c>; null lets the system adapt it to the network.</summary>
    public int? SendBufferBytes { get; init; }

    /// <summary><c>receive-buffer-size</c>; null lets the system adapt it to the network.</summary>
    public int? ReceiveBufferBytes { get; init; }
}

using KvStore.Serving.Pipeline;

namespace KvStore.Node.Gateway;

// The messages of a ConnectionActor. They are local, and so are lost only when it has stopped.

/// <summary>Bytes from the client: the first <paramref name="Length"/> of the array.</summary>
internal sealed record Received(byte[] Bytes, int Length) : INoSerializationVerificationNeeded;

/// <summary>The client has ended its input in order. It may still read.</summary>
internal sealed record InputEnded : INoSerializationVerificationNeeded
{
    public static readonly InputEnded Instance = new();
}

/// <summary>The transport has taken all bytes of the last send.</summary>
internal sealed record Sent : INoSerializationVerificationNeeded
{
    public static readonly Sent Instance = new();
}

/// <summary>Nothing more can be sent: the connection is broken, or too many pushes waited for it.</summary>
internal sealed record Disconnected : INoSerializationVerificationNeeded
{
    public static readonly Disconnected Instance = new();
}

/// <summary>The store has given the batch back.</summary>
internal sealed record Executed(BatchStatus Status) : INoSerializationVerificationNeeded
{
    private static readonly Executed[] ByStatus =
        [.. Enum.GetValues<BatchStatus>().Select(static s => new Executed(s))];

    public static Executed With(BatchStatus status) => ByStatus[(int)status];
}

/// <summary>The store keeps the batch, because one of its commands blocks.</summary>
internal sealed record CommandBlocked : INoSerializationVerificationNeeded
{
    public static readonly CommandBlocked Instance = new();
}

/// <summary>The store has queued pushes. It says so once, until the connection begins to take them.</summary>
internal sealed record PushesQueued : INoSerializationVerificationNeeded
{
    public static readonly PushesQueued Instance = new();
}

/// <summary>Once a second, from the gateway: the connection ends if it has waited too long for its client.</summary>
internal sealed record CheckTimeouts : INoSerializationVerificationNeeded
{
    public static readonly CheckTimeouts Instance = new();
}

/// <summary>Once a second, from the gateway: other clients wait for the memory that this one has claimed.</summary>
internal sealed record CheckProgress : INoSerializationVerificationNeeded
{
    public static readonly CheckProgress Instance = new();
}

/// <summary>The node stops, and the connection ends between two requests. The gateway repeats this.</summary>
internal sealed record Drain : INoSerializationVerificationNeeded
{
    public static readonly Drain Instance = new();
}

/// <summary><c>CLIENT KILL</c>, by way of the gateway.</summary>
internal sealed record KillClient(long Id) : INoSerializationVerificationNeeded;

namespace KvStore.Engine.Seam;

/// <summary>The counters of the transport between nodes since the node started, as INFO shows them.</summary>
public sealed record RemotingStatistics
{
    /// <summary>Messages received.</summary>
    public required long MessagesIn { get; init; }

    /// <summary>Messages written to sockets.</summary>
    public required long MessagesOut { get; init; }

    /// <summary>Socket writes; one carries all messages that were waiting.</summary>
    public required long Sends { get; init; }

    /// <summary>Bytes received.</summary>
    public required long BytesIn { get; init; }

    /// <summary>Bytes written to sockets.</summary>
    public required long BytesOut { get; init; }

    /// <summary>Messages dropped because the send queue was full or its connection ended.</summary>
    public required long Dropped { get; init; }

    /// <summary>Messages dropped because they exceed the largest message size.</summary>
    public required long TooLarge { get; init; }

    /// <summary>Bytes now held for messages that have arrived in part.</summary>
    public required long IncompleteBytes { get; init; }

    /// <summary>Large messages that did not arrive whole, or for which there was no room.</summary>
    public required long IncompleteDropped { get; init; }

    /// <summary>Messages that no serializer could write or read.</summary>
    public required long Undeliverable { get; init; }

    /// <summary>Connections closed for a malformed or damaged frame.</summary>
    public required long MalformedPeers { get; init; }

    /// <summary>Connections refused by either end, or closed because no handshake came.</summary>
    public required long RefusedPeers { get; init; }

    /// <summary>Outbound connections that replaced an earlier one.</summary>
    public required long Reconnects { get; init; }
}

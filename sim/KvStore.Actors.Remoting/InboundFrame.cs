namespace KvStore.Actors.Remoting;

/// <summary>
/// One message as it arrived. It lives only during the call that hands it over; copy the payload to keep it.
/// </summary>
internal readonly ref struct InboundFrame(
    WireName recipient, WireName? sender, int serializerId, WireName manifest, ReadOnlySpan<byte> payload)
{
    /// <summary>The path that the message is for.</summary>
    public WireName Recipient { get; } = recipient;

    /// <summary>The sender's path with its address; null where there is none.</summary>
    public WireName? Sender { get; } = sender;

    public int SerializerId { get; } = serializerId;

    /// <summary>Tells the serializer the payload's type; empty if it needs none.</summary>
    public WireName Manifest { get; } = manifest;

    public ReadOnlySpan<byte> Payload { get; } = payload;
}

/// <summary>A path or manifest. A transport may pass the same instance with every frame that has the name.</summary>
internal sealed class WireName(string text)
{
    public string Text { get; } = text;

    /// <summary>The handler caches its lookup of the name here.</summary>
    public object? Resolved { get; set; }

    public override string ToString() => Text;
}

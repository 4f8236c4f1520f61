using KvStore.Core.Versioning;
using KvStore.Protocol.Peer;

namespace KvStore.Node.Replication;

/// <summary>
/// Lets the actor engine carry the messages between replicas in the form that <see cref="PeerCodec"/> gives them.
/// </summary>
public sealed class PeerSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    // Akka.Remote asks for the bytes of a published message once for each peer, one after the other. Any thread.
    private volatile Encoded? _last;

    /// <summary>Part of the wire format: never changes.</summary>
    public override int Identifier => 6100;

    /// <inheritdoc/>
    public override string Manifest(object o) => PeerCodec.Manifest(o);

    /// <inheritdoc/>
    public override byte[] ToBinary(object obj)
    {
        var last = _last;
        if (last is null || !ReferenceEquals(last.Message, obj))
            _last = last = new Encoded(obj, PeerCodec.Encode(obj));
        return last.Bytes;
    }

    /// <inheritdoc/>
    /// <exception cref="FormatException">The bytes are not a message; the engine drops it and says so.</exception>
    public override object FromBinary(byte[] bytes, string manifest) =>
        PeerCodec.Decode(bytes, manifest, HybridClock.LimitAt(system.Scheduler.Now.ToUnixTimeMilliseconds()));

    private sealed record Encoded(object Message, byte[] Bytes);
}

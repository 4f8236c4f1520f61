using System.Text;
using Google.Protobuf;

namespace KvStore.Engine.Transport;

/// <summary>
/// Opens the envelopes of the store's messages where they arrive, and tells each to its recipient, such as the topic of
/// DistributedPubSub. Akka.Remote would copy it three times, pass it through two actors, and parse both paths again.
/// All of the store's messages go this way, so they keep their order. Used by the reader of one connection.
/// <code>
/// AkkaProtocolMessage     payload (1)
/// AckAndEnvelopeContainer ack (1), envelope (2)
/// RemoteEnvelope          recipient (1), message (2), sender (4)       each path is field 1 of its message
/// Payload                 bytes (1), serializer (2), manifest (3)
/// SelectionEnvelope       payload (1), { step (2) }                    a step has its name in field 2
/// </code>
/// </summary>
internal sealed class StoreEnvelopes(ExtendedActorSystem system)
{
    /// <summary>The serializer of the messages between replicas.</summary>
    private const int PeerSerializerId = 6100;
    private const int SelectionSerializerId = 6;

    /// <summary>A peer names its store, and this node's store and topic. It may replace them, but rarely.</summary>
    private const int MaxPaths = 8;

    private readonly List<(byte[] Path, IActorRef Actor)> _actors = [];
    private readonly ActorSelection _store = system.ActorSelection("/user/node/store");

    /// <summary>Delivers the message in a PDU. False if it is not a store's, and is left to Akka.Remote.</summary>
    public bool TryDeliver(ReadOnlySpan<byte> pdu)
    {
        var container = ProtobufFields.Find(pdu, 1);
        var hasAcknowledgement = new ProtobufFields(container).TryFind(1, WireFormat.WireType.LengthDelimited, out _);
        if (hasAcknowledgement)
            return false;
        var envelope = ProtobufFields.Find(container, 2);
        var payload = ProtobufFields.Find(envelope, 2);
        var recipient = IsOf(payload, SelectionSerializerId)
            ? Unwrap(ref payload)
            : ActorAt(PathIn(envelope, 1)) as ActorRefWithCell;
        if (recipient is null || !IsOf(payload, PeerSerializerId) || Deserialize(payload) is not { } message)
            return false;
        recipient.Tell(message, ActorAt(PathIn(envelope, 4)));
        return true;
    }

    private static ReadOnlySpan<byte> PathIn(ReadOnlySpan<byte> envelope, int field) =>
        ProtobufFields.Find(ProtobufFields.Find(envelope, field), 1);

    private static bool IsOf(ReadOnlySpan<byte> payload, ulong serializerId) =>
        ProtobufFields.FindNumber(payload, 2) == serializerId;

    private static bool NamesStore(ReadOnlySpan<byte> selection)
    {
        var steps = new ProtobufFields(selection);
        return TakeName(ref steps).SequenceEqual("user"u8) && TakeName(ref steps).SequenceEqual("node"u8)
            && TakeName(ref steps).SequenceEqual("store"u8) && TakeName(ref steps).IsEmpty;
    }

    private static ReadOnlySpan<byte> TakeName(scoped ref ProtobufFields steps) =>
        steps.TryFind(2, WireFormat.WireType.LengthDelimited, out var step) ? ProtobufFields.Find(step, 2) : [];

    private ICanTell? Unwrap(ref ReadOnlySpan<byte> payload)
    {
        var selection = ProtobufFields.Find(payload, 1);
        payload = ProtobufFields.Find(selection, 1);
        return NamesStore(selection) ? _store : null;
    }

    private object? Deserialize(ReadOnlySpan<byte> payload)
    {
        try
        {
            var manifest = Encoding.UTF8.GetString(ProtobufFields.Find(payload, 3));
            return system.Serialization.Deserialize(
                ProtobufFields.Find(payload, 1).ToArray(), PeerSerializerId, manifest);
        }
        catch (Exception error) when (error is FormatException or System.Runtime.Serialization.SerializationException)
        {
            // Akka.Remote fails in the same way, and reports it.
            return null;
        }
    }

    private IActorRef ActorAt(ReadOnlySpan<byte> path)
    {
        foreach (var known in _actors)
        {
            if (path.SequenceEqual(known.Path))
                return known.Actor;
        }
        if (_actors.Count == MaxPaths)
            _actors.Clear();
        var actor = system.Provider.ResolveActorRef(Encoding.UTF8.GetString(path));
        _actors.Add((path.ToArray(), actor));
        return actor;
    }
}

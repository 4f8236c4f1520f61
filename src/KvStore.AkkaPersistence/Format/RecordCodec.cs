using System.Text;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Serialization;

namespace KvStore.AkkaPersistence;

/// <summary>Encodes events and snapshots, with Akka's serializers for their payloads.</summary>
/// <remarks>
/// <code>
/// event    = tags LF writer:string timestamp:int64 adapter-manifest:string payload
/// rejected = LF writer:string
/// snapshot = payload
/// payload  = serializer-id:int32 manifest:string bytes
/// </code>
/// Tags are escaped and separated by spaces, for scripts to read. Integers are little-endian. A string is its length
/// in LEB128, and UTF-8.
/// </remarks>
internal sealed class RecordCodec(ExtendedActorSystem system)
{
    private const byte EndOfTags = (byte)'\n';

    public static bool HasTags(byte[] record) => record[0] != EndOfTags;

    /// <summary>A placeholder for a sequence number whose event could not be serialized.</summary>
    public static byte[] EncodeRejected(IPersistentRepresentation message) => Encode(writer =>
    {
        writer.Write(EndOfTags);
        writer.Write(message.WriterGuid ?? "");
    });

    public byte[] EncodeEvent(IPersistentRepresentation message) => Encode(writer =>
    {
        var payload = message.Payload;
        if (payload is Tagged tagged)
        {
            payload = tagged.Payload;
            var tags = tagged.Tags.Select(KeyLayout.Escape).Order(StringComparer.Ordinal);
            writer.Write(Encoding.UTF8.GetBytes(string.Join(' ', tags)));
        }
        writer.Write(EndOfTags);
        writer.Write(message.WriterGuid ?? "");
        writer.Write(system.Scheduler.Now.UtcTicks);
        writer.Write(message.Manifest ?? "");
        WritePayload(writer, payload);
    });

    /// <summary>Returns null for a placeholder.</summary>
    public Persistent? DecodeEvent(StoredEvent stored)
    {
        using var stream = new MemoryStream(stored.Record) { Position = Array.IndexOf(stored.Record, EndOfTags) + 1 };
        using var reader = new BinaryReader(stream);
        var writer = reader.ReadString();
        if (stream.Position == stream.Length)
            return null;
        var (timestamp, manifest, payload) = (reader.ReadInt64(), reader.ReadString(), ReadPayload(reader));
        return new(payload, stored.SequenceNr, stored.Id, manifest, writerGuid: writer, timestamp: timestamp);
    }

    public static string[] DecodeTags(byte[] record) =>
    [
        .. Encoding.UTF8.GetString(record, 0, Array.IndexOf(record, EndOfTags))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(KeyLayout.Unescape),
    ];

    public byte[] EncodeSnapshot(object snapshot) => Encode(writer => WritePayload(writer, snapshot));

    public object DecodeSnapshot(byte[] record)
    {
        using var reader = new BinaryReader(new MemoryStream(record));
        return ReadPayload(reader);
    }

    private static byte[] Encode(Action<BinaryWriter> write)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        write(writer);
        return stream.ToArray();
    }

    private void WritePayload(BinaryWriter writer, object payload)
    {
        var serializer = system.Serialization.FindSerializerFor(payload);
        writer.Write(serializer.Identifier);
        writer.Write(Serialization.ManifestFor(serializer, payload) ?? "");
        // Unlike the serializer alone, this gives actor references their full address.
        writer.Write(system.Serialization.Serialize(payload));
    }

    private object ReadPayload(BinaryReader reader)
    {
        var (serializerId, manifest) = (reader.ReadInt32(), reader.ReadString());
        var bytes = reader.ReadBytes((int)(reader.BaseStream.Length - reader.BaseStream.Position));
        return system.Serialization.Deserialize(bytes, serializerId, manifest);
    }
}

using System.Buffers;
using System.Buffers.Binary;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Backup;

/// <summary>
/// An entry of a backup that has a chunked string, or as much of it as fits in one value. The parts of a string were
/// read at one moment, and follow each other. Each is named like the chunk with its number, from 0.
/// <code>
///   value     is-last:1 version records     little-endian; at least one record
///   version   clock:8 incarnation:8
///   records   EntryRecord without origin: a chunk's name and value, and the string's version
/// </code>
/// </summary>
/// <param name="value">The value of the entry.</param>
public readonly ref struct StringPart(ReadOnlySpan<byte> value)
{
    /// <summary>The default of <c>kv.limits.value</c>, so that a node with the defaults can restore any part.</summary>
    internal const int MaxBytes = 8 * 1024 * 1024;

    private const int VersionAt = 1;
    private const int HeadBytes = VersionAt + (2 * sizeof(ulong));

    private readonly ReadOnlySpan<byte> _value = value;

    /// <summary>Whether no part of the string follows.</summary>
    public bool IsLast => _value is not [0, ..];

    /// <summary>The version of the last write to the whole string, encoded.</summary>
    public ReadOnlySpan<byte> Version => _value[VersionAt..HeadBytes];

    /// <summary>The chunks.</summary>
    public ReadOnlySpan<byte> Records => _value[HeadBytes..];

    /// <summary>Whether it has this format. The other members but <see cref="IsLast"/> need that.</summary>
    public bool IsValid()
    {
        if (_value.Length <= HeadBytes)
            return false;
        try
        {
            for (var rest = Records; !rest.IsEmpty;)
            {
                var chunk = EntryRecord.Read(ref rest, IncarnationId.None);
                if (!Chunks.IsValid(chunk.Key, chunk.Value.Length))
                    return false;
            }
            return true;
        }
        catch (FormatException)
        {
            return false;
        }
    }

    /// <summary>Empties a buffer, and begins a part in it.</summary>
    internal static void Begin(ArrayBufferWriter<byte> part, VersionStamp version)
    {
        part.ResetWrittenCount();
        var head = part.GetSpan(HeadBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(head[VersionAt..], version.Clock);
        BinaryPrimitives.WriteUInt64LittleEndian(head[(VersionAt + sizeof(ulong))..], version.Incarnation.Value);
        part.Advance(HeadBytes);
    }

    /// <summary>Adds a chunk to a part.</summary>
    internal static void Add(
        ArrayBufferWriter<byte> part, VersionStamp version, ReadOnlySpan<byte> number, ReadOnlySpan<byte> chunk)
    {
        var record = new EntryRecord(RecordKind.Value, version, VersionStamp.None, 0, number, chunk);
        part.Advance(record.Write(part.GetSpan(EntryRecord.MaxSize(number.Length, chunk.Length)), IncarnationId.None));
    }

    /// <summary>Whether a part, with its name and another chunk, stays within a limit.</summary>
    internal static bool HasRoom(ArrayBufferWriter<byte> part, int limitBytes) => part.WrittenCount
        <= Math.Min(limitBytes, MaxBytes) - Chunks.NameBytes - EntryRecord.MaxSize(Chunks.NameBytes, Chunks.Bytes);

    /// <summary>The value of a part whose records have been added.</summary>
    internal static byte[] Complete(ArrayBufferWriter<byte> part, bool isLast)
    {
        var bytes = part.WrittenSpan.ToArray();
        bytes[0] = isLast ? (byte)1 : (byte)0;
        return bytes;
    }
}

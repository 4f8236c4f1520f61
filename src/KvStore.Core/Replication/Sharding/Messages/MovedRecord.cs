using KvStore.Core.Binary;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// A write in a <see cref="SlotChunk"/>. It has no version, because the receiver writes it as its own mutation.
/// <code>
/// record  name block, has-value 1, [deadline 8, value block]
/// </code>
/// </summary>
/// <param name="Name">The storage key of a key or a member.</param>
/// <param name="Value">Null to delete it.</param>
/// <param name="ExpiresAtMs">The deadline that clients see; 0 for none.</param>
public readonly record struct MovedRecord(ReadOnlyMemory<byte> Name, ReadOnlyMemory<byte>? Value, long ExpiresAtMs)
{
    /// <summary>The most that a record takes beside its name and value.</summary>
    public const int OverheadBytes = 17;

    /// <summary>Appends a record that sets a string or a member.</summary>
    public static void WriteValue(ByteWriter to, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expiresAtMs)
    {
        to.Block(name);
        to.Flag(true);
        to.Int64(expiresAtMs);
        to.Block(value);
    }

    /// <summary>Appends a record that deletes a key or a member.</summary>
    public static void WriteDeletion(ByteWriter to, ReadOnlySpan<byte> name)
    {
        to.Block(name);
        to.Flag(false);
    }

    /// <summary>Reads the next record.</summary>
    public static MovedRecord Read(ref ByteReader from)
    {
        var name = from.Block();
        if (StorageKey.NamesExpiry(name.Span))
            throw from.Malformed("a moved expiry entry");
        if (!from.Flag())
            return new(name, null, 0);
        var expiresAtMs = from.Number();
        return new(name, from.Block(), expiresAtMs);
    }

    /// <summary>Checks that the bytes are records.</summary>
    /// <exception cref="FormatException">They are not.</exception>
    public static void Validate(ReadOnlyMemory<byte> records)
    {
        for (var from = new ByteReader(records, "moved records"); !from.IsEmpty;)
            Read(ref from);
    }
}

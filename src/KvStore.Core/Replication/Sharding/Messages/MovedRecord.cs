using KvStore.Core.Binary;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Runs;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>The kinds of <see cref="MovedRecord"/>. The byte is part of the peer protocol.</summary>
internal enum MovedKind : byte
{
    Deletion,
    Value,
    Run,
    Deadline,
}

/// <summary>
/// A write in a <see cref="SlotChunk"/>. It has no version, because the receiver writes it as its own mutation.
/// <code>
/// deletion  name block, 0
/// value     name block, 1, deadline 8, value block
/// run       prefix block, 2, members block
/// deadline  key block, 3, deadline 8
/// </code>
/// </summary>
/// <param name="Name">The storage key of a key or a member.</param>
/// <param name="Value">Null to delete it.</param>
/// <param name="ExpiresAtMs">The deadline that clients see; 0 for none.</param>
public readonly record struct MovedRecord(ReadOnlyMemory<byte> Name, ReadOnlyMemory<byte>? Value, long ExpiresAtMs)
{
    /// <summary>The most that a record takes beside its name and value.</summary>
    public const int OverheadBytes = 17;

    internal MovedKind Kind { get; private init; }

    internal MemberRun Run => new(Name.Span, new(VersionStamp.None, EntryKind.Value, 0, Value!.Value.Span));

    /// <summary>Appends a record that sets a string or a member.</summary>
    public static void WriteValue(ByteWriter to, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expiresAtMs)
    {
        to.Block(name);
        to.Byte((byte)MovedKind.Value);
        to.Int64(expiresAtMs);
        to.Block(value);
    }

    /// <summary>Appends a record that deletes a key or a member.</summary>
    public static void WriteDeletion(ByteWriter to, ReadOnlySpan<byte> name)
    {
        to.Block(name);
        to.Byte((byte)MovedKind.Deletion);
    }

    /// <summary>Appends a record that sets the members of a <see cref="MemberRun"/>, without a deadline.</summary>
    public static void WriteRun(ByteWriter to, ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> members)
    {
        to.Block(prefix);
        to.Byte((byte)MovedKind.Run);
        to.Block(members);
    }

    /// <summary>Appends a record that gives a whole collection a deadline.</summary>
    public static void WriteDeadline(ByteWriter to, ReadOnlySpan<byte> key, long expiresAtMs)
    {
        to.Block(key);
        to.Byte((byte)MovedKind.Deadline);
        to.Int64(expiresAtMs);
    }

    /// <summary>Reads the next record.</summary>
    public static MovedRecord Read(ref ByteReader from)
    {
        var name = from.Block();
        if (StorageKey.NamesExpiry(name.Span))
            throw from.Malformed("a moved expiry entry");
        var kind = (MovedKind)from.Byte();
        var expiresAtMs = kind is MovedKind.Value or MovedKind.Deadline ? from.Number() : 0;
        var record = new MovedRecord(name, null, expiresAtMs) { Kind = kind };
        return kind switch
        {
            MovedKind.Value or MovedKind.Run => record with { Value = from.Block() },
            MovedKind.Deletion => record,
            MovedKind.Deadline when expiresAtMs > 0 && !StorageKey.NamesMember(name.Span) => record,
            _ => throw from.Malformed("an impossible moved record"),
        };
    }

    /// <summary>Checks that the bytes are records.</summary>
    /// <exception cref="FormatException">They are not.</exception>
    public static void Validate(ReadOnlyMemory<byte> records)
    {
        for (var from = new ByteReader(records, "moved records"); !from.IsEmpty;)
        {
            if (Read(ref from) is { Kind: MovedKind.Run } record && !record.Run.IsWellFormed())
                throw from.Malformed("an impossible moved run");
        }
    }
}

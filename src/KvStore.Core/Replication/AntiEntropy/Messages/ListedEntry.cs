using System.Buffers.Binary;
using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// An entry without its value, by which a receiver tells whether it has it:
/// <code>
///   hash     8  of the key, under the seed of the receiver's own keyspace, so that it finds its own entry by it
///   clock    8  of the version, little-endian like all of it
///   start    8  of the version
///   content  4  the low half of the content hash: equal versions with unequal contents show
///   length      a varint, and as many bytes: the storage key of a member, which no hash finds; 0 for a key
/// </code>
/// </summary>
public readonly ref struct ListedEntry(ulong hash, VersionStamp version, uint content, ReadOnlySpan<byte> member)
{
    /// <summary>The size for a key.</summary>
    public const int MinBytes = FixedBytes + 1;

    private const int FixedBytes = 28;

    /// <summary>Of the storage key.</summary>
    public ulong Hash { get; } = hash;

    /// <summary>The version.</summary>
    public VersionStamp Version { get; } = version;

    /// <summary>Of kind, expiry and value.</summary>
    public uint Content { get; } = content;

    /// <summary>The storage key of a member; empty for a key.</summary>
    public ReadOnlySpan<byte> Member { get; } = member;

    /// <summary>How many bytes <see cref="Write"/> writes.</summary>
    public int Size => FixedBytes + Varint.SizeOf((ulong)Member.Length) + Member.Length;

    /// <summary>Reads the first entry of a list, and moves past it; false if it is cut short.</summary>
    public static bool TryRead(scoped ref ReadOnlySpan<byte> source, out ListedEntry entry)
    {
        entry = default;
        var rest = source[Math.Min(FixedBytes, source.Length)..];
        if (!Varint.TryRead(ref rest, out var length) || length > (ulong)rest.Length)
            return false;
        entry = new(
            BinaryPrimitives.ReadUInt64LittleEndian(source),
            new VersionStamp(
                BinaryPrimitives.ReadUInt64LittleEndian(source[8..]),
                new IncarnationId(BinaryPrimitives.ReadUInt64LittleEndian(source[16..]))),
            BinaryPrimitives.ReadUInt32LittleEndian(source[24..]),
            rest[..(int)length]);
        source = source[entry.Size..];
        return true;
    }

    /// <summary>Writes the entry.</summary>
    /// <param name="destination">At least <see cref="Size"/> bytes.</param>
    public void Write(Span<byte> destination)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(destination, Hash);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[8..], Version.Clock);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[16..], Version.Incarnation.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[24..], Content);
        var rest = destination[FixedBytes..];
        Varint.Write(ref rest, (ulong)Member.Length);
        Member.CopyTo(rest);
    }
}

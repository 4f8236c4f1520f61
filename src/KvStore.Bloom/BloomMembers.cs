using System.Buffers.Binary;
using KvStore.Core.Storage;

namespace KvStore.Bloom;

/// <summary>
/// The names of a filter's members. The first byte is the kind of module, and numbers are big-endian.
/// <code>
/// 01                    the <see cref="BloomHeader"/>
/// 01 layer:2 block:4    the bits of a block; a missing block has none set
/// </code>
/// </summary>
internal static class BloomMembers
{
    public const int BlockNameBytes = 7;

    public const byte Kind = 1;

    public static ReadOnlySpan<byte> Header => [Kind];

    /// <summary>The name of a block as a number.</summary>
    public static long IdOf(int layer, uint block, byte kind = Kind) =>
        ((long)kind << 48) | ((long)layer << 32) | block;

    /// <summary>Reads the name of a block of either kind.</summary>
    public static (int Layer, uint Block) Parse(ReadOnlySpan<byte> name) =>
        (BinaryPrimitives.ReadUInt16BigEndian(name[1..]), BinaryPrimitives.ReadUInt32BigEndian(name[3..]));

    /// <summary>How many members come before a block.</summary>
    public static int RankOf(MemberList members, long id) =>
        members.LowerBound(NameOf(id, stackalloc byte[sizeof(long)]));

    /// <summary>Writes the name of a block into a buffer of 8 bytes.</summary>
    public static ReadOnlySpan<byte> NameOf(long id, Span<byte> buffer)
    {
        BinaryPrimitives.WriteInt64BigEndian(buffer, id);
        return buffer[^BlockNameBytes..];
    }

    /// <summary>Whether a member from outside may be stored.</summary>
    public static bool IsValid(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) => name is [Kind]
        ? new BloomHeader(value).IsValid()
        : name is [Kind, ..] and { Length: BlockNameBytes }
            && value.Length is >= BloomLayer.MinBlockBytes and <= BloomLayer.MaxBlockBytes;
}

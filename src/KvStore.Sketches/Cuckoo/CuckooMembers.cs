using System.Buffers.Binary;
using KvStore.Core.Storage;

namespace KvStore.Sketches.Cuckoo;

/// <summary>
/// The names of a filter's members. The first byte is the kind of module, and numbers are big-endian.
/// <code>
/// 03                    the <see cref="CuckooHeader"/>
/// 03 layer:2 block:4    as many whole buckets as fit in a block; a missing block has only empty ones
/// </code>
/// </summary>
internal static class CuckooMembers
{
    public const byte Kind = 3;
    public const int BlockNameBytes = 7;
    public const int MaxBlockBytes = 512;

    public static ReadOnlySpan<byte> Header => [Kind];

    /// <summary>Writes the name of a block into a buffer of <see cref="BlockNameBytes"/>.</summary>
    public static ReadOnlySpan<byte> NameOf(int layer, int block, Span<byte> buffer)
    {
        buffer[0] = Kind;
        BinaryPrimitives.WriteUInt16BigEndian(buffer[1..], (ushort)layer);
        BinaryPrimitives.WriteInt32BigEndian(buffer[3..], block);
        return buffer;
    }

    /// <summary>The members that are named like blocks of a layer, in order.</summary>
    public static MemberList.Enumerator InLayer(MemberList members, int layer)
    {
        Span<byte> name = stackalloc byte[BlockNameBytes];
        var first = members.LowerBound(NameOf(layer, 0, name));
        return members.Forward(first, members.LowerBound(NameOf(layer, int.MaxValue, name)) - first);
    }

    /// <summary>The number of a block; null if it has the size of a concurrently created filter's.</summary>
    public static int? BlockOf(Member member, CuckooHeader header, int layer) =>
        member.Name.Length == BlockNameBytes && BinaryPrimitives.ReadInt32BigEndian(member.Name[3..]) is var block
            && !member.Value.IsEmpty && member.Value.Length == header.BytesOf(layer, block)
            ? block
            : null;

    /// <summary>Whether a member from outside may be stored.</summary>
    public static bool IsValid(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) => name is [Kind]
        ? CuckooHeader.Read(value).Exists
        : name is [Kind, ..] and { Length: BlockNameBytes } && value.Length is > 0 and <= MaxBlockBytes;
}

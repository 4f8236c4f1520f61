using System.Buffers.Binary;

namespace KvStore.Core.Storage;

/// <summary>
/// Recognises the parts of a stream's consumer groups: the members that readers write. The name of a part is
/// <c>02, length (4), group, generation (16), kind (1), rest</c>. Parts sort after the groups and before the entries.
/// </summary>
public static class StreamParts
{
    /// <summary>The first byte of a part's name.</summary>
    public const byte Tag = 2;

    /// <summary>The size of a part's name without the group and the rest.</summary>
    public const int Overhead = 1 + sizeof(int) + 16 + 1;

    /// <summary>The kind of the part that has a consumer's times.</summary>
    public const byte ConsumerKind = 1;

    /// <summary>The kind of a member of a stream; null if it is no part.</summary>
    public static byte? KindOf(ReadOnlySpan<byte> member) =>
        member is [Tag, ..] && BinaryPrimitives.TryReadUInt32BigEndian(member[1..], out var groupLength)
        && (long)Overhead + groupLength <= member.Length
            ? member[Overhead + (int)groupLength - 1]
            : null;

    /// <summary>Whether a storage key names the times of a consumer.</summary>
    public static bool NamesConsumer(ReadOnlySpan<byte> name) => IsConsumer(StorageKey.Parse(name));

    private static bool IsConsumer(StorageKey name) =>
        name.Collection == KeyType.Stream && KindOf(name.Member) == ConsumerKind;
}

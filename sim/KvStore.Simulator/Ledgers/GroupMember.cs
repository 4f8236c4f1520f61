using System.Buffers.Binary;
using System.Text;
using KvStore.Core.Storage;
using KvStore.Simulator.Clients.Generators;

namespace KvStore.Simulator.Ledgers;

/// <summary>Reads the names of a consumer group's members: 02, its sized name and generation, a kind, more.</summary>
internal static class GroupMember
{
    private const byte PartTag = 2;
    private const int GenerationBytes = 16;
    private const int IdBytes = 16;
    private const byte Pending = 2;
    private const byte Mark = 4;
    private const byte MarkOfEntry = 5;

    /// <summary>The id of the pending entry that a mutation is about; null for any other.</summary>
    public static string? PendingIdOf(Written written) => PartOf(written) is [Pending, .. var id]
        ? $"{BinaryPrimitives.ReadUInt64BigEndian(id)}-{BinaryPrimitives.ReadUInt64BigEndian(id[sizeof(ulong)..])}"
        : null;

    /// <summary>For a mutation about a pending entry: its consumer, and the generation of its group.</summary>
    public static (string Consumer, UInt128 Generation) OwnerOf(Written written)
    {
        var member = StorageKey.Parse(Encoding.Latin1.GetBytes(written.Key)).Member;
        return (
            Encoding.Latin1.GetString(PartOf(written)[(1 + IdBytes)..]),
            BinaryPrimitives.ReadUInt128BigEndian(member[(1 + sizeof(int) + CollectionCommands.Group.Length)..]));
    }

    /// <summary>Whether a mutation is about a delivery mark, which no client can see.</summary>
    public static bool IsMark(Written written) => PartOf(written) is [Mark or MarkOfEntry, ..];

    private static ReadOnlySpan<byte> PartOf(Written written) =>
        StorageKey.Parse(Encoding.Latin1.GetBytes(written.Key)) is { Collection: KeyType.Stream } name
        && name.Member[0] == PartTag
            ? name.Member[(1 + sizeof(int) + CollectionCommands.Group.Length + GenerationBytes)..]
            : [];
}

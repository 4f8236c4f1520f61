using System.Buffers.Binary;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.DataTypes.Streams.Storage;

/// <summary>The kinds of members that belong to one generation of a consumer group.</summary>
internal enum GroupPart : byte
{
    Position = 0,
    Consumer = StreamParts.ConsumerKind,
    Pending = 2,
    PendingByConsumer = 3,
    Mark = 4,
    MarkOfEntry = 5,
}

/// <summary>Identifies a consumer group among all that ever had its name.</summary>
internal readonly ref struct GroupKey(ReadOnlySpan<byte> name, UInt128 generation)
{
    public ReadOnlySpan<byte> Name { get; } = name;

    public UInt128 Generation { get; } = generation;
}

/// <summary>
/// The names of a stream's members. This is a stored format. Numbers are big-endian, so that each kind of member is
/// one range of ranks, in the order of its ids or names.
/// <code>
/// name                                   value
/// 00                                     last id, greatest deleted id, entries added (8)
/// 01 group                               generation, position at creation
/// 02 sized(group) generation 00          position, [floor id]
/// 02 sized(group) generation 01 consumer time seen (8), [time active (8), if it differs]
/// 02 sized(group) generation 02 id consumer          delivery
/// 02 sized(group) generation 03 sized(consumer) id   delivery
/// 02 sized(group) generation 04 writer reader        id, clock (8); see DeliveryMarks
/// 02 sized(group) generation 05 id stamp             empty
/// FF id stamp                            see StreamEntry
///
/// id         = milliseconds (8), sequence (8)
/// stamp      = clock (8), incarnation (8) of the writer: two sides of a partition may choose the same id
/// generation = the stamp of XGROUP CREATE: a new group never sees the members of an earlier one
/// position   = last delivered id, entries read (8; -1 if unknown)
/// writer     = reader = incarnation (8)
/// delivery   = time (8), count (8)
/// sized(x)   = length (4), x
/// </code>
/// Any member may be missing after a merge. A field that a malformed member lacks reads as zero.
/// </summary>
/// <remarks>A name is valid until the next one is made; <see cref="PendingByConsumer"/> has its own buffer.</remarks>
internal static class StreamNames
{
    public const byte GroupTag = 1;
    public const byte EntryTag = CheckedStreams.EntryTag;
    public const int StampSize = 16;
    public const int EntrySize = 1 + StreamId.Size + StampSize;

    /// <summary>The most that a group's member takes besides the names of the group and the consumer.</summary>
    public const int MaxGroupOverhead = PartOverhead + sizeof(int) + StreamId.Size + Delivery.Size;

    /// <summary>The longest name of a group or consumer. Each pending entry stores both names twice.</summary>
    public const int MaxNameBytes = 1024;

    private const byte PartTag = StreamParts.Tag;
    private const int PartOverhead = StreamParts.Overhead;

    // Longer names are allocated, so that no thread keeps a large buffer.
    private const int BufferBytes = 1024;

    [ThreadStatic]
    private static byte[]? t_name;

    [ThreadStatic]
    private static byte[]? t_byConsumer;

    public static ReadOnlySpan<byte> State => [0];

    public static UInt128 Pack(VersionStamp stamp) => new(stamp.Clock, stamp.Incarnation.Value);

    public static void WriteEntry(Span<byte> name, StreamId id, UInt128 stamp)
    {
        name[0] = EntryTag;
        id.Write(name[1..]);
        BinaryPrimitives.WriteUInt128BigEndian(name[(1 + StreamId.Size)..], stamp);
    }

    public static Span<byte> Group(ReadOnlySpan<byte> group)
    {
        var name = Take(ref t_name, 1 + group.Length);
        name[0] = GroupTag;
        group.CopyTo(name[1..]);
        return name;
    }

    /// <summary>The prefix of the parts of every generation of a group.</summary>
    public static Span<byte> AllParts(ReadOnlySpan<byte> group) =>
        Part(new GroupKey(group, 0), GroupPart.Position)[..^(StampSize + 1)];

    /// <summary>The prefix of one kind of part, and the name of the position.</summary>
    public static Span<byte> Part(GroupKey group, GroupPart part) => Begin(ref t_name, group, part, 0);

    public static int PartLength(GroupKey group) => PartOverhead + group.Name.Length;

    public static Span<byte> Consumer(GroupKey group, ReadOnlySpan<byte> consumer)
    {
        var name = Begin(ref t_name, group, GroupPart.Consumer, consumer.Length);
        consumer.CopyTo(name[PartLength(group)..]);
        return name;
    }

    /// <summary>Without a consumer, this is the prefix of the pending entries with one id.</summary>
    public static Span<byte> Pending(GroupKey group, StreamId id, ReadOnlySpan<byte> consumer = default)
    {
        var name = Begin(ref t_name, group, GroupPart.Pending, StreamId.Size + consumer.Length);
        id.Write(name[PartLength(group)..]);
        consumer.CopyTo(name[(PartLength(group) + StreamId.Size)..]);
        return name;
    }

    public static Span<byte> PendingByConsumer(GroupKey group, ReadOnlySpan<byte> consumer, StreamId id)
    {
        var rest = sizeof(int) + consumer.Length + StreamId.Size;
        var name = Begin(ref t_byConsumer, group, GroupPart.PendingByConsumer, rest);
        WriteSized(name[^rest..], consumer);
        id.Write(name[^StreamId.Size..]);
        return name;
    }

    public static Span<byte> Mark(GroupKey group, ulong writer, ulong reader)
    {
        var name = Begin(ref t_name, group, GroupPart.Mark, 2 * sizeof(ulong));
        BinaryPrimitives.WriteUInt128BigEndian(name[PartLength(group)..], new UInt128(writer, reader));
        return name;
    }

    /// <summary>The mark of the entry with this member name.</summary>
    public static Span<byte> MarkOfEntry(GroupKey group, ReadOnlySpan<byte> entry)
    {
        var name = Begin(ref t_name, group, GroupPart.MarkOfEntry, entry.Length - 1);
        entry[1..].CopyTo(name[PartLength(group)..]);
        return name;
    }

    /// <summary>Whether a name is that of a consumer, a pending entry or a mark.</summary>
    public static bool IsOfConsumer(ReadOnlySpan<byte> name) =>
        name is [PartTag, ..]
        && BinaryPrimitives.TryReadUInt32BigEndian(name[1..], out var groupLength)
        && (long)PartOverhead + groupLength < name.Length;

    /// <summary>The bytes from an offset on; none if there are fewer.</summary>
    public static ReadOnlySpan<byte> From(this ReadOnlySpan<byte> bytes, int offset) =>
        bytes[Math.Min(offset, bytes.Length)..];

    public static long Int64At(this ReadOnlySpan<byte> bytes, int offset) =>
        BinaryPrimitives.TryReadInt64BigEndian(bytes.From(offset), out var value) ? value : 0;

    private static Span<byte> Begin(ref byte[]? buffer, GroupKey group, GroupPart part, int rest)
    {
        var length = PartLength(group);
        var name = Take(ref buffer, length + rest);
        name[0] = PartTag;
        WriteSized(name[1..], group.Name);
        BinaryPrimitives.WriteUInt128BigEndian(name[(length - 1 - StampSize)..], group.Generation);
        name[length - 1] = (byte)part;
        return name;
    }

    private static void WriteSized(Span<byte> destination, ReadOnlySpan<byte> text)
    {
        BinaryPrimitives.WriteInt32BigEndian(destination, text.Length);
        text.CopyTo(destination[sizeof(int)..]);
    }

    private static Span<byte> Take(ref byte[]? buffer, int length) =>
        length > BufferBytes ? new byte[length] : (buffer ??= new byte[BufferBytes]).AsSpan(0, length);
}

using System.Buffers.Binary;
using System.Runtime.InteropServices;
using KvStore.Core.Storage;

namespace KvStore.DataTypes.Streams.Storage;

/// <summary>When an entry was last delivered, in Unix milliseconds, and how often.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct Delivery(long AtMs, long Count)
{
    public const int Size = 2 * sizeof(long);

    /// <summary>The count after one more delivery. The greatest one stays, as the mark of XNACK FATAL.</summary>
    public static long CountAfter(long count) => count == long.MaxValue ? count : count + 1;

    public static Delivery Read(ReadOnlySpan<byte> value) => new(value.Int64At(0), value.Int64At(sizeof(long)));

    public void Write(Span<byte> value)
    {
        BinaryPrimitives.WriteInt64BigEndian(value, AtMs);
        BinaryPrimitives.WriteInt64BigEndian(value[sizeof(long)..], Count);
    }

    /// <summary>Never negative, although the node that delivered may have a clock that is ahead.</summary>
    public long IdleMs(long nowMs) => Math.Max(0, nowMs - AtMs);
}

/// <summary>An id that was delivered to a consumer and not acknowledged. Valid until the next write.</summary>
internal readonly ref struct PendingEntry(StreamId id, ReadOnlySpan<byte> consumer, Delivery delivery)
{
    public StreamId Id => id;

    public ReadOnlySpan<byte> Consumer { get; } = consumer;

    public Delivery Delivery => delivery;

    /// <summary>True after XNACK, which is stored as a delivery at time 0 to a consumer with an empty name.</summary>
    public bool IsReleased => Consumer.IsEmpty && delivery.AtMs == 0;

    public bool IsIdleFor(long minIdleMs, long nowMs) => IsReleased || delivery.IdleMs(nowMs) >= minIdleMs;
}

/// <summary>
/// A range of the pending entries of a group or of a consumer, by id. Valid until the next write. An id that both
/// sides of a partition delivered is pending for both consumers, until it is acknowledged or claimed.
/// </summary>
internal readonly ref struct PendingList(MemberList members, int first, int end, int prefixLength)
{
    private readonly MemberList _members = members;

    public int Count => Math.Max(0, end - first);

    private int First => first;

    public PendingEntry this[int index]
    {
        get
        {
            var member = _members[first + index];
            var rest = member.Name[prefixLength..];
            var delivery = Delivery.Read(member.Value);
            if (member.Name[prefixLength - 1] == (byte)GroupPart.Pending)
                return new(StreamId.Read(rest), rest.From(StreamId.Size), delivery);
            var consumer = rest[..Math.Max(0, rest.Length - StreamId.Size)];
            return new(StreamId.Read(rest[consumer.Length..]), consumer.From(sizeof(int)), delivery);
        }
    }

    /// <summary>The indexes that a part of this list has in it.</summary>
    public (int First, int End) RangeOf(PendingList part) => (part.First - first, part.First - first + part.Count);

    /// <summary>The first entries; all if <paramref name="count"/> is not positive.</summary>
    public PendingList Take(long count) =>
        count <= 0 || count >= Count ? this : new(_members, first, first + (int)count, prefixLength);
}

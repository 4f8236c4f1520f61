using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using KvStore.Core.Memory;

namespace KvStore.Core.Storage.Pages;

/// <summary>
/// A place in the order of a collection: a number, and then a name. The number is a sorted set's score, the start of
/// the name in a list or stream, or the hash of the name. So most comparisons need no bytes.
/// </summary>
internal readonly unsafe ref struct SortKey(ulong number, ReadOnlySpan<byte> name)
{
    public ulong Number { get; } = number;

    public ReadOnlySpan<byte> Name { get; } = name;

    public static SortKey OfName(ReadOnlySpan<byte> name) => new(PrefixOf(name), name);

    /// <summary>The first 8 bytes, filled up with zeros, as a number that sorts as they do.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong PrefixOf(ReadOnlySpan<byte> bytes)
    {
        if (BinaryPrimitives.TryReadUInt64BigEndian(bytes, out var prefix))
            return prefix;
        // The two halves overlap.
        if (BinaryPrimitives.TryReadUInt32BigEndian(bytes, out var first))
        {
            var last = BinaryPrimitives.ReadUInt32BigEndian(bytes[^sizeof(uint)..]);
            return ((ulong)first << 32) | ((ulong)last << (64 - (8 * bytes.Length)));
        }
        for (var i = 0; i < bytes.Length; i++)
            prefix |= (ulong)bytes[i] << (56 - (8 * i));
        return prefix;
    }

    /// <summary>The number by which a sorted set's member with this value sorts.</summary>
    public static ulong ScoreOf(ReadOnlySpan<byte> value) =>
        BinaryPrimitives.TryReadUInt64BigEndian(value, out var score) ? score : 0;

    /// <summary>The key of a member in a page that is in order.</summary>
    public static SortKey Of(scoped in PageView page, byte* member, MemberCodec codec) =>
        page.Type == KeyType.SortedSet
            ? new(MemberCodec.ScoreOf(MemberCodec.HeaderOf(page, member)), codec.NameOf(page, member))
            : OfName(codec.NameOf(page, member));

    /// <summary>Negative if a member's name sorts before another, and 0 if they are equal.</summary>
    [SkipLocalsInit]
    public static int CompareName(in PageView page, byte* member, ReadOnlySpan<byte> name, IncarnationIds incarnations)
    {
        Unsafe.SkipInit(out NameBuffer buffer);
        return PackedName.Read(page, PageView.HeadOf(member, out _), buffer, incarnations).SequenceCompareTo(name);
    }

    /// <summary>Negative if a member sorts before this key, and 0 if it has this key.</summary>
    public int CompareMember(in PageView page, byte* member, IncarnationIds incarnations) =>
        page.Type == KeyType.SortedSet && MemberCodec.ScoreOf(MemberCodec.HeaderOf(page, member)) is var score
        && score != Number
            ? score < Number ? -1 : 1
            : CompareName(page, member, Name, incarnations);

    /// <summary>
    /// Finds the first member between two addresses that does not sort before this key, or the end. The tombstones of a
    /// sorted set are in no order, and are passed. Also counts the members with a value before it.
    /// </summary>
    [SkipLocalsInit]
    [MethodImpl(MethodImplOptions.NoInlining)]
    public byte* LowerBound(
        in PageView page, byte* from, byte* end, IncarnationIds incarnations, out bool isEqual, out int live)
    {
        Unsafe.SkipInit(out Candidates members);
        var (high, passed, ignored) = (0, 0, page.Type == KeyType.SortedSet ? 1 : 2);
        for (byte* at = from, next; at < end; at = next)
        {
            var dead = *PageView.HeadOf(at, out next) >> 7;
            members[high] = ((int)(at - from), passed);
            high += dead == ignored ? 0 : 1;
            passed += dead ^ 1;
        }
        (isEqual, live) = (false, passed);
        // Pushes and pops are at the ends.
        for (int low = 0, middle = high - 1; low < high && !isEqual; middle = (low + high) >> 1)
        {
            var order = CompareMember(page, from + members[middle].Offset, incarnations);
            isEqual = order == 0;
            if (order < 0)
            {
                low = middle + 1;
                continue;
            }
            (high, live) = (middle, members[middle].Live);
            end = from + members[middle].Offset;
        }
        return end;
    }

    [InlineArray(PageView.MaxMembers + 1)]
    private struct Candidates
    {
        private (int Offset, int Live) _first;
    }

    [InlineArray(PackedName.MaxDecodedBytes)]
    private struct NameBuffer
    {
        private byte _first;
    }
}

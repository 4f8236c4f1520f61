using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Core.Memory;

namespace KvStore.Core.Storage.Pages;

/// <summary>
/// The members of a page, one after the other, and what they are encoded against. <see cref="MemberCodec"/> has the
/// format. No member depends on its neighbours, so one can be replaced, or moved to a page with the same base, as
/// bytes.
/// </summary>
[StructLayout(LayoutKind.Auto)]
internal readonly unsafe struct PageView
{
    /// <summary>In a member's head: it is a tombstone.</summary>
    public const byte DeadFlag = 0x80;

    /// <summary>In a member's head: it has a deadline of its own, or has expired.</summary>
    public const byte ExtendedFlag = 0x40;

    /// <summary>The most members of any page, but for the one that is about to split it.</summary>
    public const int MaxMembers = 128;

    /// <summary>A page of more bytes is split, unless it has one member. So most pages lie in slabs.</summary>
    public const int MaxBytes = 4_000;

    public byte* Start { get; init; }

    public byte* End { get; init; }

    /// <summary>The field names that the stream entries of the page leave out; null for none.</summary>
    public Blob* Template { get; init; }

    public ulong BaseClock { get; init; }

    /// <summary>In <see cref="IncarnationIds"/>.</summary>
    public int BaseIndex { get; init; }

    public KeyType Type { get; init; }

    /// <summary>Whether each member has its place in the order of arrival.</summary>
    public bool HasSequences { get; init; }

    public int Length => (int)(End - Start);

    /// <summary>The head byte of the member at an address, and the address of the next member.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static byte* HeadOf(byte* at, out byte* next)
    {
        var size = Varint.Read(ref at);
        next = at + size;
        return at;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static byte* Next(byte* at)
    {
        HeadOf(at, out var next);
        return next;
    }

    /// <summary>The flags of an encoded member.</summary>
    public static byte FlagsOf(ReadOnlySpan<byte> member)
    {
        var at = 0;
        while (member[at++] >= 0x80)
        {
        }
        return member[at];
    }

    /// <summary>The bytes of the member at an offset.</summary>
    public ReadOnlySpan<byte> MemberAt(int offset) => new(Start + offset, (int)(Next(Start + offset) - Start) - offset);

    /// <summary>
    /// The member with a value that so many others precede from an address on; the end if there is none.
    /// </summary>
    public byte* SkipLive(byte* at, int count)
    {
        for (byte* next; at < End; at = next)
        {
            if ((count -= (*HeadOf(at, out next) >> 7) ^ 1) < 0)
                break;
        }
        return at;
    }

    /// <summary>The offset of the member, tombstones counted, that so many precede; the end if there is none.</summary>
    public int OffsetOf(int index)
    {
        var at = Start;
        for (; index > 0 && at < End; index--)
            at = Next(at);
        return (int)(at - Start);
    }

    /// <summary>The bytes of the members without a value.</summary>
    public int TombstoneBytes()
    {
        var bytes = 0;
        for (byte* at = Start, next; at < End; at = next)
            bytes += (*HeadOf(at, out next) & DeadFlag) == 0 ? 0 : (int)(next - at);
        return bytes;
    }

    /// <summary>How many members precede an offset, and how many of them have a value.</summary>
    public int CountBefore(int offset, out int live)
    {
        var (count, dead) = (0, 0);
        for (var at = Start; at < Start + offset; count++)
            dead += *HeadOf(at, out at) >> 7;
        live = count - dead;
        return count;
    }
}

/// <summary>A few bytes in the arena, after their length.</summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct Blob
{
    private int _length;

    public static ReadOnlySpan<byte> Bytes(Blob* blob) => blob == null ? [] : new(blob + 1, blob->_length);

    public static int SizeOf(Blob* blob) => blob == null ? 0 : Arena.Capacity(sizeof(Blob) + blob->_length);

    /// <summary>A copy of some bytes; null for none.</summary>
    public static Blob* Allocate(ReadOnlySpan<byte> bytes, Arena arena)
    {
        if (bytes.IsEmpty)
            return null;
        var blob = (Blob*)arena.AllocateFixed(sizeof(Blob) + bytes.Length);
        blob->_length = bytes.Length;
        bytes.CopyTo(new Span<byte>(blob + 1, bytes.Length));
        return blob;
    }

    public static void Free(Blob* blob, Arena arena)
    {
        if (blob != null)
            arena.FreeFixed(blob, SizeOf(blob));
    }
}

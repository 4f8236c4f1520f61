using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using KvStore.Core.Memory;

namespace KvStore.Core.Storage.Pages;

/// <summary>
/// The name of a member. The low four bits of the member's head say which form it has.
/// <code>
///   0 to 10  that many bytes and one more
///   11       length, bytes
///   12       a PackedInteger                     not in a list or stream
///   13, 14   stamp                               the position of a push to the tail, to the head
///   15       stamp, zigzag(ms - its ms), number  a stream's entry: FF, the id's two parts, the stamp
/// </code>
/// Any name of that size has these forms, whatever it means.
/// </summary>
internal static unsafe class PackedName
{
    public const int FormMask = 0x0F;

    /// <summary>The room for a name that is not stored as its bytes.</summary>
    public const int MaxDecodedBytes = EntryBytes;

    private const int Long = 11;
    private const int Integer = 12;
    private const int Tail = 13;
    private const int Head = 14;
    private const int Entry = 15;

    private const int StampBytes = 16;
    private const int EntryBytes = 1 + 16 + StampBytes;
    private const byte EntryTag = 0xFF;
    private const ulong Middle = 1UL << 63;

    /// <summary>Whether the name must be decoded into a buffer.</summary>
    public static bool IsEncoded(byte* head) => (*head & FormMask) > Long;

    /// <summary>Writes a name and its member's version, and returns the name's form.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Write(
        in PageView page, ref byte* at, ReadOnlySpan<byte> name, PackedStamp version, IncarnationIds incarnations)
    {
        var form = page.Type == KeyType.List && name.Length == StampBytes ? name[0] >= 0x80 ? Tail : Head
            : page.Type == KeyType.Stream && name.Length == EntryBytes && name[0] == EntryTag ? Entry
            : 0;
        if (form == 0 || !incarnations.TryIndexOf(new(BinaryPrimitives.ReadUInt64BigEndian(name[^8..])), out var index))
        {
            form = WritePrefix(page.Type, ref at, ref name);
            at = ShortCopy.Copy(name, at);
            version.Write(page, ref at);
            return form;
        }
        var time = BinaryPrimitives.ReadUInt64BigEndian(name[^StampBytes..]);
        var stamp = new PackedStamp(form == Entry ? time : (form == Tail ? time : ~time) & ~Middle, index);
        var isVersionNext = stamp.Clock + 1 == version.Clock && index == version.Index;
        stamp.Write(page, ref at, isVersionNext);
        if (form == Entry)
        {
            Varint.Write(ref at, Varint.ZigZag(BinaryPrimitives.ReadInt64BigEndian(name[1..]) - stamp.UnixMs));
            Varint.Write(ref at, BinaryPrimitives.ReadUInt64BigEndian(name[9..]));
        }
        if (!isVersionNext)
            version.Write(page, ref at);
        return form;
    }

    /// <summary>Moves from a member's head past its name and version, and returns the version.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static PackedStamp ReadVersion(in PageView page, ref byte* at) =>
        Skip(page, ref at, out var stamp) ? stamp.Next : PackedStamp.Read(page, ref at, out _);

    /// <summary>Copies a member's packed name, which a version must follow, and returns the end.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static byte* Copy(in PageView page, byte* head, byte* to)
    {
        var end = head;
        Skip(page, ref end, out _);
        end = ShortCopy.Copy(new(head + 1, (int)(end - head - 1)), to);
        if ((*head & FormMask) > Integer)
            PackedStamp.ClearVersionIsNext(to);
        return end;
    }

    /// <summary>The name of a member, in the page or in a buffer of <see cref="MaxDecodedBytes"/>.</summary>
    public static ReadOnlySpan<byte> Read(
        scoped in PageView page, byte* head, Span<byte> buffer, IncarnationIds incarnations)
    {
        var form = *head & FormMask;
        var at = head + 1;
        if (form <= Long)
        {
            var length = form < Long ? form + 1 : (int)Varint.Read(ref at);
            return new(at, length);
        }
        if (form == Integer)
            return buffer[..PackedInteger.Print(Varint.Read(ref at), buffer)];
        var stamp = PackedStamp.Read(page, ref at, out _);
        var name = buffer[..(form == Entry ? EntryBytes : StampBytes)];
        if (form == Entry)
        {
            name[0] = EntryTag;
            BinaryPrimitives.WriteInt64BigEndian(name[1..], stamp.UnixMs + Varint.UnZigZag(Varint.Read(ref at)));
            BinaryPrimitives.WriteUInt64BigEndian(name[9..], Varint.Read(ref at));
        }
        var time = form == Entry ? stamp.Clock : form == Tail ? stamp.Clock | Middle : ~(stamp.Clock | Middle);
        BinaryPrimitives.WriteUInt64BigEndian(name[^StampBytes..], time);
        BinaryPrimitives.WriteUInt64BigEndian(name[^8..], incarnations[stamp.Index].Value);
        return name;
    }

    /// <summary>
    /// Searches a hash, set or sorted set from an address on, without decoding: their names have one encoding. Returns
    /// the member, or the end.
    /// </summary>
    public static byte* Find(in PageView page, byte* from, byte* end, ReadOnlySpan<byte> name)
    {
        // Room for a varint. A stackalloc would keep the runtime from optimising this method by its profile.
        var room = default(UInt128);
        var prefix = (byte*)&room;
        var prefixEnd = prefix;
        var form = WritePrefix(page.Type, ref prefixEnd, ref name);
        var prefixBytes = new ReadOnlySpan<byte>(prefix, (int)(prefixEnd - prefix));
        var length = prefixBytes.Length + name.Length;
        // Names tend to differ at their end, and numbers in their lowest bits.
        var (probeAt, probe) = name.IsEmpty ? (1, *prefix) : (length, name[^1]);
        for (byte* next; from < end; from = next)
        {
            var head = PageView.HeadOf(from, out next);
            if (next - head > length && head[probeAt] == probe && (*head & FormMask) == form
                && new ReadOnlySpan<byte>(head + 1 + prefixBytes.Length, name.Length).SequenceEqual(name)
                && new ReadOnlySpan<byte>(head + 1, prefixBytes.Length).SequenceEqual(prefixBytes))
                return from;
        }
        return end;
    }

    // Moves from a member's head past its name. True if its version is the tick after the name's stamp.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool Skip(in PageView page, ref byte* at, out PackedStamp stamp)
    {
        var form = *at++ & FormMask;
        stamp = default;
        if (form < Long)
        {
            at += form + 1;
            return false;
        }
        if (form <= Integer)
        {
            var number = Varint.Read(ref at);
            at += form == Long ? number : 0;
            return false;
        }
        stamp = PackedStamp.Read(page, ref at, out var isVersionNext);
        for (var parts = form == Entry ? 2 : 0; parts > 0; parts--)
            Varint.Read(ref at);
        return isVersionNext;
    }

    // Leaves in the name the bytes that must follow.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int WritePrefix(KeyType type, ref byte* at, scoped ref ReadOnlySpan<byte> name)
    {
        if (type <= KeyType.SortedSet && PackedInteger.TryParse(name, out var number))
        {
            Varint.Write(ref at, number);
            name = [];
            return Integer;
        }
        if (name.Length is > 0 and <= Long)
            return name.Length - 1;
        Varint.Write(ref at, (ulong)name.Length);
        return Long;
    }
}

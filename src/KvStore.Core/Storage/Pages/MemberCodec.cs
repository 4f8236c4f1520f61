using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Core.Memory;
using KvStore.Core.Storage.Cold;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Pages;

/// <summary>A member without its name, and with its value still packed.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly unsafe struct MemberHeader
{
    public PackedStamp Stamp { get; init; }

    public long ExpiresAtMs { get; init; }

    /// <inheritdoc cref="EntryView.WrittenClock"/>
    public ulong WrittenClock => Kind == EntryKind.Deleted ? Math.Max(Clock, (ulong)ExpiresAtMs) : Clock;

    public byte* Value { get; init; }

    public int ValueLength { get; init; }

    /// <summary>Its place in the order of arrival, if the page has those.</summary>
    public uint Sequence { get; init; }

    public EntryKind Kind { get; init; }

    public byte Flags { get; init; }

    public ulong Clock => Stamp.Clock;
}

/// <summary>
/// Packs the members of one keyspace. The format exists only in memory. Numbers are varints.
/// <code>
/// member   = size of the rest, head, PackedName, [PackedStamp], [extension], [sequence], value
/// head     = 80 for a tombstone, 40 with an extension, the value's form (30), the name's form (0F)
/// extension = kind (1), zigzag(deadline - the base's milliseconds)
/// value    = 00 its bytes | 10 a PackedInteger, little-endian | 20 a score without its last zeros | 30 PackedFields
///            in a stream, and a ColdValue elsewhere
/// </code>
/// </summary>
internal sealed unsafe class MemberCodec(IncarnationIds incarnations)
{
    private const int ValueMask = 0x30;
    private const int IntegerValue = 0x10;
    private const int ScoreValue = 0x20;
    private const int FieldsValue = 0x30;

    // The size, the head, two stamps, a stream id, an extension and a sequence number, at their longest.
    private const int MaxOverheadBytes = 128;
    private const int MaxSizeBytes = 5;

    // One large member must not keep its buffer.
    private const int MaxKeptBytes = 64 * 1024;

    private byte[] _encoded = [];

    public IncarnationIds Incarnations => incarnations;

    /// <summary>Reads the keyspace's cold values.</summary>
    public ColdReader Cold { get; init; } = null!;

    /// <summary>Where names and values are decoded to.</summary>
    public Scratch Scratch { get; } = new();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static MemberHeader HeaderOf(in PageView page, byte* member)
    {
        var at = PageView.HeadOf(member, out var end);
        var flags = *at;
        var stamp = PackedName.ReadVersion(page, ref at);
        var (kind, expiresAtMs) = ((EntryKind)(flags >> 7), 0L);
        if ((flags & PageView.ExtendedFlag) != 0)
        {
            kind = (EntryKind)(*at++);
            expiresAtMs = PackedStamp.MillisecondsOf(page.BaseClock) + Varint.UnZigZag(Varint.Read(ref at));
        }
        return new()
        {
            Flags = flags,
            Stamp = stamp,
            Kind = kind,
            ExpiresAtMs = expiresAtMs,
            Sequence = page.HasSequences ? (uint)Varint.Read(ref at) : 0,
            Value = at,
            ValueLength = (int)(end - at),
        };
    }

    /// <summary>The length of a member's value if that is cold; otherwise 0.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int ColdBytesOf(KeyType type, in MemberHeader header) =>
        IsCold(type, header) ? ((ColdValue*)header.Value)->Length : 0;

    /// <summary>The number by which a sorted set's member sorts.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong ScoreOf(in MemberHeader header)
    {
        var bytes = new ReadOnlySpan<byte>(header.Value, header.ValueLength);
        return (header.Flags & ValueMask) == ScoreValue ? SortKey.PrefixOf(bytes) : SortKey.ScoreOf(bytes);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public VersionStamp VersionOf(in MemberHeader header) => new(header.Clock, incarnations[header.Stamp.Index]);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public EntryView EntryOf(scoped in PageView page, scoped in MemberHeader header) =>
        new(VersionOf(header), header.Kind, header.ExpiresAtMs, StoredOf(page, header));

    /// <summary>As <see cref="ValueOf"/>, but it does not read a cold value.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public StoredValue StoredOf(scoped in PageView page, scoped in MemberHeader header) =>
        (header.Flags & ValueMask) == 0 ? new(new(header.Value, header.ValueLength))
        : IsCold(page.Type, header) ? new(new(header.Value, header.ValueLength), Cold)
        : new(Unpack(page, header));

    public ReadOnlySpan<byte> NameOf(scoped in PageView page, byte* member)
    {
        var head = PageView.HeadOf(member, out _);
        if (!PackedName.IsEncoded(head))
            return PackedName.Read(page, head, [], incarnations);
        var name = PackedName.Read(page, head, Scratch.Take(PackedName.MaxDecodedBytes), incarnations);
        Scratch.Return(PackedName.MaxDecodedBytes - name.Length);
        return name;
    }

    /// <summary>Puts a member's name at an offset of a buffer, which grows as needed. Returns where it ends.</summary>
    public int WriteName(in PageView page, byte* member, ref byte[] buffer, int offset)
    {
        var head = PageView.HeadOf(member, out _);
        var plain = PackedName.IsEncoded(head) ? [] : PackedName.Read(page, head, [], incarnations);
        if (buffer.Length < offset + plain.Length + PackedName.MaxDecodedBytes)
            Array.Resize(ref buffer, offset + plain.Length + PackedName.MaxDecodedBytes);
        return offset + (PackedName.IsEncoded(head)
            ? PackedName.Read(page, head, buffer.AsSpan(offset), incarnations).Length
            : ShortCopy.Copy(plain, buffer.AsSpan(offset)).Length);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<byte> ValueOf(scoped in PageView page, scoped in MemberHeader header) =>
        (header.Flags & ValueMask) == 0 ? new(header.Value, header.ValueLength) : Unpack(page, header);

    /// <summary>Packs a member for a page. The result is valid until the next call.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public ReadOnlySpan<byte> Encode(
        scoped in PageView page, scoped ReadOnlySpan<byte> name, scoped in EntryView entry, uint sequence)
    {
        fixed (byte* buffer = RoomFor(checked(name.Length + entry.Stored.Raw.Length)))
        {
            var head = buffer + MaxSizeBytes;
            var at = head + 1;
            var version = new PackedStamp(entry.Version.Clock, incarnations.IndexOf(entry.Version.Incarnation));
            var flags = PackedName.Write(page, ref at, name, version, incarnations);
            flags |= entry.Kind == EntryKind.Value ? 0 : PageView.DeadFlag;
            if (entry.IsLapsed || entry.ExpiresAtMs != 0)
            {
                flags |= PageView.ExtendedFlag;
                *at++ = (byte)entry.Kind;
                Varint.Write(ref at, Varint.ZigZag(entry.ExpiresAtMs - PackedStamp.MillisecondsOf(page.BaseClock)));
            }
            if (page.HasSequences)
                Varint.Write(ref at, sequence);
            *head = (byte)(flags | WriteValue(page, ref at, entry.Stored));
            var start = head - Varint.SizeOf((ulong)(at - head));
            var member = _encoded.AsSpan((int)(start - buffer), (int)(at - start));
            Varint.Write(ref start, (ulong)(at - head));
            return member;
        }
    }

    /// <summary>The bytes of a member before its value, which has this length and is not packed.</summary>
    public byte[] EncodeHead(
        scoped in PageView page, scoped ReadOnlySpan<byte> name, scoped in EntryView entry, int valueBytes)
    {
        var fields = Encode(page, name, new(entry.Version, EntryKind.Value, entry.ExpiresAtMs, []), sequence: 0);
        Varint.TryRead(ref fields, out _);
        var size = (ulong)(fields.Length + valueBytes);
        var head = new byte[Varint.SizeOf(size) + fields.Length];
        var rest = head.AsSpan();
        Varint.Write(ref rest, size);
        fields.CopyTo(rest);
        return head;
    }

    /// <summary>As <see cref="Encode"/>, for a <see cref="WriteDeletion"/>.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public ReadOnlySpan<byte> EncodeDeletion(scoped in PageView page, byte* member, int nameBytes, VersionStamp version)
    {
        var stamp = new PackedStamp(version.Clock, incarnations.IndexOf(version.Incarnation));
        fixed (byte* buffer = RoomFor(nameBytes))
            return _encoded.AsSpan(0, (int)(WriteDeletion(page, member, stamp, buffer) - buffer));
    }

    /// <summary>Writes the tombstone of a member in a page without sequence numbers, and returns its end.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static byte* WriteDeletion(in PageView page, byte* member, PackedStamp version, byte* to)
    {
        var head = PageView.HeadOf(member, out _);
        to[1] = (byte)((*head & PackedName.FormMask) | PageView.DeadFlag);
        var end = PackedName.Copy(page, head, to + 2);
        version.Write(page, ref end);
        var size = (uint)(end - to - 1);
        if (size > sbyte.MaxValue)
            NativeMemory.Copy(to + 1, to + Varint.SizeOf(size), size);
        Varint.Write(ref to, size);
        return to + size;
    }

    /// <summary>Ends a turn: no span of an earlier one is in use.</summary>
    public void Reset()
    {
        Scratch.Release(0);
        if (_encoded.Length > MaxKeptBytes)
            _encoded = [];
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int WriteValue(in PageView page, ref byte* at, in StoredValue stored)
    {
        var value = stored.Raw;
        if (stored.IsCold)
        {
            *(ColdValue*)at = stored.Cold;
            at += ColdValue.SizeBytes;
            return FieldsValue;
        }
        if (page.Type == KeyType.SortedSet)
        {
            if (value.Length == sizeof(ulong))
            {
                var score = BinaryPrimitives.ReadUInt64BigEndian(value);
                BinaryPrimitives.WriteUInt64BigEndian(new(at, sizeof(ulong)), score);
                at += sizeof(ulong) - (int)(ulong.TrailingZeroCount(score) / 8);
                return ScoreValue;
            }
        }
        else if (PackedInteger.TryParse(value, out var number))
        {
            for (; number != 0; number >>= 8)
                *at++ = (byte)number;
            return IntegerValue;
        }
        // With a copy of the address, which can then stay in a register for the other forms.
        else if (page.Template != null && at is var end
            && PackedFields.TryWrite(Blob.Bytes(page.Template), ref end, value))
        {
            at = end;
            return FieldsValue;
        }
        at = ShortCopy.Copy(value, at);
        return 0;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool IsCold(KeyType type, in MemberHeader header) =>
        (header.Flags & ValueMask) == FieldsValue && type != KeyType.Stream
        && header.ValueLength == ColdValue.SizeBytes;

    private byte[] RoomFor(int bytes)
    {
        var room = checked(bytes + MaxOverheadBytes);
        if (_encoded.Length < room)
            _encoded = GC.AllocateUninitializedArray<byte>(Math.Max(room, PageView.MaxBytes));
        return _encoded;
    }

    private ReadOnlySpan<byte> Unpack(scoped in PageView page, scoped in MemberHeader header)
    {
        if (IsCold(page.Type, header))
            return Cold.Read(new(header.Value, header.ValueLength));
        var form = header.Flags & ValueMask;
        var room = Scratch.Take(form == FieldsValue ? PackedFields.MaxValueBytes : PackedInteger.MaxTextBytes);
        var length = sizeof(ulong);
        if (form == ScoreValue)
        {
            BinaryPrimitives.WriteUInt64BigEndian(room, ScoreOf(header));
        }
        else if (form == IntegerValue)
        {
            var number = 0UL;
            for (var i = header.ValueLength - 1; i >= 0; i--)
                number = (number << 8) | header.Value[i];
            length = PackedInteger.Print(number, room);
        }
        else
        {
            length = PackedFields.Read(Blob.Bytes(page.Template), header.Value, room);
        }
        Scratch.Return(room.Length - length);
        return room[..length];
    }
}

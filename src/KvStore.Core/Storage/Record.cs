using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Core.Memory;
using KvStore.Core.Storage.Cold;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <summary>
/// A key and its entry as they lie in the <see cref="Arena"/>:
/// <code>
///   0  8  link to the next record of the bucket (48 bits of address, 16 bits of that record's hash)
///   8  8  version: clock
///  16  4  version: index of the incarnation id in <see cref="IncarnationIds"/> (24 bits), kind and flags (8 bits)
///  20  4  key length
///  24  4  value length
///  28  4  when a client last used the key, in the units of <see cref="Keyspace.Advance"/>
///  32     key, value, 8 bytes of expiry if the flag says so, 8 bytes of hash if the value is long, a KeyHead
/// </code>
/// The incarnation id is an index because 8 bytes a key are worth saving; what few keys have stands last. A small
/// collection is <em>packed</em> in the place of the value: a <see cref="PackedHeader"/>, and a page whose base is the
/// record's version. A hash's deadline entries precede it, as <see cref="PackedDeadlines"/> and a page of their own.
/// </summary>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal unsafe struct Record
{
    /// <summary>Bytes before the key.</summary>
    public const int HeaderBytes = 32;

    /// <summary>From this length on a value's hash is kept, so that replacing it need not read it.</summary>
    public const int LongValueBytes = 1024;

    private const uint KindMask = 0x3;
    private const uint ExpiryFlag = 0x4;
    private const uint ColdFlag = 0x40;
    private const uint FormMask = (uint)(RecordForm.Packed | RecordForm.Headed | RecordForm.Bare);
    private const int StartIndexShift = 8;

    /// <summary>
    /// The next record of the same bucket, as <see cref="Slots.BucketTable"/> encodes links; 0 for none.
    /// </summary>
    public ulong Next;

    private ulong _clock;
    private uint _startIndexAndFlags;
    private int _keyLength;
    private int _valueLength;

    /// <summary>
    /// Wraps around: only the difference to now has a meaning. That of a collection's key counts for all its members.
    /// </summary>
    public uint LastAccess;

    public readonly ulong Clock => _clock;

    public readonly EntryKind Kind => (EntryKind)(_startIndexAndFlags & KindMask);

    public readonly bool HasExpiry => (_startIndexAndFlags & ExpiryFlag) != 0;

    public readonly RecordForm Form => (RecordForm)(_startIndexAndFlags & FormMask);

    /// <inheritdoc cref="EntryView.IsLapsed"/>
    public readonly bool IsLapsed => Kind >= EntryKind.Expired;

    /// <summary>True if a <see cref="ColdValue"/> is in the place of the value.</summary>
    public readonly bool IsCold => (_startIndexAndFlags & ColdFlag) != 0 && _valueLength == ColdValue.SizeBytes;

    public readonly bool IsPacked => (Form & RecordForm.Packed) != RecordForm.Plain;

    public readonly bool HasHead => (Form & RecordForm.Headed) != RecordForm.Plain;

    /// <summary>True when there is no entry for the key, only members or an expiry entry.</summary>
    public readonly bool IsBare => (Form & RecordForm.Bare) != RecordForm.Plain;

    public readonly int Size => SizeOf(_keyLength, _valueLength, HasExpiry, Form);

    /// <summary>The bytes of the key's own entry, without what its members add.</summary>
    public readonly int OwnSize => SizeOf(_keyLength, IsPacked ? 0 : _valueLength, HasExpiry, RecordForm.Plain);

    /// <summary>The size of a tombstone in this record's place.</summary>
    public readonly int TombstoneSize(bool isBackdated) => SizeOf(_keyLength, 0, isBackdated, RecordForm.Plain);

    /// <summary>
    /// Whether this plain record and an entry are both short values of one size class, with or without an expiry alike.
    /// </summary>
    public readonly bool HasShapeOf(in EntryView entry) =>
        (_startIndexAndFlags & (KindMask | ColdFlag)) == (uint)EntryKind.Value
        && entry.Kind == EntryKind.Value && HasExpiry == (entry.ExpiresAtMs != 0)
        && _valueLength < LongValueBytes && entry.Stored.Raw.Length < LongValueBytes
        && (_valueLength == entry.Stored.Raw.Length
            || Arena.Capacity(Size) == Arena.Capacity(Size - _valueLength + entry.Stored.Raw.Length));

    private readonly bool HasKeptHash => _valueLength >= LongValueBytes && Kind == EntryKind.Value && !IsPacked;

    public static int SizeOf(int keyLength, int valueLength, bool hasExpiry, RecordForm form) =>
        checked(HeaderBytes + keyLength + valueLength + (hasExpiry ? sizeof(long) : 0) + HashBytes(valueLength, form)
            + ((form & RecordForm.Headed) != RecordForm.Plain ? KeyHead.SizeBytes : 0));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ReadOnlySpan<byte> Key(Record* record) => new((byte*)record + HeaderBytes, record->_keyLength);

    /// <summary>The value, or what is packed in its place.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ReadOnlySpan<byte> Body(Record* record) => new(BodyOf(record), record->_valueLength);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long ExpiresAtMs(Record* record) =>
        record->HasExpiry ? Unsafe.ReadUnaligned<long>(BodyOf(record) + record->_valueLength) : 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static VersionStamp Version(Record* record, IncarnationIds incarnations) =>
        new(record->_clock, incarnations[(int)(record->_startIndexAndFlags >> StartIndexShift)]);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static EntryView View(Record* record, MemberCodec codec) => new(
        Version(record, codec.Incarnations),
        record->Kind,
        ExpiresAtMs(record),
        new StoredValue(record->IsPacked ? [] : Body(record), record->IsCold ? codec.Cold : null));

    /// <summary>The length of the value if it is cold; otherwise 0.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int ColdBytes(Record* record) => record->IsCold ? ColdValue.In(Body(record)).Length : 0;

    /// <summary>The record's term in a digest.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static UInt128 Term(Record* record, ContentHash.KeyHash key, MemberCodec codec) =>
        record->HasKeptHash
            ? ContentHash.Term(key, View(record, codec), Unsafe.ReadUnaligned<ulong>(KeptHash(record)))
            : ContentHash.Term(key, View(record, codec));

    /// <summary>Computes the kept hash from the value again, in case either is corrupt.</summary>
    public static void Rehash(Record* record)
    {
        if (record->HasKeptHash)
            Unsafe.WriteUnaligned(KeptHash(record), ContentHash.OfValue(Body(record)));
    }

    /// <summary>The end of a record that has one.</summary>
    public static KeyHead* Head(Record* record) =>
        (KeyHead*)(KeptHash(record) + HashBytes(record->_valueLength, record->Form));

    /// <summary>The header of a packed record's members. A hash may have none beside its deadline entries.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static PackedHeader* Packed(Record* record)
    {
        var first = Deadlines(record);
        return first->Header.Type == KeyTypes.FieldDeadline
            ? (PackedHeader*)((byte*)(first + 1) + first->Length)
            : (PackedHeader*)first;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool HasPackedDeadlines(Record* record) =>
        record->IsPacked && Deadlines(record)->Header.Type == KeyTypes.FieldDeadline;

    /// <summary>Where the header of a packed record's deadline entries is, or would be added.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static PackedDeadlines* Deadlines(Record* record) => (PackedDeadlines*)BodyOf(record);

    /// <summary>The members of a record that is packed.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static PageView Members(Record* record)
    {
        var header = Packed(record);
        return PageOf(record, (byte*)(header + 1), BodyOf(record) + record->_valueLength, header->Type);
    }

    /// <summary>The packed deadline entries of a record; an empty page if it has none.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static PageView DeadlineEntries(Record* record)
    {
        var start = (byte*)(Deadlines(record) + 1);
        var length = HasPackedDeadlines(record) ? Deadlines(record)->Length : 0;
        return PageOf(record, start, start + length, KeyTypes.FieldDeadline);
    }

    /// <summary>Writes the key of a new record; <see cref="SetEntry"/> follows.</summary>
    public static void SetKey(Record* record, ReadOnlySpan<byte> key)
    {
        record->_keyLength = key.Length;
        record->LastAccess = 0;
        key.CopyTo(new Span<byte>((byte*)record + HeaderBytes, key.Length));
    }

    /// <summary>
    /// Writes everything but the key and the head, whose place may be another then. The value may be the record's own.
    /// </summary>
    public static void SetEntry(Record* record, in EntryView entry, int startIndex, RecordForm form)
    {
        var value = BodyOf(record);
        var bytes = entry.Stored.Raw;
        var room = new Span<byte>(value, bytes.Length);
        if (HashBytes(room.Length, form) == 0)
            ShortCopy.Copy(bytes, room);
        else
            SetLongValue(bytes, room, value + room.Length + (entry.ExpiresAtMs != 0 ? sizeof(long) : 0));
        if (entry.ExpiresAtMs != 0)
            Unsafe.WriteUnaligned(value + bytes.Length, entry.ExpiresAtMs);
        record->_clock = entry.Version.Clock;
        record->_startIndexAndFlags =
            ((uint)startIndex << StartIndexShift) | (uint)entry.Kind | (entry.ExpiresAtMs != 0 ? ExpiryFlag : 0)
            | (uint)form | (entry.Stored.IsCold ? ColdFlag : 0);
        record->_valueLength = bytes.Length;
    }

    /// <summary>
    /// Replaces some bytes of a packed record, in place or into a block of the right size that is not in use.
    /// </summary>
    public static void Splice(Record* record, byte* at, int oldLength, ReadOnlySpan<byte> bytes, Record* into)
    {
        var before = at - (byte*)record;
        var after = (nuint)(record->Size - before - oldLength);
        if (into != record)
            NativeMemory.Copy(record, into, (nuint)before);
        if (after > 0 && (into != record || bytes.Length != oldLength))
            NativeMemory.Copy(at + oldLength, (byte*)into + before + bytes.Length, after);
        ShortCopy.Copy(bytes, (byte*)into + before);
        into->_valueLength += bytes.Length - oldLength;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static PageView PageOf(Record* record, byte* start, byte* end, KeyType type) => new()
    {
        Start = start,
        End = end,
        BaseClock = record->_clock,
        BaseIndex = (int)(record->_startIndexAndFlags >> StartIndexShift),
        Type = type,
    };

    private static int HashBytes(int valueLength, RecordForm form) =>
        valueLength >= LongValueBytes && (form & RecordForm.Packed) == RecordForm.Plain ? sizeof(ulong) : 0;

    private static byte* BodyOf(Record* record) => (byte*)record + HeaderBytes + record->_keyLength;

    private static byte* KeptHash(Record* record) =>
        BodyOf(record) + record->_valueLength + (record->HasExpiry ? sizeof(long) : 0);

    private static void SetLongValue(ReadOnlySpan<byte> value, Span<byte> room, byte* hash)
    {
        if (!value.Overlaps(room))
        {
            Unsafe.WriteUnaligned(hash, ContentHash.CopyValue(value, room));
            return;
        }
        value.CopyTo(room);
        Unsafe.WriteUnaligned(hash, ContentHash.OfValue(room));
    }
}

/// <summary>What a record has besides a string or a tombstone. The values are flags in its header.</summary>
[Flags]
internal enum RecordForm : uint
{
    Plain = 0,

    /// <summary>It has the members of a small collection. Its own entry, if any, is a deletion.</summary>
    Packed = 0x08,

    /// <summary>It ends with a <see cref="KeyHead"/>.</summary>
    Headed = 0x10,

    /// <summary>The key has no entry of its own, which is therefore not counted, digested or shown.</summary>
    Bare = 0x20,
}

/// <summary>The start of the members in a packed record.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 1)]
internal struct PackedHeader
{
    public KeyType Type;
    public byte Count;

    /// <summary>How many members have a value.</summary>
    public byte Live;

    /// <summary>How many have a deadline of their own, or have expired.</summary>
    public byte Extended;
}

/// <summary>The start of the deadline entries in the record of a small hash.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 1)]
internal struct PackedDeadlines
{
    public PackedHeader Header;

    /// <summary>The bytes of their page.</summary>
    public ushort Length;

    /// <summary>A lower bound of the deadlines of the unexpired ones, so that a read need not walk them.</summary>
    public long EarliestMs;
}

/// <summary>The end of the record of a key that has large sets or an expiry entry. It is not aligned.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 1)]
internal unsafe struct KeyHead
{
    public const int SizeBytes = 18;

    /// <summary>The chain of the key's large sets, from the highest type down; null in a packed record.</summary>
    public LargeSet* Sets;

    /// <summary>The expiry entry, as a record without a key that is in no bucket; null if there is none.</summary>
    public Record* Expiry;

    /// <summary>Whether the last sweep found that the expiry entry applies to nothing any more.</summary>
    public bool IsSpent;

    /// <summary>
    /// True if all expired members are known to be below the expiry entry's bounds, or past their deadline as
    /// fields. A renewal that does not lower the bounds then need not review them.
    /// </summary>
    public bool LapsedAreFinal;

    public readonly bool HasSeveralSets => Sets != null && Sets->Next != null;
}

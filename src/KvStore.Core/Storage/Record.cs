using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <summary>
/// One entry as it lies in the <see cref="Arena"/>:
/// <code>
///   0  8  link to the next record of the bucket (48 bits of address, 16 bits of that record's hash)
///   8  8  version: clock
///  16  4  version: index of the incarnation id in <see cref="IncarnationIds"/> (24 bits), kind and flags (8 bits)
///  20  4  key length
///  24  4  value length
///  28  4  when a client last used the key, in the units of <see cref="Keyspace.Advance"/>; a member's set
///  32     key, value, 8 bytes of expiry if the flag says so, 8 bytes of hash if the value is long,
///         a collection's KeyHead or a member's sequence number
/// </code>
/// The incarnation id is an index because 8 bytes a key are worth saving; what few keys have stands last.
/// The key of a member is only its name within the collection.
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
    private const uint FormMask = (uint)(RecordForm.Member | RecordForm.Collection | RecordForm.Expiry);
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

    /// <summary>Of a member, which has no access time: the handle of its <see cref="MemberSet"/>.</summary>
    public int SetHandle
    {
        readonly get => (int)LastAccess;
        set => LastAccess = (uint)value;
    }

    public readonly ulong Clock => _clock;

    public readonly EntryKind Kind => (EntryKind)(_startIndexAndFlags & KindMask);

    public readonly bool HasExpiry => (_startIndexAndFlags & ExpiryFlag) != 0;

    /// <summary>Whether it is a member of a collection, and whether members hang on it.</summary>
    public readonly RecordForm Form => (RecordForm)(_startIndexAndFlags & (FormMask | (uint)RecordForm.Bare));

    /// <summary>True for a key's expiry entry, which also counts as a member.</summary>
    public readonly bool IsExpiry => (Form & RecordForm.Expiry) != RecordForm.Plain;

    /// <inheritdoc cref="EntryView.IsLapsed"/>
    public readonly bool IsLapsed => Kind >= EntryKind.Expired;

    public readonly bool IsMember => (Form & RecordForm.Member) != RecordForm.Plain;

    /// <summary>True when members hang on it, or did.</summary>
    public readonly bool IsCollection => (Form & RecordForm.Collection) != RecordForm.Plain;

    /// <summary>True when there is no entry for the key, only members.</summary>
    public readonly bool IsBare => (Form & RecordForm.Bare) != RecordForm.Plain;

    private readonly bool HasKeptHash => _valueLength >= LongValueBytes && Kind == EntryKind.Value;

    public readonly int Size => SizeOf(_keyLength, _valueLength, HasExpiry, Form);

    /// <summary>The size of a tombstone in this record's place.</summary>
    public readonly int TombstoneSize => SizeOf(_keyLength, 0, hasExpiry: false, Form);

    public static int SizeOf(int keyLength, int valueLength, bool hasExpiry, RecordForm form) =>
        checked(HeaderBytes + keyLength + valueLength + (hasExpiry ? sizeof(long) : 0) + HashBytes(valueLength)
            + TailBytes(form));

    /// <summary>Whether a record's block has the right size for another entry.</summary>
    public static bool Fits(Record* record, in EntryView entry) =>
        Arena.Capacity(SizeOf(record->_keyLength, entry.Value.Length, entry.ExpiresAtMs != 0, record->Form))
        == Arena.Capacity(record->Size);

    private static int HashBytes(int valueLength) => valueLength >= LongValueBytes ? sizeof(ulong) : 0;

    private static int TailBytes(RecordForm form) =>
        form == RecordForm.Plain ? 0
        : (form & RecordForm.Collection) != RecordForm.Plain ? KeyHead.SizeBytes
        : form == RecordForm.Member ? sizeof(uint)
        : 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ReadOnlySpan<byte> Key(Record* record) => new((byte*)record + HeaderBytes, record->_keyLength);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ReadOnlySpan<byte> Value(Record* record) =>
        new((byte*)record + HeaderBytes + record->_keyLength, record->_valueLength);

    public static long ExpiresAtMs(Record* record) =>
        record->HasExpiry
            ? Unsafe.ReadUnaligned<long>((byte*)record + HeaderBytes + record->_keyLength + record->_valueLength)
            : 0;

    public static VersionStamp Version(Record* record, IncarnationIds incarnations) =>
        new(record->_clock, incarnations[(int)(record->_startIndexAndFlags >> StartIndexShift)]);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static EntryView View(Record* record, IncarnationIds incarnations) =>
        new(Version(record, incarnations), record->Kind, ExpiresAtMs(record), Value(record));

    /// <summary>The record's term in a digest.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static UInt128 Term(Record* record, ContentHash.KeyHash key, IncarnationIds incarnations) =>
        record->HasKeptHash
            ? ContentHash.Term(key, View(record, incarnations), Unsafe.ReadUnaligned<ulong>(KeptHash(record)))
            : ContentHash.Term(key, View(record, incarnations));

    /// <summary>Computes the kept hash from the value again, in case either is corrupt.</summary>
    public static void Rehash(Record* record)
    {
        if (record->HasKeptHash)
            Unsafe.WriteUnaligned(KeptHash(record), ContentHash.OfValue(Value(record)));
    }

    /// <summary>Writes the key of a new record; <see cref="SetEntry"/> follows, or <see cref="SetBare"/>.</summary>
    public static void SetKey(Record* record, ReadOnlySpan<byte> key, RecordForm form)
    {
        record->_keyLength = key.Length;
        record->_startIndexAndFlags = (uint)form;
        record->LastAccess = 0;
        key.CopyTo(new Span<byte>((byte*)record + HeaderBytes, key.Length));
    }

    /// <summary>Has the record hold no entry, only what members hang on.</summary>
    public static void SetBare(Record* record)
    {
        record->_clock = 0;
        record->_startIndexAndFlags = (uint)(RecordForm.Collection | RecordForm.Bare);
        record->_valueLength = 0;
    }

    /// <summary>The end of a collection's record.</summary>
    public static KeyHead* Head(Record* record) => (KeyHead*)End(record);

    /// <summary>
    /// Writes the entry of a record that is not plain, and the head or sequence number of its old form.
    /// </summary>
    public static void SetEntryAndTail(Record* record, in EntryView entry, int startIndex, Record* tailFrom)
    {
        Span<byte> tail = stackalloc byte[KeyHead.SizeBytes];
        tail = tail[..TailBytes(tailFrom->Form)];
        new ReadOnlySpan<byte>(End(tailFrom), tail.Length).CopyTo(tail);
        SetEntry(record, entry, startIndex);
        tail.CopyTo(new Span<byte>(End(record), tail.Length));
    }

    /// <summary>A member's place in the order of arrival in its <see cref="MemberSet"/>.</summary>
    public static uint Sequence(Record* record) => Unsafe.ReadUnaligned<uint>(End(record));

    public static void SetSequence(Record* record, uint sequence) => Unsafe.WriteUnaligned(End(record), sequence);

    private static byte* End(Record* record) => KeptHash(record) + HashBytes(record->_valueLength);

    private static byte* KeptHash(Record* record) =>
        (byte*)record + HeaderBytes + record->_keyLength + record->_valueLength
        + (record->HasExpiry ? sizeof(long) : 0);

    /// <summary>
    /// Writes everything but the key and the tail, whose place may be another then. The value may be the record's own.
    /// </summary>
    public static void SetEntry(Record* record, in EntryView entry, int startIndex)
    {
        var value = (byte*)record + HeaderBytes + record->_keyLength;
        var room = new Span<byte>(value, entry.Value.Length);
        if (room.Length < LongValueBytes)
            entry.Value.CopyTo(room);
        else
            SetLongValue(entry.Value, room, value + room.Length + (entry.ExpiresAtMs != 0 ? sizeof(long) : 0));
        if (entry.ExpiresAtMs != 0)
            Unsafe.WriteUnaligned(value + entry.Value.Length, entry.ExpiresAtMs);
        record->_clock = entry.Version.Clock;
        record->_startIndexAndFlags =
            ((uint)startIndex << StartIndexShift) | (uint)entry.Kind | (entry.ExpiresAtMs != 0 ? ExpiryFlag : 0)
            | (record->_startIndexAndFlags & FormMask);
        record->_valueLength = entry.Value.Length;
    }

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

/// <summary>A record's role in a collection. The values are flags in its header.</summary>
[Flags]
internal enum RecordForm : uint
{
    /// <summary>Not part of a collection.</summary>
    Plain = 0,

    /// <summary>A member: it ends with its sequence number.</summary>
    Member = 0x08,

    /// <summary>The key of a collection: it ends with a <see cref="KeyHead"/>.</summary>
    Collection = 0x10,

    /// <summary>The key has no entry of its own: the record is not counted, digested or shown.</summary>
    Bare = 0x20,

    /// <summary>With <see cref="Member"/>: the key's expiry entry, which has its whole name and is in no set.</summary>
    Expiry = 0x40,
}

/// <summary>The end of the record of a key that has members or an expiry entry. It is not aligned.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 1)]
internal unsafe struct KeyHead
{
    public const int SizeBytes = 26;

    /// <summary>The chain of the key's sets, from the highest type down; null if there is none.</summary>
    public MemberSet* Sets;

    /// <summary>The expiry entry; null if there is none.</summary>
    public Record* Expiry;

    /// <summary>A copy of that entry's deadline, so that keys can be counted without following a link.</summary>
    public long DeadlineMs;

    /// <summary>Whether the last sweep found that the expiry entry applies to nothing any more.</summary>
    public bool IsSpent;

    /// <summary>
    /// True if all expired members are known to be below the expiry entry's bounds, so that a renewal with the same
    /// bounds need not review them.
    /// </summary>
    public bool LapsedAreFinal;
}

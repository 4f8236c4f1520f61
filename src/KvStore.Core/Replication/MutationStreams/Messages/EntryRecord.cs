using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Runs;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>What a record of the replication stream does. The byte is part of the record format.</summary>
public enum RecordKind : byte
{
    /// <summary>Sets a value.</summary>
    Value = EntryKind.Value,

    /// <summary>Deletes.</summary>
    Deleted = EntryKind.Deleted,

    /// <summary>A value that has expired; only in transfers, since expiry is not a mutation.</summary>
    Expired = EntryKind.Expired,

    /// <summary>Raises a flush version to the record's version. Has neither key nor value.</summary>
    Flush = 3,

    /// <summary>Ends a committed entry, and changes no key. Its value says which requests the entry has run.</summary>
    Receipt = 4,

    /// <summary>Sets members of a collection. Its key and value are those of a <see cref="MemberRun"/>.</summary>
    ValueRun = 5,

    /// <summary>Sets a JSON document. Its value is a <see cref="Storage.Documents.Patch"/>.</summary>
    Patch = 6,

    /// <summary>Deletes the members of a <see cref="MemberRun"/>.</summary>
    DeletedRun = 7,
}

/// <summary>
/// One change of one key, in the form in which it is queued, sent and stored:
/// <code>
///   head      1   kind (bits 0-2) and which of the optional fields follow (bits 4-6)
///   clock     8   version's clock, little-endian like all below
///   [start    8]  version's incarnation id; without it the one of the stream's origin
///   [replaced 16] clock and incarnation id of the version that this one replaced
///   [expiry   8]  Unix milliseconds; for a backdated deletion, the clock at which it was written;
///                 for the flush of one database, its number plus 1
///   key           varint length, bytes
///   value         varint length, bytes
/// </code>
/// A Flush ends before the key, a Deleted before the value; an Expired has 8 bytes of value hash as its value.
/// </summary>
public readonly ref struct EntryRecord
{
    private const byte KindMask = 0x07;
    private const byte StartFlag = 0x10;
    private const byte ReplacedFlag = 0x20;
    private const byte ExpiryFlag = 0x40;
    private const int MaxVarintBytes = 5;

    /// <summary>Creates a record of an entry.</summary>
    public EntryRecord(
        RecordKind kind,
        VersionStamp version,
        VersionStamp replaced,
        long expiresAtMs,
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> value)
    {
        Kind = kind;
        Version = version;
        Replaced = replaced;
        ExpiresAtMs = expiresAtMs;
        Key = key;
        Value = value;
    }

    /// <summary>What it does.</summary>
    public RecordKind Kind { get; }

    /// <summary>The version that the entry has.</summary>
    public VersionStamp Version { get; }

    /// <summary>The version that it replaced where it was stamped; None for a new key.</summary>
    public VersionStamp Replaced { get; }

    /// <summary>Unix milliseconds, 0 for none.</summary>
    public long ExpiresAtMs { get; }

    /// <summary>The key.</summary>
    public ReadOnlySpan<byte> Key { get; }

    /// <summary>The value; empty for a deletion.</summary>
    public ReadOnlySpan<byte> Value { get; }

    /// <summary>The entry, as the keyspace takes it. Not for a Flush.</summary>
    public EntryView Entry => new(Version, (EntryKind)Kind, ExpiresAtMs, Value);

    /// <inheritdoc cref="EntryView.WrittenClock"/>
    public ulong WrittenClock => Entry.WrittenClock;

    /// <summary>Whether it stands for the entries of a <see cref="Run"/>.</summary>
    public bool IsRun => Kind is RecordKind.ValueRun or RecordKind.DeletedRun;

    /// <summary>Whether it is a deadline entry that follows the copies of its renewal.</summary>
    internal bool EndsRewrite => Replaced.Incarnation == IncarnationId.None && Replaced.Clock != 0
        && StorageKey.MayNameDeadline(Key);

    /// <summary>The flush, if its kind is <see cref="RecordKind.Flush"/>.</summary>
    public FlushBound Flush => new(Version, ExpiresAtMs == 0 ? null : (int)(ExpiresAtMs - 1));

    /// <summary>The members, if it <see cref="IsRun"/>.</summary>
    public MemberRun Run =>
        new(Key, new(Version, Kind == RecordKind.ValueRun ? EntryKind.Value : EntryKind.Deleted, ExpiresAtMs, Value));

    // The bytes between the head and the key, by the head's three flags.
    private static ReadOnlySpan<byte> NumberBytes => [8, 16, 24, 32, 16, 24, 32, 40];

    /// <summary>The <see cref="Replaced"/> of a record that <see cref="EndsRewrite"/>. No write has it.</summary>
    internal static VersionStamp RewriteMark(VersionStamp version) => version with { Incarnation = IncarnationId.None };

    /// <summary>The mutation of a run, with the newest version that any member has replaced.</summary>
    public static EntryRecord Of(scoped in MemberRun run, VersionStamp replaced) => new(
        run.Shared.Kind == EntryKind.Value ? RecordKind.ValueRun : RecordKind.DeletedRun,
        run.Shared.Version,
        replaced,
        run.Shared.ExpiresAtMs,
        run.Prefix,
        run.Shared.Value);

    /// <summary>The record that transfers or stores an entry of a keyspace.</summary>
    public static EntryRecord Of(ReadOnlySpan<byte> key, scoped in EntryView entry) => new(
        entry.IsLapsed ? RecordKind.Expired : (RecordKind)entry.Kind,
        entry.Version,
        VersionStamp.None,
        entry.ExpiresAtMs,
        key,
        entry.Value);

    /// <summary>The mutation of a flush.</summary>
    public static EntryRecord Of(FlushBound flush) =>
        new(RecordKind.Flush, flush.Version, VersionStamp.None, flush.Database + 1 ?? 0, [], []);

    /// <summary>The record that ends a committed entry.</summary>
    public static EntryRecord OfReceipt(VersionStamp version, ReadOnlySpan<byte> requests) =>
        new(RecordKind.Receipt, version, VersionStamp.None, 0, [], requests);

    /// <summary>
    /// An upper bound of the bytes that <see cref="Write"/> takes for a key and a value of these lengths.
    /// </summary>
    public static int MaxSize(int keyLength, int valueLength) =>
        checked(1 + 8 + 8 + 16 + 8 + MaxVarintBytes + keyLength + MaxVarintBytes + valueLength);

    /// <summary>Writes the record; how many bytes.</summary>
    /// <param name="destination">At least <see cref="MaxSize"/> bytes.</param>
    /// <param name="origin">An incarnation id equal to this is left out.</param>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public int Write(Span<byte> destination, IncarnationId origin)
    {
        var head = (byte)Kind;
        var rest = destination[1..];
        WriteUInt64(ref rest, Version.Clock);
        if (Version.Incarnation != origin)
        {
            head |= StartFlag;
            WriteUInt64(ref rest, Version.Incarnation.Value);
        }
        if (Replaced != VersionStamp.None)
        {
            head |= ReplacedFlag;
            WriteUInt64(ref rest, Replaced.Clock);
            WriteUInt64(ref rest, Replaced.Incarnation.Value);
        }
        if (ExpiresAtMs != 0)
        {
            head |= ExpiryFlag;
            WriteUInt64(ref rest, (ulong)ExpiresAtMs);
        }
        destination[0] = head;
        if (Kind != RecordKind.Flush)
            WriteBytes(ref rest, Key);
        if (Kind is not (RecordKind.Flush or RecordKind.Deleted))
            WriteBytes(ref rest, Value);
        return destination.Length - rest.Length;
    }

    /// <summary>The bytes that <see cref="Write"/> puts before the value, for a record that has one.</summary>
    internal ReadOnlySpan<byte> EncodeHead(IncarnationId origin)
    {
        var head = new byte[MaxSize(Key.Length, valueLength: 0)];
        var withoutValue = new EntryRecord(Kind, Version, Replaced, ExpiresAtMs, Key, value: []);
        // Its last byte is the length of the empty value.
        var rest = head.AsSpan(withoutValue.Write(head, origin) - 1);
        Varint.Write(ref rest, (uint)Value.Length);
        return head.AsSpan(..^rest.Length);
    }

    /// <summary>Reads one record off the front of <paramref name="source"/>; the result points into it.</summary>
    /// <exception cref="FormatException">The bytes are not a record.</exception>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static EntryRecord Read(scoped ref ReadOnlySpan<byte> source, IncarnationId origin)
    {
        var rest = source;
        var head = Split(ref rest, out var numbers, out var key, out var value);
        source = rest;
        var clock = ReadUInt64(ref numbers);
        var version = new VersionStamp(clock, (head & StartFlag) != 0 ? new(ReadUInt64(ref numbers)) : origin);
        var replaced = (head & ReplacedFlag) != 0
            ? new VersionStamp(ReadUInt64(ref numbers), new(ReadUInt64(ref numbers)))
            : VersionStamp.None;
        var expiry = (head & ExpiryFlag) != 0 ? (long)ReadUInt64(ref numbers) : 0;
        return new EntryRecord((RecordKind)(head & KindMask), version, replaced, expiry, key, value);
    }

    /// <summary>As <see cref="Read"/>, for a caller that needs only the kind and the key.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static RecordKind Skip(scoped ref ReadOnlySpan<byte> source, out ReadOnlySpan<byte> key) =>
        (RecordKind)(Split(ref source, out _, out key, out _) & KindMask);

    /// <summary>The kind of the first record.</summary>
    internal static RecordKind KindOf(ReadOnlySpan<byte> records) => (RecordKind)(records[0] & KindMask);

    /// <summary>Checks that <paramref name="source"/> is exactly <paramref name="count"/> records.</summary>
    /// <param name="source">The bytes.</param>
    /// <param name="count">How many are announced.</param>
    /// <param name="clockLimit">Versions with a clock from here on are refused; those of a log are left out
    /// later.</param>
    /// <exception cref="FormatException">It is not.</exception>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void Validate(ReadOnlySpan<byte> source, int count, ulong clockLimit = ulong.MaxValue)
    {
        for (var i = 0; i < count; i++)
        {
            var record = source;
            var head = Split(ref source, out var numbers, out _, out _);
            // Nearly all records are a value, or a deletion that is not backdated.
            var isSimple = (head & KindMask) == (int)RecordKind.Value
                || (head & (KindMask | ExpiryFlag)) == (int)RecordKind.Deleted;
            if (!isSimple || ReadUInt64(ref numbers) >= clockLimit)
                ValidateFirst(record, clockLimit);
        }
        if (!source.IsEmpty)
            throw Malformed("bytes behind the last record");
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void ValidateFirst(ReadOnlySpan<byte> source, ulong clockLimit)
    {
        var record = Read(ref source, IncarnationId.None);
        if (record.IsRun && !record.Run.IsWellFormed())
            throw Malformed("an invalid run of members");
        if (record is { Kind: RecordKind.Flush, ExpiresAtMs: < 0 or > StorageKey.MaxDatabases })
            throw Malformed("a flush of a database that does not exist");
        if (record.WrittenClock >= clockLimit && clockLimit != ulong.MaxValue)
            throw Malformed("a version at a time more than a century ahead of this node's clock");
    }

    // Takes a record off the source, and returns its head.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Split(
        scoped ref ReadOnlySpan<byte> source,
        out ReadOnlySpan<byte> numbers,
        out ReadOnlySpan<byte> key,
        out ReadOnlySpan<byte> value)
    {
        if (source.IsEmpty)
            throw Malformed("no record");
        int head = source[0];
        if ((head & ~(KindMask | StartFlag | ReplacedFlag | ExpiryFlag)) != 0)
            throw Malformed("unknown flags");
        var keyAt = 1 + NumberBytes[head / StartFlag];
        if ((uint)keyAt > (uint)source.Length)
            throw Malformed("a number cut short");
        numbers = source[1..];
        source = source[keyAt..];
        var kind = (RecordKind)(head & KindMask);
        key = kind == RecordKind.Flush ? [] : ReadBytes(ref source);
        value = kind is RecordKind.Flush or RecordKind.Deleted ? [] : ReadBytes(ref source);
        if (kind == RecordKind.Expired && value.Length != sizeof(ulong))
            throw Malformed("an expired entry without its 8 bytes of value hash");
        return head;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void WriteUInt64(ref Span<byte> rest, ulong value)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(rest, value);
        rest = rest[sizeof(ulong)..];
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void WriteBytes(ref Span<byte> rest, scoped ReadOnlySpan<byte> bytes)
    {
        Varint.Write(ref rest, (uint)bytes.Length);
        rest = rest[ShortCopy.Copy(bytes, rest).Length..];
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong ReadUInt64(ref ReadOnlySpan<byte> source)
    {
        var value = BinaryPrimitives.ReadUInt64LittleEndian(source);
        source = source[sizeof(ulong)..];
        return value;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ReadOnlySpan<byte> ReadBytes(scoped ref ReadOnlySpan<byte> source)
    {
        var (start, length) = source is [< 0x80 and var first, ..] ? (1, first) : ReadLength(source);
        source = source[start..];
        if ((uint)length > (uint)source.Length)
            throw Malformed("a key or value cut short");
        var bytes = source[..length];
        source = source[length..];
        return bytes;
    }

    private static (int Start, int Length) ReadLength(ReadOnlySpan<byte> source)
    {
        var length = 0L;
        for (var i = 0; i < MaxVarintBytes && i < source.Length; i++)
        {
            length |= (source[i] & 0x7FL) << (7 * i);
            if (source[i] < 0x80)
                return (i + 1, int.CreateSaturating(length));
        }
        throw Malformed("a length cut short");
    }

    private static FormatException Malformed(string what) => new($"Malformed entry record: {what}.");
}

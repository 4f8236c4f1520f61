using System.Runtime.InteropServices;
using KvStore.Core.Binary;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Returning;

/// <summary>A deadline in Unix milliseconds, or 0 for none, and the version of the write that set it.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct Deadline(long Ms, VersionStamp Version)
{
    /// <summary>Whether a deadline in Unix milliseconds, or 0 for none, has passed.</summary>
    public static bool HasPassed(long deadlineMs, long nowMs) => deadlineMs != 0 && deadlineMs <= nowMs;

    /// <summary>The deadline entry of a field if it is newer than the value; otherwise no deadline.</summary>
    public static Deadline OfField(Keyspace keyspace, ReadOnlySpan<byte> name, VersionStamp value)
    {
        if (!keyspace.UsesFieldDeadlines || StorageKey.Parse(name) is not { Collection: KeyType.Hash } field)
            return default;
        if (!keyspace.TryGet(field.As(KeyTypes.FieldDeadline).ToArray(), out var entry))
            return default;
        // Writing a field again ends its deadline.
        if (entry.Version <= value)
            return default;
        return new(entry.Kind == EntryKind.Deleted ? 0 : entry.ExpiresAtMs, entry.Version);
    }

    public bool HasPassed(long nowMs) => HasPassed(Ms, nowMs);

    /// <summary>Whether this deadline gives a key a longer life than another. Having none is the longest.</summary>
    public bool Outlasts(long otherMs) => otherMs != 0 && (Ms == 0 || Ms > otherMs);
}

/// <summary>Takes the place of a held value that is elsewhere. It exists only in memory.</summary>
/// <param name="Hash">The value's <see cref="ContentHash.OfValue"/>, if its source needs that.</param>
/// <param name="Length">The value's length.</param>
/// <param name="Offset">Where its source has it.</param>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct HeldStub(ulong Hash, int Length, int Offset);

/// <summary>Has the values of <see cref="HeldStub"/>s: the old keyspace, or a page in the log.</summary>
internal interface IHeldValues
{
    /// <inheritdoc cref="HeldWrite.Load"/>
    HeldWrite Load(in HeldWrite write);
}

/// <summary>
/// A string, member or deletion that a returning replica holds while it rebuilds. Unlike an entry of a backup, it has
/// the versions of its deadlines.
/// <code>
///   write     kind:1 name version:16 cause:16 deadline deadline value     name and value: length:4 bytes
///   deadline  0:1 | 1:1 ms:8 version:16                                   the key's, then the field's
/// </code>
/// </summary>
/// <param name="Kind">A value, a deletion, or a value that has expired.</param>
/// <param name="Name">The storage key.</param>
/// <param name="Version">Its version.</param>
/// <param name="Cause">The unreplicated write for which it is held: itself, a renewal, or another chunk.</param>
/// <param name="Key">The deadline that it has from its key.</param>
/// <param name="Field">Its deadline as a field of a hash.</param>
/// <param name="Stored">The value, or its stub.</param>
internal readonly record struct HeldWrite(
    EntryKind Kind,
    ReadOnlyMemory<byte> Name,
    VersionStamp Version,
    VersionStamp Cause,
    Deadline Key = default,
    Deadline Field = default,
    ReadOnlyMemory<byte> Stored = default)
{
    /// <summary>Marks the kind of a write with a stub. No such write is logged.</summary>
    private const byte StubBit = 0x80;

    public bool IsStub => Source is not null;

    public HeldStub Stub => MemoryMarshal.Read<HeldStub>(Stored.Span);

    /// <summary>The value of a write that has no stub.</summary>
    public ReadOnlyMemory<byte> Value => IsStub ? throw new InvalidOperationException("It is not loaded.") : Stored;

    /// <summary>The length of the value.</summary>
    public int Length => IsStub ? Stub.Length : Stored.Length;

    public long PayloadBytes => (long)Name.Length + Length;

    private IHeldValues? Source { get; init; }

    public static HeldWrite Read(ref ReadOnlyMemory<byte> rest, IHeldValues? source)
    {
        var from = new ByteReader(rest, "held write");
        var kind = from.Byte();
        var write = new HeldWrite(
            (EntryKind)(kind & ~StubBit), from.Block(), from.Version(), from.Version(), ReadDeadline(ref from),
            ReadDeadline(ref from), from.Block())
        {
            Source = (kind & StubBit) == 0 ? null : source,
        };
        rest = rest[from.Position..];
        return write;
    }

    public bool HasExpired(long nowMs) => Key.HasPassed(nowMs) || Field.HasPassed(nowMs);

    public HeldWrite WithValue(ReadOnlyMemory<byte> value) => this with { Stored = value, Source = null };

    public HeldWrite WithStub(IHeldValues source, HeldStub stub) =>
        this with { Stored = MemoryMarshal.AsBytes(new ReadOnlySpan<HeldStub>(in stub)).ToArray(), Source = source };

    public HeldWrite AsExpired() => WithValue(default) with { Kind = EntryKind.Expired };

    /// <summary>The write with its value. One of the old keyspace may have expired meanwhile.</summary>
    /// <exception cref="Storage.Cold.UnreadableValueException">The value is on disk, and can't be read.</exception>
    public HeldWrite Load() => Source?.Load(this) ?? this;

    public void WriteTo(ByteWriter to)
    {
        to.Byte((byte)((byte)Kind | (IsStub ? StubBit : 0)));
        to.Block(Name.Span);
        to.Version(Version);
        to.Version(Cause);
        Write(to, Key);
        Write(to, Field);
        to.Block(Stored.Span);
    }

    private static void Write(ByteWriter to, Deadline deadline)
    {
        to.Flag(deadline != default);
        if (deadline == default)
            return;
        to.Int64(deadline.Ms);
        to.Version(deadline.Version);
    }

    private static Deadline ReadDeadline(ref ByteReader from) =>
        from.Flag() ? new(from.Int64(), from.Version()) : default;
}

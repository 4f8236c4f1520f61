using KvStore.Core.Storage.Cold;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <summary>What an entry says of its key. The byte is part of the record format.</summary>
public enum EntryKind : byte
{
    /// <summary>The key has a value, until its expiry where it has one.</summary>
    Value = 0,

    /// <summary>A tombstone: the key was deleted.</summary>
    Deleted = 1,

    /// <summary>
    /// A tombstone of a value whose expiry has passed. It keeps version, expiry and the hash of the value (8 bytes, in
    /// the value's place), so that it compares and digests as the value did: expiry is not a new write.
    /// </summary>
    Expired = 2,

    /// <summary>
    /// As <see cref="Expired"/>, but the key was renewed in time on another replica. It digests differently from the
    /// value, so that anti-entropy fetches the value again. In memory only: it is sent and stored as expired.
    /// </summary>
    Missing = 3,
}

/// <summary>
/// One entry, without its key. Read from a <see cref="Keyspace"/> the span points into the keyspace and is good until
/// the next change; as an argument it may point anywhere, into the keyspace too.
/// </summary>
public readonly ref struct EntryView
{
    /// <summary>Creates a view.</summary>
    public EntryView(VersionStamp version, EntryKind kind, long expiresAtMs, ReadOnlySpan<byte> value)
    {
        Version = version;
        Kind = kind;
        ExpiresAtMs = expiresAtMs;
        Stored = new(value);
    }

    internal EntryView(VersionStamp version, EntryKind kind, long expiresAtMs, StoredValue value)
    {
        Version = version;
        Kind = kind;
        ExpiresAtMs = expiresAtMs;
        Stored = value;
    }

    /// <summary>Who wrote it and when.</summary>
    public VersionStamp Version { get; }

    /// <summary>Value or tombstone.</summary>
    public EntryKind Kind { get; }

    /// <summary>Unix milliseconds from which the key reads as absent; 0 for never.</summary>
    public long ExpiresAtMs { get; }

    /// <summary>The value; empty for a deletion; 8 bytes of value hash for <see cref="EntryKind.Expired"/>.</summary>
    /// <remarks>A cold value that was not fetched ahead is read from the disk, and the thread waits for that.</remarks>
    /// <exception cref="UnreadableValueException">It is cold, and its read has failed.</exception>
    public ReadOnlySpan<byte> Value => Stored.Bytes;

    /// <summary>The length of <see cref="Value"/>, which this does not read.</summary>
    public int Length => Stored.Length;

    /// <summary>False if <see cref="Value"/> would throw. This reads a cold value.</summary>
    public bool IsReadable => Stored.Reader?.CanRead(Stored.Cold) ?? true;

    internal StoredValue Stored { get; }

    /// <summary>True for the tombstone of an expired value, whether or not it was renewed since.</summary>
    public bool IsLapsed => Kind >= EntryKind.Expired;

    /// <summary>
    /// The clock by which version vectors and the watermark count the entry. It is that of the version, except for a
    /// <see cref="Backdated"/> deletion.
    /// </summary>
    public ulong WrittenClock =>
        Kind == EntryKind.Deleted ? Math.Max(Version.Clock, (ulong)ExpiresAtMs) : Version.Clock;

    /// <summary>
    /// A deletion that merges as if it had been written at an earlier clock. It keeps its real clock in the place of a
    /// deadline.
    /// </summary>
    public static EntryView Backdated(VersionStamp written, ulong clock) =>
        new(written with { Clock = clock }, EntryKind.Deleted, (long)written.Clock, []);

    /// <summary>The same entry with another deadline. This does not read the value.</summary>
    public EntryView WithDeadline(long expiresAtMs) => new(Version, Kind, expiresAtMs, Stored);

    /// <summary>True when a client sees the key at <paramref name="nowMs"/>.</summary>
    public bool IsLive(long nowMs) => Kind == EntryKind.Value && (ExpiresAtMs == 0 || ExpiresAtMs > nowMs);
}

/// <summary>
/// The start of the last entry that a write overwrote without knowing of it. One buffer is reused, because most such
/// entries are never asked for.
/// </summary>
public sealed class DisplacedEntry
{
    /// <summary>Enough to recognise a value, and at most 8 MiB in a conflict journal of the default size.</summary>
    public const int MaxValueBytes = 256;

    private readonly byte[] _start = new byte[MaxValueBytes];
    private ColdReader? _reader;

    /// <summary>The version that the next write knows of. An entry at or below it is not kept.</summary>
    public VersionStamp Known { get; set; }

    /// <summary>The version of the entry.</summary>
    public VersionStamp Version { get; private set; }

    /// <summary>The kind of the entry.</summary>
    public EntryKind Kind { get; private set; }

    /// <summary>The length of its whole value.</summary>
    public int Length { get; private set; }

    /// <summary>The first bytes of its value.</summary>
    public ReadOnlySpan<byte> Start => Value.Bytes[..Math.Min(Length, MaxValueBytes)];

    /// <summary>False if <see cref="Start"/> would throw.</summary>
    public bool IsReadable => _reader?.CanRead(Value.Cold) ?? true;

    private StoredValue Value => new(_start, _reader);

    internal void Keep(in EntryView entry)
    {
        (Version, Kind, Length, _reader) = (entry.Version, entry.Kind, entry.Length, entry.Stored.Reader);
        entry.Stored.Raw[..Math.Min(entry.Stored.Raw.Length, MaxValueBytes)].CopyTo(_start);
    }
}

/// <summary>Receives entries from a walk over the keyspace. It must not change the keyspace meanwhile.</summary>
public interface IEntryVisitor
{
    /// <summary>Called once for each entry; the spans are good during the call.</summary>
    void Visit(ReadOnlySpan<byte> key, in EntryView entry);
}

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
        Value = value;
    }

    /// <summary>Who wrote it and when.</summary>
    public VersionStamp Version { get; }

    /// <summary>Value or tombstone.</summary>
    public EntryKind Kind { get; }

    /// <summary>Unix milliseconds from which the key reads as absent; 0 for never.</summary>
    public long ExpiresAtMs { get; }

    /// <summary>The value; empty for a deletion; 8 bytes of value hash for <see cref="EntryKind.Expired"/>.</summary>
    public ReadOnlySpan<byte> Value { get; }

    /// <summary>True for the tombstone of an expired value, whether or not it was renewed since.</summary>
    public bool IsLapsed => Kind >= EntryKind.Expired;

    /// <summary>True when a client sees the key at <paramref name="nowMs"/>.</summary>
    public bool IsLive(long nowMs) => Kind == EntryKind.Value && (ExpiresAtMs == 0 || ExpiresAtMs > nowMs);
}

/// <summary>Receives entries from a walk over the keyspace. It must not change the keyspace meanwhile.</summary>
public interface IEntryVisitor
{
    /// <summary>Called once for each entry; the spans are good during the call.</summary>
    void Visit(ReadOnlySpan<byte> key, in EntryView entry);
}

/// <summary>
/// Is told of every change of a keyspace as it happens, whether a client, a peer, a repair or the log brought it. It
/// must not change the keyspace, and what it is given is valid during the call. Keys are storage keys
/// (<see cref="StorageKey"/>).
/// </summary>
public interface IKeyspaceObserver
{
    /// <summary>A key has another entry now: a value or a deletion.</summary>
    void OnChanged(ReadOnlySpan<byte> key, in EntryView entry);

    /// <summary>The value of a key was found to have expired.</summary>
    void OnExpired(ReadOnlySpan<byte> key);

    /// <summary>Any entry may be gone: after FLUSHALL, a rebuild, or the removal of corrupt records.</summary>
    void OnFlushed();
}

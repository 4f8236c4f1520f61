using KvStore.Core.Replication.Writes;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Commands.Views;

/// <summary>
/// The keys of one database as commands read and write them, at one moment: the time stands while a batch is executed.
/// Called on the store's turn only.
/// </summary>
public interface IKeyspace
{
    /// <summary>Unix milliseconds of this turn.</summary>
    long NowMs { get; }

    /// <inheritdoc cref="MemoryAccount"/>
    MemoryAccount Account { get; }

    /// <summary>The number of the database.</summary>
    int Database { get; }

    /// <summary>Keys that clients see, and expired ones that were not found yet.</summary>
    long Count { get; }

    /// <summary>Keys with an expiry.</summary>
    long ExpiringCount { get; }

    /// <summary>Bytes that the entries of all databases take, as the limit of memory counts them.</summary>
    long MemoryBytes { get; }

    /// <summary>The longest string that <see cref="Set"/> may be given.</summary>
    int LongestPlainBytes { get; }

    /// <summary>The length above which a write in place converts a plain string to chunks.</summary>
    int ChunkedAboveBytes { get; }

    /// <summary>The keys of one type of collection.</summary>
    ICollections Collections(KeyType type);

    /// <summary>
    /// A hint that costs little: commands with this key come soon. For up to 16 keys, and then
    /// <see cref="FetchRecordsAhead"/>.
    /// </summary>
    void FetchAhead(ReadOnlySpan<byte> key);

    /// <summary>Ends the hints: commands with those keys come now.</summary>
    void FetchRecordsAhead();

    /// <summary>The type of a key; <see cref="KeyType.None"/> when clients do not see it.</summary>
    KeyType TypeOf(ReadOnlySpan<byte> key);

    /// <summary>
    /// Finds the string under a key that clients see: neither deleted nor expired. Its value lies in the memory of the
    /// keyspace, and is valid until the next write.
    /// </summary>
    /// <exception cref="WrongTypeException">The key has a value of another type.</exception>
    bool TryGet(ReadOnlySpan<byte> key, out StoredString value);

    /// <summary>As above, of a key that may have any type; only a string is shown.</summary>
    bool TryGet(ReadOnlySpan<byte> key, out StoredString value, out KeyType type);

    /// <summary>The version of the last write to a string; the default if the key has none.</summary>
    VersionStamp VersionOf(ReadOnlySpan<byte> key);

    /// <summary>Sets a key to a string, whatever it was.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value; it may be the one that the keyspace has for the key.</param>
    /// <param name="expiresAtMs">Unix milliseconds from which it reads as absent; 0 for never.</param>
    void Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expiresAtMs = 0);

    /// <summary>Writes chunks of a string, which the log and peers get as one write.</summary>
    /// <param name="key">The key.</param>
    /// <param name="chunks">Whole chunks by number. They include the last one if the length is new.</param>
    /// <param name="length">The length of the string.</param>
    /// <param name="expiresAtMs">When it expires, in Unix milliseconds; 0 for never.</param>
    /// <param name="replaces">True to delete the key first. Otherwise it must be a chunked string.</param>
    void SetChunks(ReadOnlySpan<byte> key, Dictionary<int, byte[]> chunks, int length, long expiresAtMs, bool replaces);

    /// <summary>
    /// Gives another key a copy of what this one has, of whatever type, with its expiry; false, and nothing is written,
    /// when clients do not see the source.
    /// </summary>
    /// <param name="source">The key that is copied; not the destination itself.</param>
    /// <param name="target">The database of the destination, which may be this one.</param>
    /// <param name="destination">The key that is written; what it had is gone.</param>
    bool CopyTo(ReadOnlySpan<byte> source, IKeyspace target, ReadOnlySpan<byte> destination);

    /// <summary>Deletes a key of any type; false, and nothing is written, when clients do not see it.</summary>
    bool Delete(ReadOnlySpan<byte> key);

    /// <summary>When a key of any type expires, 0 for never; false when clients do not see it.</summary>
    bool TryGetExpiry(ReadOnlySpan<byte> key, out long expiresAtMs);

    /// <summary>
    /// What a key of any type costs, and since when it was not used: this does not use it. False when clients do not
    /// see it.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="usage">What was found.</param>
    bool TryMeasure(ReadOnlySpan<byte> key, out KeyUsage usage);

    /// <summary>
    /// Gives a key of any type another expiry, 0 for none; a time that has passed deletes it. False when clients do not
    /// see it.
    /// </summary>
    bool SetExpiry(ReadOnlySpan<byte> key, long expiresAtMs);

    /// <summary>Removes all keys of all databases.</summary>
    void FlushAll();

    /// <summary>
    /// Walks over the keys that clients see, from cursor 0 until it comes back as 0. A key that is there throughout is
    /// visited at least once.
    /// </summary>
    /// <param name="cursor">0, or what the last call returned.</param>
    /// <param name="budget">About how many entries to visit, tombstones and other databases included.</param>
    /// <param name="visitor">Must not write.</param>
    /// <param name="stops">The call ends at the start of any of these ranges.</param>
    ulong Scan<TVisitor>(ulong cursor, int budget, ref TVisitor visitor, RangeSet stops = default)
        where TVisitor : IKeyVisitor, allows ref struct;

    /// <summary>A number by chance. The same calls on a replica of the same seed give the same.</summary>
    ulong NextRandom();

    /// <summary>A version that no node will use again, above every version that this node has seen.</summary>
    VersionStamp NextStamp();

    /// <summary>Evicts a slice of keys if memory is above its limit; false if eviction cannot make room.</summary>
    bool MakeRoom();
}

using KvStore.Commands.Views;
using KvStore.Commands.Views.Types;
using KvStore.Core.Replication.Writes;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Serving.Views;

/// <summary>
/// One database of a replica. Entries of all databases are in one keyspace, and a <see cref="StorageKey"/> says which
/// of them a key is in.
/// </summary>
internal sealed class DatabaseView(ReplicaData data, int database) : IKeyspace
{
    // Indexed by KeyType.
    private readonly CollectionsView?[] _collections =
    [
        .. Enum.GetValues<KeyType>().Select(t => t.IsCollection() ? new CollectionsView(data, database, t) : null),
    ];

    private byte[] _name = [];

    public ReplicaData Data => data;

    /// <inheritdoc/>
    public long NowMs => data.NowMs;

    /// <inheritdoc/>
    public int Database => database;

    /// <inheritdoc/>
    public MemoryAccount Account => data.Writes.Account;

    /// <inheritdoc/>
    public long Count => data.CountsOf(database).Keys;

    /// <inheritdoc/>
    public long ExpiringCount => data.CountsOf(database).Expiring;

    /// <inheritdoc/>
    public long MemoryBytes => data.MemoryBytes;

    /// <inheritdoc/>
    public int LongestPlainBytes => data.LongestPlainBytes;

    /// <inheritdoc/>
    public int ChunkedAboveBytes => data.ChunkedAboveBytes;

    /// <inheritdoc/>
    public ICollections Collections(KeyType type) =>
        _collections[(int)type] ?? throw new ArgumentOutOfRangeException(nameof(type), type, "Not a collection.");

    /// <inheritdoc/>
    public void FetchAhead(ReadOnlySpan<byte> key) => data.FetchAhead(Name(key));

    /// <inheritdoc/>
    public void FetchRecordsAhead() => data.FetchRecordsAhead();

    /// <inheritdoc/>
    public KeyType TypeOf(ReadOnlySpan<byte> key)
    {
        data.Live.TryGet(Name(key), out _, out var type);
        return type.ForClients();
    }

    /// <inheritdoc/>
    public bool TryGet(ReadOnlySpan<byte> key, out StoredString value)
    {
        if (TryGet(key, out value, out var type))
            return true;
        return type != KeyType.None ? throw new WrongTypeException() : false;
    }

    /// <inheritdoc/>
    public bool TryGet(ReadOnlySpan<byte> key, out StoredString value, out KeyType type)
    {
        var name = Name(key);
        if (data.Live.TryGet(name, out var entry, out type))
        {
            value = new(entry);
            return true;
        }
        value = type == KeyType.Chunks ? data.Live.ChunkedString(name) : default;
        type = type.ForClients();
        return type == KeyType.String;
    }

    /// <inheritdoc/>
    public VersionStamp VersionOf(ReadOnlySpan<byte> key) =>
        data.Live.TryGet(Name(key), out var entry, out var type) ? entry.Version
        : type == KeyType.Chunks ? data.NewestVersion(Name(key))
        : default;

    /// <inheritdoc/>
    public void Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expiresAtMs = 0) =>
        data.Writes.Set(Name(key), value, expiresAtMs);

    /// <inheritdoc/>
    public void SetChunks(
        ReadOnlySpan<byte> key, Dictionary<int, byte[]> chunks, int length, long expiresAtMs, bool replaces)
    {
        ArgumentNullException.ThrowIfNull(chunks);
        WriteLimit.Check(key.Length, chunks.Count);
        var hasBegun = data.Scope.TryBeginCommand();
        if (replaces)
            Delete(key);
        Span<byte> buffer = stackalloc byte[Chunks.NameBytes];
        foreach (var (number, chunk) in chunks)
        {
            var stored = Chunks.Trim(chunk, number, length);
            if (replaces && stored.IsEmpty)
                continue;
            var name = new StorageKey(database, key, KeyType.Chunks, Chunks.NameOf(number, buffer));
            data.Writes.Set(name.In(ref _name), stored, expiresAtMs);
        }
        if (hasBegun)
            data.Scope.EndTransaction();
    }

    /// <inheritdoc/>
    public bool CopyTo(ReadOnlySpan<byte> source, IKeyspace target, ReadOnlySpan<byte> destination)
    {
        ArgumentNullException.ThrowIfNull(target);
        if (TryGet(source, out var value, out var type))
        {
            var isPlain = target.CopiesPlain(destination, value);
            Account.ChargeWrite(isPlain ? value.Length : value.StoredBytes);
            if (isPlain)
                target.Set(destination, value.Value, value.ExpiresAtMs);
            else
                target.Store(destination, KeyType.Chunks, value.CopyChunks(), value.ExpiresAtMs);
            return true;
        }
        if (type == KeyType.None)
            return false;
        // The batch would find that out only after it has read them.
        Account.ChargeWrite(data.ColdBytesOf(Name(source)));
        var expiresAtMs = data.Live.ExpiryOfCollection(Name(source));
        var deadlines = Collections(type).Deadlines(source);
        target.Store(destination, Collections(type).Members(source), expiresAtMs, deadlines);
        return true;
    }

    /// <inheritdoc/>
    public bool Delete(ReadOnlySpan<byte> key) => data.Writes.Delete(Name(key));

    /// <inheritdoc/>
    public bool TryGetExpiry(ReadOnlySpan<byte> key, out long expiresAtMs)
    {
        data.Live.TryGet(Name(key), out var entry, out var type);
        expiresAtMs = type.IsCollection() ? data.Live.ExpiryOfCollection(Name(key)) : entry.ExpiresAtMs;
        return type != KeyType.None;
    }

    /// <inheritdoc/>
    public bool TryMeasure(ReadOnlySpan<byte> key, out KeyUsage usage) => data.Live.TryMeasure(Name(key), out usage);

    /// <inheritdoc/>
    public bool SetExpiry(ReadOnlySpan<byte> key, long expiresAtMs) =>
        data.Writes.SetExpiry(Name(key), expiresAtMs, payer: Account);

    /// <inheritdoc/>
    public void FlushAll() => data.Writes.FlushAll();

    /// <inheritdoc/>
    public ulong Scan<TVisitor>(ulong cursor, int budget, ref TVisitor visitor, RangeSet stops = default)
        where TVisitor : IKeyVisitor, allows ref struct =>
        data.ScanKeys(cursor, budget, database, ref visitor, stops);

    /// <inheritdoc/>
    public ulong NextRandom() => data.NextRandom();

    /// <inheritdoc/>
    public VersionStamp NextStamp() => data.Writes.NextStamp();

    /// <inheritdoc/>
    public bool MakeRoom() => data.Writes.MakeRoom() || data.Writes.IsMakingRoom;

    /// <summary>The storage key of a key, valid until the next name is made.</summary>
    private ReadOnlySpan<byte> Name(ReadOnlySpan<byte> key) =>
        StorageKey.IsPlain(database, key) ? key : EncodedName(key);

    private ReadOnlySpan<byte> EncodedName(ReadOnlySpan<byte> key) => new StorageKey(database, key).In(ref _name);
}

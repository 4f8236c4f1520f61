using KvStore.Commands.Views;
using KvStore.Core.Replication;
using KvStore.Core.Storage;

namespace KvStore.Commands.Replicas;

/// <summary>
/// One database of a replica. Entries of all databases are in one keyspace, and a <see cref="StorageKey"/> says which
/// of them a key is in.
/// </summary>
internal sealed partial class DatabaseView(Replica replica, int database) : IKeyspace
{
    private byte[] _name = new byte[256];

    /// <inheritdoc/>
    public long NowMs => replica.NowMs;

    /// <inheritdoc/>
    public int Database => database;

    /// <inheritdoc/>
    public long Count => replica.CountsOf(database).Keys;

    /// <inheritdoc/>
    public long ExpiringCount => replica.CountsOf(database).Expiring;

    /// <inheritdoc/>
    public long MemoryBytes => replica.MemoryBytes;

    /// <inheritdoc/>
    public IHashes Hashes => this;

    /// <inheritdoc/>
    public void FetchAhead(ReadOnlySpan<byte> key) => replica.FetchAhead(Name(key));

    /// <inheritdoc/>
    public void FetchRecordsAhead() => replica.FetchRecordsAhead();

    /// <inheritdoc/>
    public KeyType TypeOf(ReadOnlySpan<byte> key)
    {
        TryGet(key, out _, out var type);
        return type;
    }

    /// <inheritdoc/>
    public bool TryGet(ReadOnlySpan<byte> key, out EntryView entry)
    {
        if (replica.TryGet(Name(key), out entry, out var isHash))
            return true;
        return isHash ? throw new WrongTypeException() : false;
    }

    /// <inheritdoc/>
    public bool TryGet(ReadOnlySpan<byte> key, out EntryView entry, out KeyType type)
    {
        var isString = replica.TryGet(Name(key), out entry, out var isHash);
        type = isString ? KeyType.String : isHash ? KeyType.Hash : KeyType.None;
        return isString;
    }

    /// <inheritdoc/>
    public void Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expiresAtMs = 0) =>
        replica.Set(Name(key), value, expiresAtMs);

    /// <inheritdoc/>
    public bool CopyTo(ReadOnlySpan<byte> source, IKeyspace target, ReadOnlySpan<byte> destination)
    {
        ArgumentNullException.ThrowIfNull(target);
        if (replica.TryGet(Name(source), out var entry, out var isHash))
        {
            target.Set(destination, entry.Value, entry.ExpiresAtMs);
            return true;
        }
        if (!isHash)
            return false;
        var expiresAtMs = replica.ExpiryOfHash(Name(source));
        var fields = new FieldCopies();
        replica.VisitFields(Name(source), ref fields);
        target.Hashes.Replace(destination, fields.All, expiresAtMs);
        return true;
    }

    /// <inheritdoc/>
    void IHashes.Replace(
        ReadOnlySpan<byte> key, IEnumerable<(byte[] Field, byte[] Value)> fields, long expiresAtMs)
    {
        Delete(key);
        foreach (var (field, value) in fields)
            replica.Set(Name(StorageKeyKind.Field, key, field), value, expiresAtMs);
    }

    /// <inheritdoc/>
    public bool Delete(ReadOnlySpan<byte> key) => replica.Delete(Name(key));

    /// <inheritdoc/>
    public bool TryGetExpiry(ReadOnlySpan<byte> key, out long expiresAtMs)
    {
        var isString = replica.TryGet(Name(key), out var entry, out var isHash);
        expiresAtMs = isHash ? replica.ExpiryOfHash(Name(key)) : entry.ExpiresAtMs;
        return isString || isHash;
    }

    /// <inheritdoc/>
    public bool TryMeasure(ReadOnlySpan<byte> key, int samples, out KeyUsage usage) =>
        replica.TryMeasure(Name(key), samples, out usage);

    /// <inheritdoc/>
    public bool SetExpiry(ReadOnlySpan<byte> key, long expiresAtMs) => replica.SetExpiry(Name(key), expiresAtMs);

    /// <inheritdoc/>
    public void Flush() => replica.FlushDatabase(database);

    /// <inheritdoc/>
    public void FlushAll() => replica.FlushAll();

    /// <inheritdoc/>
    public ulong Scan<TVisitor>(ulong cursor, int budget, ref TVisitor visitor)
        where TVisitor : IKeyVisitor, allows ref struct =>
        replica.ScanKeys(cursor, budget, database, ref visitor);

    /// <inheritdoc/>
    public byte[]? Random()
    {
        if (Count == 0)
            return null;
        var found = new FirstKey();
        // To the end from anywhere, and once more from the beginning.
        var cursor = replica.NextRandom();
        for (var ends = 0; ends < 2 && found.Key is null;)
        {
            cursor = replica.ScanKeys(cursor, budget: 1, database, ref found);
            if (cursor == 0)
                ends++;
        }
        return found.Key;
    }

    /// <inheritdoc/>
    public ulong NextRandom() => replica.NextRandom();

    /// <inheritdoc/>
    public bool MakeRoom() => replica.MakeRoom();

    /// <summary>The storage key of a key, valid until the next name is made.</summary>
    private ReadOnlySpan<byte> Name(ReadOnlySpan<byte> key) =>
        StorageKey.IsPlain(database, key) ? key : Name(StorageKeyKind.Key, key, []);

    private ReadOnlySpan<byte> Name(StorageKeyKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> field)
    {
        var size = key.Length + field.Length + StorageKey.MaxOverhead;
        if (_name.Length < size)
            _name = new byte[size];
        return _name.AsSpan(0, StorageKey.Write(_name, kind, database, key, field));
    }

    private struct FirstKey : IKeyVisitor
    {
        public byte[]? Key { get; private set; }

        public void Visit(ReadOnlySpan<byte> key, bool isHash) => Key ??= key.ToArray();
    }
}

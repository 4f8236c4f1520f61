using KvStore.Core.Memory;
using KvStore.Core.Storage.Cold;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <summary>
/// Copies of expired values whose renewal is undecided. They lie beside the keyspace, so that clients see them expire
/// as usual. There is at most one for each entry under the watched names.
/// </summary>
internal sealed class KeptValues
{
    private readonly HashSet<byte[]> _watched = new(BytesComparer.Instance);
    private Dictionary<byte[], Copy>? _copies;
    private byte[] _owner = [];

    public bool IsWatching => _watched.Count > 0;

    /// <summary>The storage keys of the copies, in the order in which they were made.</summary>
    public IEnumerable<byte[]> Names => _copies?.Keys ?? Enumerable.Empty<byte[]>();

    /// <summary>Has the value of a field, or all values under a key, copied when they expire.</summary>
    public void Watch(byte[] name) => _watched.Add(name);

    /// <summary>Copies a value if it is watched.</summary>
    public void Offer(ReadOnlySpan<byte> name, in EntryView entry)
    {
        var watched = _watched.GetAlternateLookup<ReadOnlySpan<byte>>();
        if (!watched.Contains(name) && !watched.Contains(StorageKey.Parse(name).Owner.In(ref _owner)))
            return;
        _copies ??= new(BytesComparer.Instance);
        _copies[name.ToArray()] = new(entry.Version, entry.ExpiresAtMs, entry.Stored);
    }

    /// <summary>The value that an entry had before it expired, if that was kept; otherwise the entry itself.</summary>
    public EntryView Unexpired(scoped ReadOnlySpan<byte> name, EntryView entry) =>
        entry.IsLapsed
        && _copies is not null
        && _copies.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(name, out var copy)
        && copy.Version == entry.Version
            ? new(copy.Version, EntryKind.Value, copy.ExpiresAtMs, copy.Load())
            : entry;

    public void Clear()
    {
        _watched.Clear();
        _copies = null;
    }

    // Of a cold value that can't be read it keeps the position, and each use tries again. A snapshot is such a use,
    // and fails without it, so the file stays.
    private sealed class Copy
    {
        private byte[] _stored;
        private ColdReader? _reader;

        public Copy(VersionStamp version, long expiresAtMs, StoredValue value)
        {
            (Version, ExpiresAtMs, _stored, _reader) = (version, expiresAtMs, value.Raw.ToArray(), value.Reader);
            Load();
        }

        public VersionStamp Version { get; }

        public long ExpiresAtMs { get; }

        public StoredValue Load()
        {
            if (_reader?.CanRead(ColdValue.In(_stored)) == true)
                (_stored, _reader) = (_reader.Read(_stored).ToArray(), null);
            return new(_stored, _reader);
        }
    }
}

using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Serving.Pipeline.Tracking;

/// <summary>
/// Maps keys to the connections that may have cached them. An invalidation removes the key, so a connection gets one
/// message until it reads the key again. As in Redis, the table ignores the database.
/// </summary>
internal sealed class TrackingTable
{
    public const int DefaultMaxKeys = 1_000_000;

    /// <summary>Long keys and many readers count too: the table may use this much for each key of its limit.</summary>
    private const int BytesPerKey = 512;

    /// <summary>The byte limit never falls below this, so that a small table still takes the longest keys.</summary>
    private const long MinLimitBytes = 16 << 20;

    // Rough sizes of the objects and hash table slots of a key, and of each of its readers.
    private const int KeyOverheadBytes = 256;
    private const int ReaderBytes = 48;

    /// <summary>Spreads the eviction after a lowered limit over many turns of the store.</summary>
    private const int MaxEvictionsPerCall = 1000;

    private readonly Dictionary<byte[], LinkedListNode<Entry>> _entries = new(BytesComparer.Instance);
    private readonly LinkedList<Entry> _oldestFirst = [];
    private readonly Dictionary<Tracker, HashSet<Entry>> _byReader = [];
    private long _keyBytes;

    /// <summary>The limit on keys; with 0 only the byte limit of the default size applies.</summary>
    public long MaxKeys { get; set; } = DefaultMaxKeys;

    public int Keys => _entries.Count;

    /// <summary>Pairs of a key and a reader.</summary>
    public long Items { get; private set; }

    public long Bytes => _keyBytes + (Items * ReaderBytes);

    private bool IsOverLimit => (MaxKeys > 0 && Keys > MaxKeys) || Bytes > MaxBytes;

    private long MaxBytes =>
        Math.Max(MinLimitBytes, (MaxKeys == 0 ? DefaultMaxKeys : MaxKeys) * BytesPerKey);

    public void Add(ReadOnlySpan<byte> key, Tracker reader)
    {
        if (!_entries.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var node))
        {
            node = _oldestFirst.AddLast(new Entry(key.ToArray()));
            _entries.Add(node.Value.Key, node);
            _keyBytes += key.Length + KeyOverheadBytes;
        }
        if (!_byReader.TryGetValue(reader, out var read))
            _byReader.Add(reader, read = []);
        if (!read.Add(node.Value))
            return;
        node.Value.Readers.Add(reader);
        Items++;
        Trim();
    }

    /// <summary>Notifies the readers of a key, and removes it.</summary>
    /// <param name="key">The key.</param>
    /// <param name="writer">The connection that changed it, if that is a tracking one.</param>
    /// <param name="version">The version of a write. A reader that holds the change keeps the key.</param>
    public void Invalidate(ReadOnlySpan<byte> key, Tracker? writer, VersionStamp? version = null)
    {
        if (!_entries.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var node))
            return;
        var entry = node.Value;
        Remove(entry);
        Items -= entry.Readers.Count;
        byte[][] keys = [entry.Key];
        foreach (var reader in entry.Readers)
        {
            _byReader[reader].Remove(entry);
            if (version is { } written && reader.Held?.TryAdd(entry.Key, written) == true)
                Add(entry.Key, reader);
            else if (!reader.Skips(writer))
                reader.Invalidate(keys);
        }
    }

    /// <summary>Evicts the oldest keys while the table is over its limit. Their readers must drop them.</summary>
    public void Trim()
    {
        for (var i = 0; i < MaxEvictionsPerCall && IsOverLimit; i++)
            Invalidate(_oldestFirst.First!.Value.Key, writer: null);
    }

    public bool HasKeysOf(Tracker reader) => _byReader.GetValueOrDefault(reader) is { Count: > 0 };

    /// <summary>Stops tracking a key for a reader, without telling it. False if it was not tracked.</summary>
    public bool Remove(byte[] key, Tracker reader)
    {
        if (_entries.GetValueOrDefault(key)?.Value is not { } entry || !entry.Readers.Remove(reader))
            return false;
        _byReader[reader].Remove(entry);
        Items--;
        if (entry.Readers.Count == 0)
            Remove(entry);
        return true;
    }

    public void Remove(Tracker reader)
    {
        if (!_byReader.Remove(reader, out var read))
            return;
        Items -= read.Count;
        foreach (var entry in read)
        {
            entry.Readers.Remove(reader);
            if (entry.Readers.Count == 0)
                Remove(entry);
        }
        if (_byReader.Count == 0)
            _entries.TrimExcess();
    }

    public void Clear()
    {
        _entries.Clear();
        _oldestFirst.Clear();
        _byReader.Clear();
        (_keyBytes, Items) = (0, 0);
    }

    private void Remove(Entry entry)
    {
        _entries.Remove(entry.Key, out var node);
        _oldestFirst.Remove(node!);
        _keyBytes -= entry.Key.Length + KeyOverheadBytes;
    }

    private sealed class Entry(byte[] key)
    {
        public byte[] Key => key;

        public List<Tracker> Readers { get; } = new(capacity: 1);
    }
}

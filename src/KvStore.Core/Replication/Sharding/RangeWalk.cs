using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// Walks over the keys of a region in all databases. A key that exists throughout is found at least once.
/// </summary>
/// <param name="keyspace">The keys.</param>
/// <param name="region">The region.</param>
/// <param name="liveAtMs">Keys that had expired by then are left out; <see cref="Keyspace.Everything"/> for
/// none.</param>
internal sealed class RangeWalk(Keyspace keyspace, KeyRegion region, long liveAtMs)
{
    private const int KeysPerStep = 256;

    private readonly Queue<byte[]> _found = new();
    private ulong _cursor;
    private bool _hasScannedAll;

    public bool IsOver => _found.Count == 0 && _hasScannedAll;

    /// <summary>The storage key of the next key; null if a step over thousands of buckets found none.</summary>
    public byte[]? Next() => Search().Count > 0 ? _found.Dequeue() : null;

    /// <summary>The keys that <see cref="Next"/> will return first. This takes a step if none are left.</summary>
    public IReadOnlyCollection<byte[]> Search()
    {
        if (_found.Count == 0 && !_hasScannedAll)
        {
            var names = new Names(_found);
            _cursor = keyspace.ScanKeys(_cursor, KeysPerStep, Keyspace.AllDatabases, liveAtMs, ref names, region);
            _hasScannedAll = _cursor == 0;
        }
        return _found;
    }

    private readonly struct Names(Queue<byte[]> found) : IKeyVisitor
    {
        public void Visit(ReadOnlySpan<byte> key, KeyType type) => found.Enqueue(key.ToArray());
    }
}

using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Writes;

/// <summary>Deletes the keys of one database or of all, expired ones included, in the order of a scan.</summary>
public sealed class FlushWalk
{
    /// <summary>Bounds the names that are in memory at a time.</summary>
    private const int KeysPerStep = 1_000;

    private readonly ReplicaContext _context;
    private readonly Contents _contents;
    private readonly ClientWrites _writes;
    private readonly int? _only;
    private ulong _cursor;
    private bool _isMarked;

    internal FlushWalk(ReplicaContext context, Contents contents, ClientWrites writes, int? database) =>
        (_context, _contents, _writes, _only) = (context, contents, writes, database);

    /// <summary>True after the last key.</summary>
    public bool IsOver { get; private set; }

    /// <summary>Deletes all remaining keys outside a region.</summary>
    public void Complete(KeyRegion spared = default)
    {
        while (!IsOver)
            Step(KeysPerStep, _contents.Owned.Without(spared));
    }

    /// <summary>Deletes about so many keys. Those outside the region stay.</summary>
    public void Step(int budget, KeyRegion region)
    {
        if (!_isMarked)
            _writes.EndMessageBeforeFlush();
        var (keys, owned) = (new KeyNames(_only), region.Within(_contents.Owned));
        _cursor = _contents.Keyspace.ScanKeys(
            _cursor, budget, _only ?? Keyspace.AllDatabases, Keyspace.Everything, ref keys, owned);
        foreach (var key in keys.Names)
        {
            if (_writes.Drop(key) && !_isMarked)
                Mark();
        }
        IsOver = _cursor == 0;
    }

    private void Mark()
    {
        var origin = _writes.Scope.IsDrafting ? _writes.Scope.DraftOrigin : _context.Identity.Incarnation;
        _writes.FlushMarkers.Add(new(_context.Clock.Last, origin), _only);
        _isMarked = true;
    }

    /// <summary>A scan would not survive the deletions, so it only collects the storage keys.</summary>
    private readonly struct KeyNames(int? database) : IKeyVisitor
    {
        public List<byte[]> Names { get; } = [];

        public void Visit(ReadOnlySpan<byte> key, KeyType type) =>
            Names.Add(database is { } only ? new StorageKey(only, key).ToArray() : key.ToArray());
    }
}

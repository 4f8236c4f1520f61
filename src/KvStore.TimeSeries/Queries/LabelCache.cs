using KvStore.Commands.Views;
using KvStore.Commands.Views.Modules;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries.Queries;

/// <summary>
/// Has a <see cref="LabelIndex"/> for each database that was queried on this node. The first query builds it, writes
/// mark keys as stale, and later queries read those again. An index only proposes keys, which the query then checks. So
/// it may be dropped at any time, and a query without one scans the database.
/// </summary>
internal sealed class LabelCache(ModuleCaches caches) : IChangeListener
{
    /// <summary>With this many more stale keys than its database has keys, an index is cheaper to rebuild.</summary>
    private const int MaxDeletedKeys = 10_000;

    private readonly Dictionary<int, Database> _databases = [];

    // The size at which an index last found no room. No other is begun until there is more than that.
    private long _refusedBytes;

    /// <summary>The keys that may match, with null between steps. A key may come twice.</summary>
    public IEnumerable<byte[]?> Candidates(IKeyspace keyspace, LabelFilters filters)
    {
        var database = Open(keyspace);
        foreach (var pause in database is null ? [] : CatchUp(database))
            yield return pause;
        var keys = database is { IsScanned: true } && IsCurrent(database)
            ? database.Index.Candidates(filters)
            : SeriesScan.KeysOf(keyspace);
        foreach (var key in keys)
            yield return key is not null && caches.Owns(keyspace.Database, key) ? key : null;
    }

    /// <inheritdoc/>
    public void OnChange(in Change change)
    {
        // The data has the first claim to the memory.
        if (change.AffectsAllKeys || caches.RoomBytes < 0)
        {
            _databases.Values.ToList().ForEach(Drop);
            return;
        }
        var name = StorageKey.Parse(change.Name);
        if (!_databases.TryGetValue(name.Database, out var database) || !MayChangeLabels(change, name, database.Index))
            return;
        database.Index.MarkStale(name.Key);
        if (database.Index.StaleCount > database.Keyspace.Count + MaxDeletedKeys)
            Drop(database);
        else
            Recount(database);
    }

    private static bool MayChangeLabels(in Change change, StorageKey name, LabelIndex index)
    {
        // A deletion or a new deadline may also uncover a series.
        if (change is not { Kind: ChangeKind.Written, Entry.Kind: EntryKind.Value } || name.IsExpiry)
            return true;
        if (name.Collection != KeyType.Module)
            return index.Contains(name.Key);
        return name.Member.SequenceEqual(SeriesMembers.Labels) || !index.Contains(name.Key);
    }

    private Database? Open(IKeyspace keyspace)
    {
        if (_databases.TryGetValue(keyspace.Database, out var database))
        {
            if (IsCurrent(database))
                return database;
            Drop(database);
        }
        if (!caches.IsCommitted || caches.RoomBytes <= _refusedBytes)
            return null;
        if (_databases.Count == 0)
            caches.Changes.SubscribeEarly(this);
        return _databases[keyspace.Database] = new(keyspace, caches.Owned);
    }

    private IEnumerable<byte[]?> CatchUp(Database database)
    {
        while (!database.IsScanned && MayUpdate(database))
        {
            database.ScanNext();
            Recount(database);
            yield return null;
        }
        // Keys that become stale meanwhile are left to the next query, so that writers cannot starve this one.
        for (var left = database.Index.StaleCount; left > 0 && MayUpdate(database); left--)
        {
            database.Index.RefreshOldest(key => new Series(database.Keyspace, key).Labels);
            // Reading a key may expire it, and that change may have dropped the index.
            if (IsCurrent(database))
                Recount(database);
            yield return null;
        }
    }

    private bool IsCurrent(Database database) =>
        _databases.GetValueOrDefault(database.Keyspace.Database) == database && database.Region == caches.Owned;

    // Labels that may be undone must not replace the committed ones.
    private bool MayUpdate(Database database) => caches.IsCommitted && IsCurrent(database);

    private void Recount(Database database)
    {
        caches.Grow(database.Index.SizeBytes - database.CountedBytes);
        database.CountedBytes = database.Index.SizeBytes;
        if (caches.RoomBytes >= 0)
            return;
        _refusedBytes = database.CountedBytes;
        Drop(database);
    }

    private void Drop(Database database)
    {
        _databases.Remove(database.Keyspace.Database);
        caches.Grow(-database.CountedBytes);
        if (_databases.Count == 0)
            caches.Changes.Unsubscribe(this);
    }

    private sealed class Database(IKeyspace keyspace, KeyRegion region)
    {
        // All queries that wait for the index advance this one scan.
        private readonly IEnumerator<byte[]?> _scan = SeriesScan.KeysOf(keyspace).GetEnumerator();

        public IKeyspace Keyspace => keyspace;

        /// <summary>The keys that the scan covers. Those that are moving in or out may be indexed too.</summary>
        public KeyRegion Region => region;

        public LabelIndex Index { get; } = new();

        public bool IsScanned { get; private set; }

        public long CountedBytes { get; set; }

        public void ScanNext()
        {
            IsScanned = !_scan.MoveNext();
            if (!IsScanned && _scan.Current is { } key)
                Index.MarkStale(key);
        }
    }
}

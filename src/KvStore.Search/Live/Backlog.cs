using KvStore.Commands.Views;
using KvStore.Core.Replication.Writes;
using KvStore.Core.Storage;
using KvStore.Search.Documents;
using KvStore.Search.Model;

namespace KvStore.Search.Live;

/// <summary>
/// Finds the keys that an index must read: those that existed before it, those that have changed, and those that have
/// expired. Used on the store's turn.
/// </summary>
internal sealed class Backlog(DocumentReader reader, KeyType type, ReplicaData data, IKeyspace keyspace)
{
    /// <summary>A few hundred microseconds of scanning.</summary>
    private const int KeysPerStep = 2048;

    private readonly ExpiringKeys _expiring = new();

    // Null once the scan has ended.
    private ulong? _cursor = 0;
    private long _scanned;

    // The position of the last key that a step has found.
    private long _found;

    public ChangedKeys Changed { get; } = new();

    /// <summary>The position of the last key that the scan has found; null until it has ended.</summary>
    public long? ScannedUpTo { get; private set; }

    /// <summary>About how many keys the scan has yet to pass.</summary>
    public long Unscanned => _cursor is null ? 0 : Math.Max(1, keyspace.Count - _scanned);

    public long Bytes => Changed.Bytes + _expiring.Bytes;

    /// <summary>True if a step is due. It waits for the keys of the last one to be read, which bounds them.</summary>
    public bool NeedsStep => !IsComplete(data.NowMs) && Changed.Added - Changed.Count >= _found - KeysPerStep;

    /// <summary>Whether <see cref="Changed"/> has had every key that a query at some time depends on.</summary>
    public bool IsComplete(long atMs) => _cursor is null && !_expiring.HasDue(Math.Min(atMs, data.NowMs));

    /// <summary>Finds more keys. A transaction must not call it, since the keys that it deleted may return.</summary>
    public void Step()
    {
        var before = Changed.Added;
        // A share of the backlog, or the scan would crawl behind a steady load of writes.
        var count = Math.Clamp(Changed.Count, KeysPerStep, 16 * KeysPerStep);
        if (_cursor is { } cursor)
        {
            var visitor = new Visitor(reader, type, Changed);
            _cursor = Scan(cursor, count, ref visitor);
            _scanned += visitor.Visited;
            ScannedUpTo = _cursor is null ? Changed.Added : null;
        }

        for (; count > 0 && _expiring.HasDue(data.NowMs); count--)
            Changed.Add(_expiring.Take());
        if (Changed.Added > before)
            _found = Changed.Added;
    }

    /// <summary>Lists all keys that have not been read, without advancing the scan.</summary>
    public IEnumerable<string> ListUnread(Budget budget)
    {
        for (; _expiring.HasDue(data.NowMs); budget.Spend(10))
            Changed.Add(_expiring.Take());
        var (unscanned, passed) = (new ChangedKeys(), 0L);
        for (var next = _cursor; next is { } cursor;)
            next = Scan(cursor, unscanned, budget, ref passed);
        return Changed.All.Concat(unscanned.All);
    }

    /// <summary>Collects a step of the keys with the index's prefixes and type. Returns null at the end.</summary>
    public ulong? Scan(ulong cursor, ChangedKeys keys, Budget budget, ref long passed)
    {
        var visitor = new Visitor(reader, type, keys);
        var next = Scan(cursor, KeysPerStep, ref visitor);
        passed += visitor.Visited;
        budget.Spend(10 * (visitor.Visited + 1));
        return next;
    }

    /// <summary>Reads the key that has waited longest.</summary>
    public Document ReadNext(Budget budget)
    {
        if ((Changed.Added - Changed.Count) % Keyspace.MaxAhead == 0)
            Changed.FetchAhead(keyspace);
        var document = reader.Read(keyspace, Changed.Take(), budget);
        _expiring.Set(document.Key, document.ChangesAtMs == 0 ? 0 : Math.Max(document.ChangesAtMs, data.NowMs + 1));
        return document;
    }

    private ulong? Scan(ulong cursor, int count, ref Visitor visitor) =>
        data.ScanStoredKeys(cursor, count, keyspace.Database, ref visitor) is not 0 and var next ? next : null;

    private struct Visitor(DocumentReader reader, KeyType wanted, ChangedKeys keys) : IKeyVisitor
    {
        public int Visited { get; private set; }

        public void Visit(ReadOnlySpan<byte> key, KeyType type)
        {
            Visited++;
            if (type == wanted && reader.Covers(key))
                keys.Add(key);
        }
    }
}

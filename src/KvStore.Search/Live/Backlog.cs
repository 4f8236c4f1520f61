using KvStore.Commands.Views;
using KvStore.Core.Replication.Tiering;
using KvStore.Core.Replication.Writes;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Cold;
using KvStore.Search.Documents;
using KvStore.Search.Indexing;
using KvStore.Search.Model;

namespace KvStore.Search.Live;

/// <summary>
/// The keys that an index must read. Those that have changed or expired have a queue of their own, so that they do not
/// wait behind those that a scan finds. Used on the store's turn.
/// </summary>
internal sealed class Backlog(
    DocumentReader reader, ReplicaData data, Func<KeyFetches> newFetches, IKeyspace keyspace, Action wake)
{
    /// <summary>A millisecond or two of reading.</summary>
    private const int StepsPerBatch = 100_000;

    private readonly ExpiringKeys _expiring = new();
    private readonly KeyFetches _changedFetches = newFetches();
    private ChangedKeys? _scanned;
    private KeyFetches _scanFetches = newFetches();

    public DocumentReader Reader { get; set; } = reader;

    public ChangedKeys Changed { get; } = new();

    /// <summary>The keys that the index lacks because a value could not be read. Each is also due again.</summary>
    public Dictionary<string, UnreadableValueException> Unreadable { get; } = new(StringComparer.Ordinal);

    /// <summary>The scan of the existing keys; null once all that it found are read.</summary>
    public KeyScan? RunningScan { get; private set; }

    /// <summary>True if the scan was given up, and must begin again.</summary>
    public bool IsScanAbandoned { get; private set; }

    /// <summary>About how many keys the scan has yet to pass, or has found and are not read.</summary>
    public long Unscanned => (IsScanAbandoned ? keyspace.Count + 1 : _scanned?.Count ?? 0)
        + (RunningScan is { HasEnded: false } scan ? Math.Max(1, keyspace.Count - scan.Passed) : 0);

    /// <summary>True if a batch would read scanned keys, or complete the scan.</summary>
    public bool HasScanned => !ScanAwaitsDisk && (_scanned?.Count > 0 || RunningScan is { HasEnded: true });

    /// <summary>True while the cold values of the next scanned keys are read.</summary>
    public bool ScanAwaitsDisk => _scanFetches.IsWaiting;

    /// <summary>True while those of the next changed keys are read.</summary>
    public bool ChangesAwaitDisk => _changedFetches.IsWaiting;

    public long Bytes => Changed.Bytes + _expiring.Bytes;

    public void Wake() => wake();

    /// <summary>Whether a document that expired by some time is missing from <see cref="Changed"/>.</summary>
    public bool HasExpired(long atMs = long.MaxValue) => _expiring.HasDue(Math.Min(atMs, data.NowMs));

    public void AddExpired()
    {
        for (var left = KeyScan.KeysPerStep; left > 0 && HasExpired(); left--)
            Changed.Add(_expiring.Take());
    }

    /// <summary>Queues the unreadable keys, whose values a peer may have supplied by now.</summary>
    public void AddUnreadable()
    {
        foreach (var key in Unreadable.Keys)
            Changed.Add(key);
    }

    public void BeginScan(KeyScans scans)
    {
        EndScan();
        _scanFetches = newFetches();
        (RunningScan = scans.Next()).Add(this);
    }

    public void EndScan(bool isAbandoned = false)
    {
        RunningScan?.Remove(this);
        RunningScan?.Unread -= _scanned?.Count ?? 0;
        (RunningScan, _scanned, IsScanAbandoned) = (null, null, isAbandoned);
    }

    public void AddScanned(ReadOnlySpan<byte> key)
    {
        if (Changed.Contains(key))
            Changed.Add(key);
        else if ((_scanned ??= new()).Add(key))
            RunningScan!.Unread++;
        Wake();
    }

    /// <summary>Lists the keys that have not been read, without advancing the scan.</summary>
    public IEnumerable<string> ListUnread(bool needsScan, Budget budget)
    {
        for (; HasExpired(); budget.Spend(10))
            Changed.Add(_expiring.Take());
        Wake();
        if (!needsScan)
            return Changed.All;
        var (unscanned, passed) = (new ChangedKeys(), 0L);
        for (var next = IsScanAbandoned ? 0 : RunningScan?.Cursor; next is { } cursor;)
            next = Scan(cursor, unscanned, budget, ref passed);
        return Changed.All.Concat(_scanned?.All ?? []).Concat(unscanned.All);
    }

    /// <summary>Collects a step of the keys with the index's prefixes and type. Returns null at the end.</summary>
    public ulong? Scan(ulong cursor, ChangedKeys keys, Budget budget, ref long passed)
    {
        var visitor = new Visitor(Reader, keys);
        var next = data.ScanStoredKeys(cursor, KeyScan.KeysPerStep, keyspace.Database, ref visitor);
        passed += visitor.Visited;
        budget.Spend(10 * (visitor.Visited + 1));
        return next == 0 ? null : next;
    }

    /// <summary>Reads the keys that have waited longest, up to a count from each queue.</summary>
    public List<Document> ReadBatch(int count, DocumentIndex indexed, Budget budget)
    {
        var documents = new List<Document>(Math.Min(count, Changed.Count + (_scanned?.Count ?? 0)));
        Read(Changed, _changedFetches);
        RunningScan?.Unread -= _scanned is null ? 0 : Read(_scanned, _scanFetches);
        if (Unscanned == 0)
            EndScan();
        return documents;

        int Read(ChangedKeys keys, KeyFetches fetches)
        {
            var (taken, endSteps, names) = (0, budget.Steps + StepsPerBatch, keys.Names);
            for (; taken < count && keys.Count > 0 && budget.Steps < endSteps; taken++)
            {
                if (!fetches.MayTake(names, Reader.HashFields))
                    break;
                if (taken % Keyspace.MaxAhead == 0)
                    keys.FetchAhead(keyspace);
                if (ReadNext(keys, indexed, budget) is { } document)
                    documents.Add(document);
            }

            return taken;
        }
    }

    // Null if the index has the document as it is.
    private Document? ReadNext(ChangedKeys keys, DocumentIndex indexed, Budget budget)
    {
        // A field outside the schema can still create a document, or be its last one.
        var key = keys.Take(out var isUnindexed);
        if (isUnindexed && indexed.Contains(key) && Reader.Exists(keyspace, key, budget, out var changesAtMs))
        {
            if (changesAtMs != 0)
                SetExpiry(key, changesAtMs);
            return null;
        }

        var document = Reader.Read(keyspace, key, budget);
        SetExpiry(key, document.ChangesAtMs);
        if (document.Unreadable is { } error)
            Unreadable[key] = error;
        else if (Unreadable.Count > 0)
            Unreadable.Remove(key);
        return document;
    }

    private void SetExpiry(string key, long atMs) => _expiring.Set(key, atMs == 0 ? 0 : Math.Max(atMs, data.NowMs + 1));

    private struct Visitor(DocumentReader reader, ChangedKeys keys) : IKeyVisitor
    {
        public int Visited { get; private set; }

        public void Visit(ReadOnlySpan<byte> key, KeyType type)
        {
            Visited++;
            if (type == reader.Type && reader.Covers(key))
                keys.Add(key);
        }
    }
}

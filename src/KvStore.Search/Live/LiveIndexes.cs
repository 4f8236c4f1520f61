using KvStore.Commands.Views;
using KvStore.Core;
using KvStore.Core.Replication.Entries;
using KvStore.Core.Storage;
using KvStore.Search.Catalog;
using KvStore.Search.Jobs;
using KvStore.Search.Model;
using KvStore.Serving.Views;

namespace KvStore.Search.Live;

/// <summary>
/// Has one live index for each definition, and tells them of changed keys. A write reaches only the indexes of its
/// prefix, and a turn only those that are busy. Used on the store's turn.
/// </summary>
internal sealed class LiveIndexes(IndexCatalog catalog, CommandViews views, ISearchHost host) : IChangeListener
{
    /// <summary>With this many deleted keys in its backlog, an index is cheaper to build again.</summary>
    private const int MaxDeletedKeys = 1 << 20;

    /// <summary>Indexes begin no further slice of work in a turn that has taken this long.</summary>
    private static readonly TimeSpan LongestTurn = TimeSpan.FromMilliseconds(2);

    private readonly Dictionary<string, LiveIndex> _byName = new(StringComparer.Ordinal);
    private readonly PrefixMap<LiveIndex> _byPrefix = new();
    private readonly IndexingParts _parts = new(catalog, views, host);
    private readonly DerivedMemory _memory = views.Replica.Data.Writes.Derived;
    private IReadOnlyList<IndexSchema>? _followed;
    private long _bytes;
    private bool _hasFailed;
    private int _next;

    public GraphUpkeep Graphs => _parts.Graphs;

    public SearchFigures Figures => _byName.Values.Where(static index => !index.IsRetired).Aggregate(
        default(SearchFigures),
        static (sum, index) => new(
            sum.Indexes + 1, sum.Documents + index.Figures.Documents, sum.Bytes + index.Bytes, sum.Backlog + index.Lag,
            sum.Failures + index.Figures.Failures)) with { UnlinkedVectors = Graphs.Unlinked };

    /// <summary>False if a build may never end, so that nothing waits for it.</summary>
    public bool IsBuilding => !_hasFailed && !_byName.Values.Any(static index => index.IsOutOfMemory)
        && (Graphs.IsBuilding || _byName.Values.Any(static index => index.IsBuilding));

    public bool HasWork => !views.Server.Loading && (_parts.Scans.HasWork || Busy.Exists(static i => i.HasWork));

    public bool IsEmpty => _byName.Count == 0;

    private bool IsCommitted => views.Replica.Scope is { HasUncommittedWrites: false, IsDrafting: false };

    private List<LiveIndex> Busy => _parts.Busy;

    /// <summary>The index that a query names.</summary>
    /// <exception cref="SearchException">There is no such index or alias.</exception>
    public LiveIndex Find(string name)
    {
        var schema = catalog.Resolve(name);
        // A changed definition that may be undone, or cannot be applied now, gets an index for this query alone.
        return IsCommitted || !_byName.TryGetValue(schema.Name, out var index)
            || (ReferenceEquals(index.Schema, schema) && index.KnownFields == schema.Fields.Count)
                ? Of(schema)
                : new(schema, new(catalog, views, host));
    }

    /// <summary>Frees an index's memory for the next write, if it has been dropped.</summary>
    public void ForgetIfDropped(string name)
    {
        if (!IsCommitted || !_byName.TryGetValue(name, out var index) || catalog.Has(index.Schema))
            return;
        Remove(index);
        Report();
    }

    /// <summary>Follows the definitions, and has every changed key indexed.</summary>
    public void Tick()
    {
        // Reading a key may expire it, which must wait until the node has its latest deadline.
        var schemas = views.Server.Loading ? [] : catalog.Schemas;
        if (!ReferenceEquals(schemas, _followed))
        {
            foreach (var dropped in _byName.Values.Except(schemas.Select(Of).ToList()).ToList())
                Remove(dropped);
            _followed = schemas;
        }

        var maxKeys = (2 * _parts.Keyspace.Count) + MaxDeletedKeys;
        foreach (var index in _byName.Values)
        {
            index.FitBuildToMemory();
            if (index.IsBusy && index.Backlog.Changed.Count > maxKeys)
                index.Retire();
            else if (index.IsBusy || index.Backlog.HasExpired())
                index.WantAll();
        }

        Graphs.Tick();
    }

    public void Collect()
    {
        Busy.ForEach(index => Guard(index, static index => index.Collect()));
        Graphs.Collect();
    }

    /// <summary>Does a slice of work, for the indexes in turn. True if a query may no longer have to wait.</summary>
    public bool Advance()
    {
        if (_memory.IsPressing)
            Busy.ForEach(static index => index.WantAll());
        if (!HasWork)
            return false;
        _parts.Scans.Step();
        var (began, hasAdvanced) = (views.Time.GetTimestamp(), false);
        for (var left = Busy.Count; left > 0; left--)
        {
            var index = Busy[_next = (_next + 1) % Busy.Count];
            if (!index.HasWork)
                continue;
            Guard(index, static index => index.TakeTurn());
            hasAdvanced |= index.IsReadable;
            if (views.Time.GetElapsedTime(began) >= LongestTurn)
                break;
        }

        _parts.Batches.Flush();
        return hasAdvanced;
    }

    /// <summary>Reports their sizes to the memory limit and the write window.</summary>
    public void Report()
    {
        var (pendingBytes, backlogBytes) = (0L, 0L);
        foreach (var index in Busy)
        {
            if (index.IsRetired && _byName.GetValueOrDefault(index.Schema.Name) == index)
                Remove(index);
            _bytes += index.Recount();
            pendingBytes += index.IsRetired ? 0 : index.Pending.IndexBytes;
            backlogBytes += index.IsRetired ? 0 : index.Pending.ValueBytes + index.Backlog.Changed.Bytes;
        }

        Busy.RemoveAll(static index => index.TryRest());
        _memory.Report(_bytes, pendingBytes);
        Graphs.Pacing.Report(backlogBytes);
    }

    // Marking a key is harmless if its change is undone, and a transaction's query must know its writes.
    void IChangeListener.OnChange(in Change change)
    {
        if (change.Database is not (null or 0))
            return;
        if (change.AffectsAllKeys)
        {
            _byName.Values.ToList().ForEach(Remove);
            _memory.Report(0, 0);
            return;
        }

        var name = StorageKey.Parse(change.Name);
        foreach (var index in name.Database == 0 ? _byPrefix.Find(name.Key) : [])
        {
            _memory.Expect(index.Note(name, change));
            if (index.Backlog.Changed.Count == LiveIndex.KeysPerBatch || _memory.IsPressing)
                host.RequestTurn();
        }
    }

    private LiveIndex Of(IndexSchema schema)
    {
        if (_byName.TryGetValue(schema.Name, out var index))
        {
            if (!index.IsRetired && (ReferenceEquals(index.Schema, schema) || index.TryExtend(schema)))
                return index;
            Remove(index);
        }

        if (_byName.Count == 0)
            views.Replica.Changes.SubscribeEarly(this);
        _byName.Add(schema.Name, index = new(schema, _parts));
        _byPrefix.Add(index.Reader.Prefixes, index);
        _followed = null;
        return index;
    }

    private void Remove(LiveIndex index)
    {
        index.Retire();
        _byName.Remove(index.Schema.Name);
        _byPrefix.Remove(index.Reader.Prefixes, index);
        _followed = null;
        if (_byName.Count == 0)
            views.Replica.Changes.Unsubscribe(this);
    }

    // An index that fails has retired, and is built again. The store goes on.
    private void Guard(LiveIndex index, Action<LiveIndex> work)
    {
        try
        {
            if (!index.IsRetired)
                work(index);
        }
        catch (Exception error) when (error is not CorruptStateException)
        {
            _hasFailed = true;
            views.Server.OnExecutorFailure("indexing", error);
        }
    }
}

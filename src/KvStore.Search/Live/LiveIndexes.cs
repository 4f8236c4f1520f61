using KvStore.Commands.Views;
using KvStore.Core;
using KvStore.Core.Storage;
using KvStore.Search.Catalog;
using KvStore.Search.Jobs;
using KvStore.Search.Model;

namespace KvStore.Search.Live;

/// <summary>Has one live index for each definition, and tells them of changed keys. Used on the store's turn.</summary>
internal sealed class LiveIndexes(IndexCatalog catalog, CommandViews views, ISearchHost host) : IChangeListener
{
    /// <summary>With this many deleted keys in its backlog, an index is cheaper to build again.</summary>
    private const int MaxDeletedKeys = 1 << 20;

    /// <summary>Indexes begin no further slice of work in a turn that has taken this long.</summary>
    private static readonly TimeSpan LongestTurn = TimeSpan.FromMilliseconds(2);

    private readonly List<LiveIndex> _all = [];
    private bool _isListening;
    private bool _hasFailed;
    private int _next;

    // The keyspace's size at some tick, and how far each index must get to reflect it.
    private (long Bytes, List<(LiveIndex Index, long Position)> Positions) _sample = (0, []);

    /// <summary>The size of the keyspace at a time whose changes are all indexed.</summary>
    public long SourceBytes { get; private set; }

    public SearchFigures Figures => _all.Where(static index => !index.IsRetired).Aggregate(
        default(SearchFigures),
        static (sum, index) => new(
            sum.Indexes + 1, sum.Documents + index.Figures.Documents,
            sum.Bytes + index.Figures.Bytes + index.Backlog.Bytes, sum.Backlog + index.Lag,
            sum.Failures + index.Figures.Failures));

    /// <summary>False after a failure, which may repeat, so that nothing waits for ever.</summary>
    public bool IsBuilding => !_hasFailed && _all.Exists(static index => index.IsBuilding);

    /// <summary>The size of the changed keys that wait. Writers do not wait for an index that is being built.</summary>
    public long BacklogBytes =>
        _all.Sum(static index => index.IsRetired || index.IsBuilding ? 0 : index.Backlog.Changed.Bytes);

    public bool HasWork => !views.Server.Loading && _all.Exists(static index => !index.IsRetired && index.HasWork);

    /// <summary>The index that a query names.</summary>
    /// <exception cref="SearchException">There is no such index or alias.</exception>
    public LiveIndex Find(string name) => Of(catalog.Resolve(name));

    /// <summary>Follows the definitions, and has every changed key indexed.</summary>
    public void Tick()
    {
        // Reading a key may expire it, which must wait until the node has its latest deadline.
        var schemas = views.Server.Loading ? [] : catalog.Schemas;
        var defined = schemas.ToHashSet(ReferenceEqualityComparer.Instance);
        foreach (var index in _all)
        {
            index.IsRetired |= !defined.Contains(index.Schema)
                || index.Backlog.Changed.Count > (2 * index.Keyspace.Count) + MaxDeletedKeys;
            index.WantAll();
        }

        _all.RemoveAll(static index => index.IsRetired);
        if (_all.Count != schemas.Count)
        {
            foreach (var schema in schemas)
                Of(schema);
        }

        Listen(_all.Count > 0);
        if (_sample.Positions.TrueForAll(static at => at.Index.IsRetired || at.Index.Applied >= at.Position))
        {
            SourceBytes = _sample.Bytes;
            _sample = (views.Replica.Data.MemoryBytes, _all.ConvertAll(static index => (index, index.WantAll())));
        }
    }

    public void Collect() => _all.ForEach(index => Guard(index, static index => index.Collect()));

    /// <summary>Does a slice of work, for the indexes in turn. True if a query may no longer have to wait.</summary>
    public bool Advance()
    {
        var (began, hasAdvanced) = (views.Time.GetTimestamp(), false);
        for (var left = HasWork ? _all.Count : 0; left > 0 && views.Time.GetElapsedTime(began) < LongestTurn; left--)
        {
            var index = _all[_next = (_next + 1) % _all.Count];
            if (index.IsRetired || !index.HasWork)
                continue;
            Guard(index, static index => index.Advance());
            hasAdvanced |= index.IsReadable;
        }

        return hasAdvanced;
    }

    // Marking a key is harmless if its change is undone, and a transaction's query must know its writes.
    void IChangeListener.OnChange(in Change change)
    {
        if (change.AffectsAllKeys)
        {
            _all.ForEach(static index => index.IsRetired = true);
            return;
        }

        var name = StorageKey.Parse(change.Name);
        if (name.Database != 0)
            return;
        foreach (var index in _all)
        {
            if (index.IsRetired || !index.Reader.Covers(name.Key))
                continue;
            index.Backlog.Changed.Add(name.Key);
            if (index.Backlog.Changed.Count == LiveIndex.KeysPerBatch)
                host.RequestTurn();
        }
    }

    private LiveIndex Of(IndexSchema schema)
    {
        foreach (var index in _all)
        {
            if (ReferenceEquals(index.Schema, schema) && !index.IsRetired)
                return index;
        }

        _all.Add(new(schema, views.Replica.Data, views.Databases[0], host));
        Listen(true);
        return _all[^1];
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

    private void Listen(bool isWanted)
    {
        if (isWanted && !_isListening)
            views.Replica.Changes.SubscribeEarly(this);
        else if (!isWanted && _isListening)
            views.Replica.Changes.Unsubscribe(this);
        _isListening = isWanted;
    }
}

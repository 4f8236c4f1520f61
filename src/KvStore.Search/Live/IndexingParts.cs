using KvStore.Commands.Views;
using KvStore.Core.Replication.Tiering;
using KvStore.Core.Replication.Writes;
using KvStore.Search.Catalog;
using KvStore.Search.Jobs;
using KvStore.Serving.Views;

namespace KvStore.Search.Live;

/// <summary>The parts that all live indexes of a store share.</summary>
internal sealed class IndexingParts(IndexCatalog catalog, CommandViews views, ISearchHost host)
{
    public ReplicaData Data { get; } = views.Replica.Data;

    public IKeyspace Keyspace { get; } = views.Databases[0];

    public KeyScans Scans { get; } = new(views.Replica.Data);

    public GraphUpkeep Graphs { get; } = new(catalog, views, host);

    public TurnBatches Batches { get; } = new(host);

    /// <summary>The indexes that have keys to read or jobs to collect. Each adds itself.</summary>
    public List<LiveIndex> Busy { get; } = [];

    /// <summary>Reads cold values ahead for one queue of keys, and asks for a turn when they have arrived.</summary>
    public KeyFetches NewFetches() => new(views.Replica.Cold, host.RequestTurn);
}

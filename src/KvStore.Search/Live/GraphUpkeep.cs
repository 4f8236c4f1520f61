using System.Collections.Concurrent;
using KvStore.Search.Catalog;
using KvStore.Search.Jobs;
using KvStore.Search.Model;
using KvStore.Search.Vectors;
using KvStore.Serving.Views;

namespace KvStore.Search.Live;

/// <summary>
/// Schedules the work on a node's vector graphs, and visits only those that have some. Used on the store's turn.
/// </summary>
internal sealed class GraphUpkeep(IndexCatalog catalog, CommandViews views, ISearchHost host)
{
    private readonly Dictionary<LiveIndex, Dictionary<Linker, LiveGraph>> _graphs = [];

    // Filled by the jobs' threads. Each graph has one job at a time.
    private readonly ConcurrentQueue<LiveGraph> _done = [];

    // Those that are tried again with the next tick: their index is being built, or their job has failed.
    private HashSet<LiveGraph> _postponed = [];
    private int _builds;
    private bool _hasFailed;
    private bool _isSweepDue = true;
    private Job? _sweep;

    public GraphPacing Pacing { get; } = new(views.Replica.Window.Indexes);

    /// <summary>The vectors of all indexes that wait for their links.</summary>
    public long Unlinked { get; private set; }

    /// <summary>True while a graph is built for the first time. False after a failure, which may repeat.</summary>
    public bool IsBuilding => _builds > 0 && !_hasFailed;

    public static bool HasGraph(IndexSchema schema) => schema.Fields.Any(static f => f.Vector is { IsHnsw: true });

    public long UnlinkedOf(LiveIndex index) =>
        _graphs.GetValueOrDefault(index)?.Values.Sum(static graph => (long)graph.Figures.Unlinked) ?? 0;

    /// <summary>Starts the work that a batch has left. The index must be readable.</summary>
    public void OnBatch(LiveIndex index)
    {
        if (!HasGraph(index.Schema))
            return;
        if (!_graphs.TryGetValue(index, out var graphs))
            _graphs[index] = graphs = [];
        var fields = index.Schema.Fields.Where(static field => field.Vector is not null);
        foreach (var (field, vectors) in fields.Zip(index.Documents.Vectors))
        {
            if (vectors.Linker is not { } linker)
                continue;
            if (!graphs.TryGetValue(linker, out var graph))
                graphs[linker] = graph = new(index, field, linker, host.Graphs);
            Advance(graph);
        }
    }

    /// <summary>Forgets a retired index. Its files stay for as long as its definition.</summary>
    public void OnRetired(LiveIndex index)
    {
        _isSweepDue |= HasGraph(index.Schema);
        if (!_graphs.Remove(index, out var graphs))
            return;
        foreach (var graph in graphs.Values)
            Advance(graph);
    }

    /// <summary>Takes note of the slices that are done, and starts the next ones. Call it in each turn.</summary>
    public void Collect()
    {
        for (var left = _done.Count; left > 0 && _done.TryDequeue(out var graph); left--)
        {
            (var error, graph.Job) = (graph.Job!.Error, null);
            // It may have saved its file after the last sweep.
            _isSweepDue |= graph.Index.IsRetired;
            if (error is null)
            {
                Advance(graph);
                continue;
            }

            _hasFailed = true;
            _postponed.Add(graph);
            views.Server.OnExecutorFailure("linking vectors", error);
        }
    }

    public void Tick()
    {
        (var postponed, _postponed) = (_postponed, []);
        foreach (var graph in postponed)
            Advance(graph);
        if (views.Server.Loading)
            _isSweepDue = true;
        else if (_isSweepDue && _sweep is not { IsDone: false } && host.Graphs is { } store)
            Sweep(store, [.. catalog.Schemas]);
    }

    private void Advance(LiveGraph graph)
    {
        if (graph is { Job: null, HasWork: true })
        {
            if (graph.TryBegin())
                StartSlice(graph);
            else
                _postponed.Add(graph);
        }

        var before = graph.Figures;
        graph.Measure();
        Unlinked += graph.Figures.Unlinked - before.Unlinked;
        _builds += graph.Figures.Builds - before.Builds;
        Pacing.Count(graph.Figures.Debt - before.Debt, graph.Figures.Linked - before.Linked);
    }

    private void StartSlice(LiveGraph graph)
    {
        var job = graph.Job = new(graph.RunSlice);
        host.OffloadGraphWork(() =>
        {
            job.Run();
            _done.Enqueue(graph);
        });
    }

    private void Sweep(IGraphStore store, IndexSchema[] schemas)
    {
        var ids = schemas.SelectMany(static s => s.Fields.Where(static f => f.Vector is not null), GraphFile.IdOf);
        (_sweep, _isSweepDue) = (new(() => store.Retain(ids.ToHashSet())), false);
        host.OffloadGraphWork(_sweep.Run);
    }
}

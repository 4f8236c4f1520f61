using KvStore.Node.Disk;
using KvStore.Node.Polling;
using KvStore.Search;
using KvStore.Search.Jobs;
using KvStore.Serving.Pipeline;

namespace KvStore.Node.Search;

/// <summary>The store to itself: search has work. If this is lost, the next tick does it.</summary>
internal sealed record SearchTurn : INoSerializationVerificationNeeded
{
    public static readonly SearchTurn Instance = new();
}

/// <summary>
/// Gives search its threads, turns and files. Only this folder names types of KvStore.Search, so a node without an
/// index never loads that assembly.
/// </summary>
internal sealed class SearchDriver : IDisposable
{
    private readonly Reminder _reminder;

    // Two at least, so that one long query does not hold up the others.
    private readonly WorkerThreads _queries = new("kv-query", Math.Max(2, Environment.ProcessorCount - 1));
    private readonly WorkerThreads _indexing = new("kv-index", Math.Max(1, Environment.ProcessorCount / 2));
    private readonly WorkerThreads _linking = new("kv-graph", Math.Max(1, Environment.ProcessorCount / 2));
    private readonly GraphFolder? _graphs;
    private readonly SearchService _service;

    // Set by any thread.
    private bool _isTurnQueued;

    public SearchDriver(CommandParts commands, IActorRef store, FileDisk? disk, Action<string> warn)
    {
        _graphs = disk is null ? null : new(disk.Folder, () => disk.FreeBytes, warn);
        (_reminder, _service) = (new(store, SearchTurn.Instance), new(commands, new Host(this)));
    }

    public ISearch Service => _service;

    public void Tick() => _service.Tick();

    public void RunTurn()
    {
        Interlocked.Exchange(ref _isTurnQueued, false);
        _service.RunTurn();
    }

    public void CloseFiles() => _graphs?.Close();

    public void Dispose()
    {
        _service.Dispose();
        _queries.Dispose();
        _indexing.Dispose();
        _linking.Dispose();
    }

    private sealed class Host(SearchDriver driver) : ISearchHost
    {
        public IGraphStore? Graphs => driver._graphs;

        public void OffloadGraphWork(Action work) => driver._linking.Run(work + RequestTurn);

        public void Offload(Action work, bool isIndexing) =>
            (isIndexing ? driver._indexing : driver._queries).Run(work + RequestTurn);

        public void RequestTurn()
        {
            if (!Interlocked.Exchange(ref driver._isTurnQueued, true))
                driver._reminder.TellAtEndOfRound();
        }
    }
}

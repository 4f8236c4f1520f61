using KvStore.Commands.Execution;
using KvStore.Node.Polling;
using KvStore.Search;
using KvStore.Search.Jobs;

namespace KvStore.Node.Search;

/// <summary>The store to itself: search has work. If this is lost, the next tick does it.</summary>
internal sealed record SearchTurn : INoSerializationVerificationNeeded
{
    public static readonly SearchTurn Instance = new();
}

/// <summary>
/// Gives search its threads and its turns. Only this class names types of KvStore.Search, so a node without an index
/// never loads that assembly.
/// </summary>
internal sealed class SearchDriver : IDisposable
{
    private readonly Reminder _reminder;

    // Two at least, so that one long query does not hold up the others.
    private readonly WorkerThreads _queries = new("kv-query", Math.Max(2, Environment.ProcessorCount - 1));
    private readonly WorkerThreads _indexing = new("kv-index", Math.Max(1, Environment.ProcessorCount / 2));
    private readonly SearchService _service;

    // Set by any thread.
    private bool _isTurnQueued;

    public SearchDriver(CommandParts commands, IActorRef store) =>
        (_reminder, _service) = (new(store, SearchTurn.Instance), new(commands, new Host(this)));

    public ISearch Service => _service;

    public void Tick() => _service.Tick();

    public void RunTurn()
    {
        Interlocked.Exchange(ref _isTurnQueued, false);
        _service.RunTurn();
    }

    public void Dispose()
    {
        _service.Dispose();
        _queries.Dispose();
        _indexing.Dispose();
    }

    private sealed class Host(SearchDriver driver) : ISearchHost
    {
        public void Offload(Action work, bool isIndexing) =>
            (isIndexing ? driver._indexing : driver._queries).Run(work + RequestTurn);

        public void RequestTurn()
        {
            if (!Interlocked.Exchange(ref driver._isTurnQueued, true))
                driver._reminder.TellAtEndOfRound();
        }
    }
}

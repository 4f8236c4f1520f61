using KvStore.Search.Jobs;

namespace KvStore.Search.Tests.Queries;

/// <summary>The search of one node, whose jobs and turns run only when the test says so.</summary>
internal sealed class ManualHost : ISearchHost
{
    private readonly TestHost _node;
    private readonly List<(Action Work, Func<bool> IsHeld)> _jobs = [];
    private bool _wantsTurn;

    public ManualHost(TestHost node, MemoryGraphStore? saved = null)
    {
        Saved = saved ?? new();
        (_node, Service) = (node, new(node.Store.Parts, this));
        node.Store.Parts.Search = new(Service);
    }

    public SearchService Service { get; }

    public bool HoldsIndexing { get; set; }

    public bool HoldsQueries { get; set; }

    public bool HoldsGraphs { get; set; }

    public MemoryGraphStore Saved { get; }

    IGraphStore ISearchHost.Graphs => Saved;

    public void Offload(Action work, bool isIndexing) =>
        _jobs.Add((work, () => isIndexing ? HoldsIndexing : HoldsQueries));

    public void OffloadGraphWork(Action work) => _jobs.Add((work, () => HoldsGraphs));

    public void RequestTurn() => _wantsTurn = true;

    public void Tick(long passedMs)
    {
        _node.Store.Time.Advance(TimeSpan.FromMilliseconds(passedMs));
        _node.Store.ServerInfo.Loading = !_node.Replica.Ready;
        _node.Turn(Service.Tick);
        _node.Store.Parts.ObserveIndexes();
    }

    /// <summary>Runs one job or turn; false if there is none.</summary>
    public bool TryStep(Random random)
    {
        var ready = _jobs.FindAll(static job => !job.IsHeld());
        if (_wantsTurn && random.Next(ready.Count + 1) == 0)
        {
            _wantsTurn = false;
            _node.Turn(Service.RunTurn);
            return true;
        }

        if (ready.Count == 0)
            return false;
        var next = ready[random.Next(ready.Count)];
        _jobs.Remove(next);
        next.Work();
        return _wantsTurn = true;
    }
}

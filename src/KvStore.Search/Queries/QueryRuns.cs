using KvStore.Search.Jobs;
using KvStore.Search.Model;

namespace KvStore.Search.Queries;

/// <summary>The queries that wait for a later turn: at most one for each connection.</summary>
internal sealed class QueryRuns(ISearchHost host, TimeProvider time)
{
    /// <summary>No further query is resumed in a turn that has taken this long.</summary>
    private static readonly TimeSpan LongestTurn = TimeSpan.FromMilliseconds(5);

    private readonly Queue<QueryRun> _waiting = new();
    private long _turns;

    /// <summary>About a millisecond, for which other clients wait.</summary>
    public int StepsPerSlice { get; set; } = 50_000;

    /// <summary>The matches that a scan takes from an index at a time, before writes are indexed again.</summary>
    public int HitsPerPage { get; set; } = 4096;

    public ISearchHost Host => host;

    public TimeProvider Time => time;

    public QueryMemory Memory { get; } = new();

    public void Add(QueryRun run) => _waiting.Enqueue(run);

    public Until NextTurn()
    {
        var turn = _turns;
        host.RequestTurn();
        return () => _turns > turn;
    }

    public void Resume()
    {
        _turns++;
        var (began, left) = (time.GetTimestamp(), _waiting.Count);
        for (; left > 0 && time.GetElapsedTime(began) < LongestTurn; left--)
        {
            var run = _waiting.Dequeue();
            run.Resume();
            if (!run.IsOver)
                _waiting.Enqueue(run);
        }

        if (left > 0)
            host.RequestTurn();
    }

    public void EndAll()
    {
        while (_waiting.TryDequeue(out var run))
            run.End(error: null);
    }
}

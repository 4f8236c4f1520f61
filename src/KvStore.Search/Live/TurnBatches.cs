using KvStore.Search.Jobs;

namespace KvStore.Search.Live;

/// <summary>Gathers the batches of one turn, so that a thousand small ones wake another thread only once.</summary>
internal sealed class TurnBatches(ISearchHost host)
{
    /// <summary>Batches that were this cheap to read are applied faster than another thread wakes up.</summary>
    private const int InlineSteps = 1_000;

    /// <summary>Batches of this size are worth a thread of their own.</summary>
    private const int StepsPerThread = 10_000;

    private Action? _gathered;
    private long _inlineSteps;
    private long _gatheredSteps;

    /// <summary>Runs a batch now, or after <see cref="Flush"/> at the latest.</summary>
    public void Add(Job batch, long steps)
    {
        if (_inlineSteps + steps <= InlineSteps)
        {
            _inlineSteps += steps;
            batch.Run();
            return;
        }

        _gathered += batch.Run;
        if ((_gatheredSteps += steps) >= StepsPerThread)
            Flush();
    }

    public void Flush()
    {
        if (_gathered is not null)
            host.Offload(_gathered, isIndexing: true);
        (_gathered, _inlineSteps, _gatheredSteps) = (null, 0, 0);
    }
}

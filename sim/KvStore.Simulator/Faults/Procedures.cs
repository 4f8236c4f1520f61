using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Faults;

/// <summary>Runs procedures of several steps, one at a time. Each yields the conditions that it waits for.</summary>
internal sealed class Procedures(EventQueue queue)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private readonly Queue<IEnumerator<Func<bool>>> _waiting = new();

    public bool Begin(IEnumerable<Func<bool>> steps)
    {
        _waiting.Enqueue(steps.GetEnumerator());
        if (_waiting.Count == 1)
            Continue(static () => true);
        return true;
    }

    public Func<bool> After(TimeSpan delay)
    {
        var end = queue.Now + delay;
        return () => queue.Now >= end;
    }

    private void Continue(Func<bool> condition)
    {
        while (_waiting.TryPeek(out var steps) && condition())
        {
            var hasMore = steps.MoveNext();
            condition = hasMore ? steps.Current : static () => true;
            if (!hasMore)
                _waiting.Dequeue().Dispose();
        }
        if (_waiting.Count > 0)
            queue.After(Interval, () => Continue(condition));
    }
}

using KvStore.Core.Log;

namespace KvStore.Node.Log;

/// <summary>Gives the disk one request about history at a time, so that a sync waits for at most one.</summary>
internal sealed class HistoryQueue(IDisk disk)
{
    private readonly Queue<(HistoryRequest Request, Action<Exception?> End)> _waiting = [];

    /// <summary>Its users bound this.</summary>
    public int Count => _waiting.Count;

    /// <summary>Runs work on the disk's thread, and then reports its error, if any, on the store's turn.</summary>
    public void Add(Action<IHistoryFolder> work, Action<Exception?> end)
    {
        _waiting.Enqueue((new(work), end));
        if (_waiting.Count == 1)
            disk.Submit(_waiting.Peek().Request);
    }

    /// <summary>Takes the completion of its request.</summary>
    public void OnDone(Exception? error)
    {
        var (_, end) = _waiting.Dequeue();
        if (_waiting.TryPeek(out var next))
            disk.Submit(next.Request);
        end(error);
    }
}

using System.Collections.Concurrent;

namespace KvStore.Engine.Dispatch;

/// <summary>Runs actions on the <see cref="NodeThreads"/>, one at a time and in order. Thread-safe.</summary>
internal sealed class SerialQueue : IThreadPoolWorkItem
{
    private readonly ConcurrentQueue<Action> _actions = new();
    private int _count;

    /// <summary>The unfinished actions. Callers must bound it.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>Queues an action, which must not throw.</summary>
    public void Post(Action action)
    {
        _actions.Enqueue(action);
        if (Interlocked.Increment(ref _count) == 1)
            NodeThreads.Post(this);
    }

    void IThreadPoolWorkItem.Execute()
    {
        if (_actions.TryDequeue(out var action))
            action();
        if (Interlocked.Decrement(ref _count) > 0)
            NodeThreads.Post(this);
    }
}

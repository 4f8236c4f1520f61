using System.Globalization;
using System.Runtime.InteropServices;

namespace KvStore.Node.Search;

/// <summary>
/// Threads for long computations, which would delay the cluster's heartbeats in the thread pool. They start when they
/// are needed. Each connection, index and graph queues one item at a time.
/// </summary>
internal sealed partial class WorkerThreads(string name, int maxThreads) : IDisposable
{
    /// <summary>A third of a normal thread's share of a busy processor, so that clients' commands go first.</summary>
    private const int Niceness = 5;

    // Its monitor guards all fields.
    private readonly Queue<Action> _queue = new();
    private int _threads;
    private int _idle;
    private bool _isDisposed;

    public void Run(Action work)
    {
        lock (_queue)
        {
            _queue.Enqueue(work);
            Monitor.Pulse(_queue);
            if (_queue.Count <= _idle || _threads == maxThreads)
                return;
            _threads++;
        }

        new Thread(Work) { Name = name, IsBackground = true, Priority = ThreadPriority.BelowNormal }
            .UnsafeStart();
    }

    /// <summary>Has the threads end once the queue is empty.</summary>
    public void Dispose()
    {
        lock (_queue)
        {
            _isDisposed = true;
            Monitor.PulseAll(_queue);
        }
    }

    [LibraryImport("libc", EntryPoint = "nice")]
    private static partial int Nice(int increment);

    private void Work()
    {
        // Linux ignores Thread.Priority, but has a nice value for each thread.
        if (OperatingSystem.IsLinux())
            _ = Nice(Niceness);
        CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
        while (RunNext())
        {
        }
    }

    private bool RunNext()
    {
        Action? work;
        lock (_queue)
        {
            _idle++;
            while (!_queue.TryDequeue(out work) && !_isDisposed)
                Monitor.Wait(_queue);
            _idle--;
        }

        work?.Invoke();
        return work is not null;
    }
}

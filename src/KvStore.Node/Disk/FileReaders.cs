using KvStore.Core.Log;

namespace KvStore.Node.Disk;

/// <summary>
/// Carries out reads side by side, on threads that begin when they are needed. A disk needs many reads at a time for
/// its full rate, and they must not queue behind a sync.
/// </summary>
internal sealed class FileReaders(Action<DiskRequest> carryOut)
{
    private const int MaxThreads = 32;
    private const int StackBytes = 256 * 1024;

    // All are guarded by the queue's monitor. The owner bounds its reads.
    private readonly Queue<ReadFile> _reads = [];
    private int _threads;
    private int _idle;
    private bool _isClosed;

    public void Submit(ReadFile read)
    {
        lock (_reads)
        {
            _reads.Enqueue(read);
            Monitor.Pulse(_reads);
            if (_reads.Count <= _idle || _threads == MaxThreads)
                return;
            _threads++;
        }
        new Thread(Run, StackBytes) { Name = "kv-read", IsBackground = true }.Start();
    }

    /// <summary>Lets the threads end. Reads that have not begun are dropped.</summary>
    public void Close()
    {
        lock (_reads)
        {
            _isClosed = true;
            Monitor.PulseAll(_reads);
        }
    }

    private void Run()
    {
        while (Take() is { } read)
            carryOut(read);
    }

    private ReadFile? Take()
    {
        lock (_reads)
        {
            for (_idle++; _reads.Count == 0 && !_isClosed;)
                Monitor.Wait(_reads);
            _idle--;
            return _isClosed ? null : _reads.Dequeue();
        }
    }
}

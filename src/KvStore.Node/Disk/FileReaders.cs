using KvStore.Core.Log;

namespace KvStore.Node.Disk;

/// <summary>
/// Carries out reads side by side, on threads that begin when they are needed. A disk needs many reads at a time for
/// its full rate, and they must not queue behind a sync.
/// </summary>
/// <remarks>
/// Waking a thread costs more than a read. So on Linux one thread takes all that wait, has the kernel begin them, and
/// then collects them. Unlike io_uring, that needs no permission in a container. Elsewhere each read has a thread.
/// A read may hang, as on a bad sector. If the others make no progress behind it, a new thread takes them over.
/// </remarks>
internal sealed class FileReaders(Action<DiskRequest> carryOut, TimeProvider time)
{
    private const int StackBytes = 256 * 1024;

    /// <summary>Reads that are no further apart become one request of the disk.</summary>
    private const int MaxGapBytes = 4_096;

    /// <summary>With so many threads stuck in reads the whole disk hangs, and more would not help.</summary>
    private const int MaxReplacedThreads = 32;

    /// <summary>Many times a read of a disk that seeks.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    private static readonly (int Threads, int Batch) Limits = OperatingSystem.IsLinux() ? (1, 64) : (16, 1);

    // All are guarded by the first queue's monitor. The owner bounds its reads.
    private readonly Queue<ReadFile> _reads = [];
    private readonly Queue<ReadFile> _begun = [];
    private int _threads;
    private int _idle;
    private bool _isClosed;

    // A thread of an earlier generation has been replaced, and ends after its read.
    private int _generation;
    private int _replaced;

    // It runs only while reads wait.
    private ITimer? _check;
    private bool _hasProgressed;

    public void Submit(ReadFile read)
    {
        lock (_reads)
        {
            if (_isClosed)
                return;
            _reads.Enqueue(read);
            _check ??= time.CreateTimer(Check, state: null, CheckInterval, CheckInterval);
            // The thread that was woken for an earlier one takes this too.
            if ((_reads.Count - 1) % Limits.Batch != 0)
                return;
            if (_idle == 0 && _threads < Limits.Threads)
            {
                StartThread();
                return;
            }
            _idle = Math.Max(_idle - 1, 0);
            Monitor.Pulse(_reads);
        }
    }

    /// <summary>Lets the threads end. Reads that have not begun are dropped.</summary>
    public void Close()
    {
        lock (_reads)
        {
            _isClosed = true;
            _check?.Dispose();
            Monitor.PulseAll(_reads);
        }
    }

    private static void Begin(List<ReadFile> batch)
    {
        for (var i = 0; i < batch.Count;)
        {
            var (first, end) = (batch[i], batch[i].Offset);
            while (i < batch.Count && batch[i].File == first.File && batch[i].Offset - end is >= 0 and <= MaxGapBytes)
                end = batch[i].Offset + batch[i++].Destination.Length;
            (first.File as OpenFile)?.BeginRead(first.Offset, end - first.Offset);
        }
    }

    private void StartThread()
    {
        var generation = _generation;
        _threads++;
        new Thread(() => Run(generation), StackBytes) { Name = "kv-read", IsBackground = true }.Start();
    }

    private void Check(object? state)
    {
        lock (_reads)
        {
            if (_isClosed || _reads.Count + _begun.Count == 0)
            {
                _check?.Dispose();
                _check = null;
            }
            else if (!_hasProgressed && _idle == 0 && _replaced + _threads <= MaxReplacedThreads)
            {
                (_replaced, _threads, _generation) = (_replaced + _threads, 0, _generation + 1);
                StartThread();
            }
            _hasProgressed = false;
        }
    }

    private void Run(int generation)
    {
        for (List<ReadFile> batch = []; Take(generation, batch) is { } read; batch.Clear())
        {
            if (batch.Count > 1)
                Begin(batch);
            carryOut(read);
        }
    }

    // Returns the next read, or null if the thread must end. The first read of a batch comes with that batch.
    private ReadFile? Take(int generation, List<ReadFile> batch)
    {
        lock (_reads)
        {
            while (_reads.Count + _begun.Count == 0 && !_isClosed && generation == _generation)
            {
                _idle++;
                Monitor.Wait(_reads);
            }
            if (_isClosed || generation != _generation)
            {
                _replaced--;
                return null;
            }
            _hasProgressed = true;
            if (_begun.TryDequeue(out var next))
                return next;
            while (batch.Count < Limits.Batch && _reads.TryDequeue(out var read))
            {
                batch.Add(read);
                _begun.Enqueue(read);
            }
            return _begun.Dequeue();
        }
    }
}

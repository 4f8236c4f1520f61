using KvStore.Core.Log;

namespace KvStore.Node.Disk;

/// <summary>
/// Carries out reads side by side, on threads that begin when they are needed. A disk needs many reads at a time for
/// its full rate, and they must not queue behind a sync.
/// </summary>
/// <remarks>
/// Waking a thread costs more than a read. So on Linux one thread takes all that wait, has the kernel begin them, and
/// then collects them. Unlike io_uring, that needs no permission in a container. Elsewhere each read has a thread.
/// </remarks>
internal sealed class FileReaders(Action<DiskRequest> carryOut)
{
    private const int StackBytes = 256 * 1024;

    /// <summary>Reads that are no further apart become one request of the disk.</summary>
    private const int MaxGapBytes = 4_096;

    private static readonly (int Threads, int Batch) Limits = OperatingSystem.IsLinux() ? (1, 64) : (16, 1);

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
            // The thread that was woken for an earlier one takes this too.
            if ((_reads.Count - 1) % Limits.Batch != 0)
                return;
            if (_idle > 0 || _threads == Limits.Threads)
            {
                _idle = Math.Max(_idle - 1, 0);
                Monitor.Pulse(_reads);
                return;
            }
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

    private void Run()
    {
        for (List<ReadFile> batch = []; TryTake(batch); batch.Clear())
        {
            if (batch.Count > 1)
                Begin(batch);
            foreach (var read in batch)
                carryOut(read);
        }
    }

    private bool TryTake(List<ReadFile> batch)
    {
        lock (_reads)
        {
            while (_reads.Count == 0 && !_isClosed)
            {
                _idle++;
                Monitor.Wait(_reads);
            }
            while (batch.Count < Limits.Batch && _reads.TryDequeue(out var read))
                batch.Add(read);
            return !_isClosed;
        }
    }
}

using System.Runtime.ExceptionServices;

namespace KvStore.Search.Jobs;

/// <summary>Work that runs once, on the first thread that gets to it.</summary>
internal sealed class Job(Action work)
{
    private readonly Lock _running = new();
    private volatile bool _isDone;

    public bool IsDone => _isDone;

    /// <summary>Valid once it is done.</summary>
    public Exception? Error { get; private set; }

    /// <summary>Does the work, or waits for the thread that is doing it.</summary>
    public void Run()
    {
        lock (_running)
        {
            if (_isDone)
                return;
            try
            {
                work();
            }
            catch (Exception error)
            {
                Error = error;
            }

            _isDone = true;
        }
    }

    public void ThrowIfFailed()
    {
        if (Error is not null)
            ExceptionDispatchInfo.Throw(Error);
    }
}

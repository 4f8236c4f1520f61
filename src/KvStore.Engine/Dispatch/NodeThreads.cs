namespace KvStore.Engine.Dispatch;

// The threads of a node, so that heartbeats never wait for a long command:
//   kv-loop      the store, clients' actors and sockets, and peers' data connections; without epoll, the workers do
//   kv-control   connects, accepts and peers' control connections
//   kv-worker    this pool: the other actors, Akka's own, and TLS handshakes
//   kv-timers    the scheduler and the transport's timeouts
//   kv-disk      syncs and other slow file operations

/// <summary>
/// The thread pool of all nodes in the process. .NET's belongs to the application, which may block it for seconds, and
/// a node that is silent for so long loses its peers. Threads start on demand and end when idle. Thread-safe.
/// </summary>
internal static class NodeThreads
{
    /// <summary>Far more than the actors that block while Akka starts many systems at once.</summary>
    private const int MaxThreads = 1024;

    /// <summary>Beyond this many, a thread is added only after no work has started for <see cref="Stall"/>.</summary>
    private static readonly int UsualThreads = Math.Max(4, Environment.ProcessorCount);

    private static readonly TimeSpan Stall = TimeSpan.FromMilliseconds(50);

    /// <summary>Longer than the period of heartbeats, so that a quiet node starts no threads.</summary>
    private static readonly TimeSpan MaxIdle = TimeSpan.FromSeconds(2);

    // Guards all fields.
    private static readonly Lock Gate = new();

    // A mailbox or a connection is queued at most once, so their number bounds it.
    private static readonly Queue<IThreadPoolWorkItem> Queued = new();

    // The last one is woken first, so that surplus threads end.
    private static readonly List<ManualResetEventSlim> Idle = [];
    private static int s_threads;
    private static bool s_isCheckDue;
    private static bool s_hasProgressed;

    // One thread is woken at a time, and wakes the next if work is left. A burst of short items thus takes few.
    private static bool s_isWaking;

    /// <summary>Runs work, which must not throw.</summary>
    public static void Post(IThreadPoolWorkItem work)
    {
        lock (Gate)
            Queued.Enqueue(work);
        WakeOne();
    }

    /// <summary>Continues on one of these threads when a task has ended, or the token is cancelled.</summary>
    public static ThreadSwitch After(Task task, CancellationToken cancellation = default) =>
        new(task, Post, cancellation);

    private static void WakeOne(bool isStalled = false)
    {
        ManualResetEventSlim? sleeper = null;
        lock (Gate)
        {
            if (s_isWaking || Queued.Count == 0 || (Idle.Count == 0 && s_threads == MaxThreads))
                return;
            if (Idle.Count == 0 && s_threads >= UsualThreads && !isStalled)
            {
                CheckLater();
                return;
            }
            s_isWaking = true;
            if (Idle.Count == 0)
            {
                s_threads++;
            }
            else
            {
                sleeper = Idle[^1];
                Idle.RemoveAt(Idle.Count - 1);
            }
        }
        if (sleeper is null)
            Start();
        else
            sleeper.Set();
    }

    private static void CheckLater()
    {
        if (s_isCheckDue)
            return;
        (s_isCheckDue, s_hasProgressed) = (true, false);
        TimerThread.Shared.Start(Stall, period: null, static () =>
        {
            bool isStalled;
            lock (Gate)
                (s_isCheckDue, isStalled) = (false, !s_hasProgressed);
            WakeOne(isStalled);
        });
    }

    private static void Start()
    {
        try
        {
            new Thread(Run) { IsBackground = true, Name = "kv-worker" }.UnsafeStart();
        }
        catch (Exception error) when (error is OutOfMemoryException or ThreadStartException)
        {
            // The system has no thread to give. A running one takes the work, or the next post tries again.
            lock (Gate)
                (s_threads, s_isWaking) = (s_threads - 1, false);
        }
    }

    private static void Run()
    {
        // Spinning would take time from the store's loop.
        var signal = new ManualResetEventSlim(initialState: false, spinCount: 0);
        var clean = ExecutionContext.Capture()!;
        do
        {
            for (var wasWoken = true; TryRunOne(signal, wasWoken); wasWoken = false)
                ExecutionContext.Restore(clean);
        }
        while (Sleep(signal));
    }

    private static bool TryRunOne(ManualResetEventSlim signal, bool wasWoken)
    {
        IThreadPoolWorkItem? work;
        lock (Gate)
        {
            s_isWaking &= !wasWoken;
            s_hasProgressed = true;
            if (!Queued.TryDequeue(out work))
            {
                Idle.Add(signal);
                return false;
            }
        }
        if (wasWoken)
            WakeOne();
        work.Execute();
        return true;
    }

    // False if the thread is no longer needed.
    private static bool Sleep(ManualResetEventSlim signal)
    {
        while (!signal.Wait(MaxIdle))
        {
            lock (Gate)
            {
                if (!Idle.Remove(signal))
                    continue;
                s_threads--;
                return false;
            }
        }
        signal.Reset();
        return true;
    }
}

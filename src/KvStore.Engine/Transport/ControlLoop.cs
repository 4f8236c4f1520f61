using KvStore.Engine.Dispatch;
using KvStore.Loop;

namespace KvStore.Engine.Transport;

// An application may block the .NET thread pool for seconds, so the transport must not depend on it. Much of .NET uses
// that pool implicitly. Use these replacements:
// * PolledSockets and PolledStream instead of a socket's asynchronous methods;
// * a write for each TLS record, with a wait for PolledStream.Drained in between, instead of a large write to
//   SslStream;
// * Deadline and ControlLoop.DelayAsync instead of CancelAfter and Task.Delay;
// * ControlLoop.WaitAsync and NodeThreads.After instead of awaiting a task that another thread completes;
// * HostNames instead of Dns.
//
// SharedProcessTests blocks the pool, and requires three nodes with TLS to commit and to reconnect. Akka.NET itself
// needs the pool to start and terminate an actor system. It also awaits each new association, which .NET continues on
// the pool if the association completes just as that wait begins.
//
// Without epoll, the store runs on the workers, and this loop waits for all peer sockets with Socket.Select.

/// <summary>
/// The thread that opens, accepts and closes a node's peer connections, and reads the control connections. It waits for
/// neither the store nor the .NET thread pool, and exists while any <see cref="RunAsync(Func{Task})"/> runs.
/// </summary>
/// <remarks>
/// Code on it may await its own methods and polled streams directly, since they complete on the same thread. Any other
/// task must go through <see cref="WaitAsync(Task, CancellationToken)"/>, or the code would continue elsewhere.
/// </remarks>
/// <param name="usesEpoll">False for the poller that every system has.</param>
/// <param name="onError">Told what code on the loop has thrown.</param>
internal sealed class ControlLoop(bool usesEpoll, Action<Exception> onError)
{
    private readonly Lock _gate = new();
    private volatile PollLoop? _loop;
    private int _running;

    /// <summary>The caller's loop.</summary>
    public static PollLoop Current =>
        PollLoop.Current ?? throw new InvalidOperationException("A peer connection has left its control loop.");

    public bool IsCurrent => PollLoop.Current is { } loop && loop == _loop;

    /// <summary>Waits for a task to end in any way; false if the token is cancelled first.</summary>
    public static async Task<bool> WaitAsync(Task task, CancellationToken cancellation)
    {
        if (!task.IsCompleted)
            await new ThreadSwitch(task, Current.Post, cancellation);
        return task.IsCompleted;
    }

    /// <summary>Waits for a task to end in any way; false after the timeout, or if the token is cancelled.</summary>
    public static async Task<bool> WaitAsync(Task task, TimeSpan timeout, CancellationToken cancellation)
    {
        using var deadline = new Deadline(timeout, cancellation);
        return await WaitAsync(task, deadline.Token);
    }

    /// <summary>Waits for a task's result.</summary>
    /// <exception cref="OperationCanceledException">The token is cancelled first.</exception>
    public static async Task<T> ResultAsync<T>(Task<T> task, CancellationToken cancellation) =>
        await WaitAsync(task, cancellation) ? await task : throw new OperationCanceledException(cancellation);

    /// <summary>Waits for that time, or until the token is cancelled.</summary>
    public static Task DelayAsync(TimeSpan time, CancellationToken cancellation) =>
        WaitAsync(new TaskCompletionSource().Task, time, cancellation);

    /// <summary>
    /// Runs the steps of a handshake on worker threads, because validating a certificate may download its issuers. No
    /// thread is held while the peer is silent. The stream is closed if the handshake fails.
    /// </summary>
    public static async Task<T> HandshakeAsync<T>(PolledStream stream, Func<Task<T>> handshake)
    {
        // If a read completed while the previous step was still starting to await it, .NET would continue on its pool.
        var steps = new SerialQueue();
        stream.Borrower = steps.Post;
        var running = RunStepsAsync();
        await WaitAsync(running, CancellationToken.None);
        stream.Borrower = null;
        if (!running.IsCompletedSuccessfully)
            await stream.DisposeAsync();
        return await running;

        async Task<T> RunStepsAsync()
        {
            await new ThreadSwitch(Task.CompletedTask, first => steps.Post(first.Execute), CancellationToken.None);
            return await handshake();
        }
    }

    /// <summary>Runs work on the loop, at once if the caller is there. Any thread.</summary>
    public Task RunAsync(Func<Task> work) => RunAsync(async () =>
    {
        await work();
        return true;
    });

    /// <inheritdoc cref="RunAsync(Func{Task})"/>
    public async Task<T> RunAsync<T>(Func<Task<T>> work)
    {
        PollLoop loop;
        lock (_gate)
        {
            loop = _loop ??= new PollLoop("kv-control", TimeProvider.System, onError, usesEpoll);
            _running++;
        }
        try
        {
            if (!IsCurrent)
                await new ThreadSwitch(Task.CompletedTask, loop.Post, CancellationToken.None);
            return await work();
        }
        finally
        {
            lock (_gate)
            {
                if (--_running == 0)
                {
                    _loop = null;
                    loop.Release();
                }
            }
        }
    }
}

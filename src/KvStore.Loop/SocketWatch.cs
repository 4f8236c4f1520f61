using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace KvStore.Loop;

/// <summary>
/// Lets one reader and one writer await that a socket is ready, and continue on a loop. The socket stays watched while
/// the reader waits again from there, so a read costs no call to change that.
/// </summary>
internal sealed class SocketWatch : IPolled, IThreadPoolWorkItem
{
    private readonly PollLoop _loop;
    private readonly Socket _socket;
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Set by any thread, which then has the loop look at them.
    private Action? _reader;
    private Action? _writer;
    private volatile bool _isInterrupted;
    private volatile bool _isClosing;
    private volatile IOException? _failure;

    // Used on the loop only.
    private PollEvents _watched;
    private long _name;

    public SocketWatch(PollLoop loop, Socket socket)
    {
        _loop = loop;
        _socket = socket;
        loop.Hold();
    }

    public PollLoop Loop => _loop;

    /// <summary>Whether a long pass of the loop resumes the reader in between, possibly without input.</summary>
    public bool IsUrgent { get; init; }

    /// <summary>Runs the continuations in place of the loop, if set.</summary>
    public Action<Action>? Borrower { get; set; }

    /// <summary>Waits until the socket is ready. The result is false if the wait was interrupted.</summary>
    /// <param name="events">Either <see cref="PollEvents.Read"/> or <see cref="PollEvents.Write"/>.</param>
    /// <param name="cancellation">Interrupts this wait, and all that follow.</param>
    /// <exception cref="IOException">The system refuses to watch the socket.</exception>
    public Wait Until(PollEvents events, CancellationToken cancellation) =>
        new(this, events, cancellation.UnsafeRegister(static watch => ((SocketWatch)watch!).Interrupt(), this));

    /// <summary>Calls an action on the loop, once, when the socket is ready or the wait is interrupted.</summary>
    public void When(PollEvents events, Action continuation)
    {
        Volatile.Write(ref events == PollEvents.Read ? ref _reader : ref _writer, continuation);
        _loop.Run(this);
    }

    /// <summary>False once the waits are interrupted.</summary>
    /// <exception cref="IOException">The system refuses to watch the socket.</exception>
    public bool GoesOn() => _failure is { } error ? throw new IOException(error.Message, error) : !_isInterrupted;

    /// <summary>Completes when the file may be closed: the system gives its descriptor to the next one.</summary>
    public Task CloseAsync()
    {
        _isInterrupted = true;
        _isClosing = true;
        _loop.Run(this);
        return _closed.Task;
    }

    /// <inheritdoc/>
    public void OnReady(PollEvents events)
    {
        // An error or a hang-up ends both waits.
        if (events != PollEvents.Read)
            Resume(ref _writer);
        if (events != PollEvents.Write)
            Resume(ref _reader);
        Execute();
    }

    /// <inheritdoc/>
    /// <remarks>Watches only for what is awaited: anything else would be reported for ever.</remarks>
    public void Execute()
    {
        if (_isInterrupted)
        {
            Resume(ref _writer);
            Resume(ref _reader);
        }
        var isClosing = _isClosing;
        Watch(isClosing
            ? PollEvents.None
            : (Volatile.Read(ref _reader) is null ? PollEvents.None : PollEvents.Read)
                | (Volatile.Read(ref _writer) is null ? PollEvents.None : PollEvents.Write));
        if (isClosing && _closed.TrySetResult())
            _loop.Release();
    }

    private void Resume(ref Action? waiter)
    {
        if (Interlocked.Exchange(ref waiter, null) is not { } continuation)
            return;
        if (Borrower is { } post)
            post(continuation);
        else
            continuation();
    }

    private void Interrupt()
    {
        _isInterrupted = true;
        _loop.Post(this);
    }

    private void Watch(PollEvents wanted)
    {
        if (wanted == _watched)
            return;
        try
        {
            Change(wanted);
        }
        catch (IOException error)
        {
            // An exception from OnCompleted would end the process, so the waiters get it.
            if (_failure is not null)
                return;
            _failure = error;
            Interrupt();
        }
    }

    private void Change(PollEvents wanted)
    {
        if (_watched == PollEvents.None)
            _name = _loop.Watch(_socket, wanted, this);
        else if (wanted == PollEvents.None)
            _loop.Forget(_socket, _name);
        else
            _loop.Change(_socket, wanted, _name);
        _watched = wanted;
    }

    /// <summary>The awaitable of <see cref="Until"/>. It goes through the loop even if the socket is ready.</summary>
    internal readonly struct Wait(SocketWatch watch, PollEvents events, CancellationTokenRegistration interruption)
        : INotifyCompletion
    {
        public bool IsCompleted => watch._isInterrupted;

        public Wait GetAwaiter() => this;

        public void OnCompleted(Action continuation) => watch.When(events, continuation);

        public bool GetResult()
        {
            interruption.Unregister();
            return watch.GoesOn();
        }
    }
}

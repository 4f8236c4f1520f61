using Akka.Dispatch;
using KvStore.Loop;

namespace KvStore.Engine.Dispatch;

/// <summary>
/// Runs mailboxes on the store's socket loop. A <em>resident</em> (the store) runs nowhere else. A <em>carrier</em>
/// (mediator, topics, remoting) runs here when it gets a message here, so a mutation travels from socket to socket on
/// one thread. Carriers always run before a resident continues: their mailboxes also carry heartbeats, which must not
/// wait for a long command.
/// </summary>
internal sealed class LoopTurns : IThreadPoolWorkItem
{
    [ThreadStatic]
    private static LoopTurns? t_current;

    // A mailbox is queued at most once, and so is a sender, so their number bounds these.
    private readonly Queue<IRunnable> _carriers = new();
    private readonly Queue<IThreadPoolWorkItem> _residents = new();
    private readonly List<IThreadPoolWorkItem> _sends = [];
    private IThreadPoolWorkItem? _resident;
    private bool _isInBatch;
    private bool _isCarrying;

    public LoopTurns(Action<Exception> onError)
    {
        Loop = new PollLoop("kv-loop", TimeProvider.System, onError);
        Loop.Post(this);
    }

    /// <summary>The instance of the calling thread; null on any thread but a store's loop.</summary>
    public static LoopTurns? Current => t_current;

    public PollLoop Loop { get; }

    /// <summary>Whether what is sent to peers now may wait for more. Used on the loop.</summary>
    public bool SendsMayWait { get; set; }

    /// <summary>Runs a resident: at once when called on an idle loop, else as soon as possible. Any thread.</summary>
    public void RunResident(IThreadPoolWorkItem mailbox)
    {
        // A mailbox that reschedules itself has used up its throughput, and waits until the sockets were served.
        if (t_current != this || ReferenceEquals(mailbox, _resident))
        {
            Loop.Post(new Posted(this, mailbox));
            return;
        }
        _residents.Enqueue(mailbox);
        if (BeginBatch())
            EndBatch();
    }

    /// <summary>Runs a carrier at once, or after the carrier that is running. Called on the loop.</summary>
    public void RunCarrier(IRunnable mailbox)
    {
        _carriers.Enqueue(mailbox);
        if (_isCarrying)
            return;
        var isOutermost = BeginBatch();
        _isCarrying = true;
        try
        {
            while (_carriers.TryDequeue(out var carrier))
                carrier.Run();
        }
        finally
        {
            _isCarrying = false;
            if (isOutermost)
                EndBatch();
        }
    }

    /// <summary>
    /// Holds residents and socket writes back, so that they handle several messages at once. Returns true to the one
    /// caller that must call <see cref="EndBatch"/>.
    /// </summary>
    public bool BeginBatch()
    {
        var wasInBatch = _isInBatch;
        _isInBatch = true;
        return !wasInBatch;
    }

    /// <summary>Runs the residents and the socket writes that were held back.</summary>
    public void EndBatch()
    {
        try
        {
            for (SendDeferred(); _residents.TryDequeue(out _resident); SendDeferred())
                _resident.Execute();
        }
        finally
        {
            (_resident, _isInBatch) = (null, false);
        }
    }

    /// <summary>
    /// Serves the sockets and the other residents once, from within a resident's turn. That resident is not entered
    /// again: its mailbox counts as scheduled, and only queues.
    /// </summary>
    public void ServeOthers()
    {
        var resident = _resident;
        try
        {
            EndBatch();
            Loop.ServeNested();
        }
        finally
        {
            (_resident, _isInBatch) = (resident, true);
        }
    }

    /// <summary>Defers a socket write to the end of the batch; false outside of one.</summary>
    public bool TryDefer(IThreadPoolWorkItem send)
    {
        if (_isInBatch)
            _sends.Add(send);
        return _isInBatch;
    }

    /// <summary>Moves a deferred socket write ahead of the others.</summary>
    public void SendFirst(IThreadPoolWorkItem send)
    {
        if (_sends.Remove(send))
            _sends.Insert(0, send);
    }

    /// <summary>Starts the deferred socket writes now.</summary>
    public void SendDeferred()
    {
        for (var i = 0; i < _sends.Count; i++)
            _sends[i].Execute();
        _sends.Clear();
    }

    void IThreadPoolWorkItem.Execute() => t_current = this;

    private sealed class Posted(LoopTurns turns, IThreadPoolWorkItem mailbox) : IThreadPoolWorkItem
    {
        public void Execute() => turns.RunResident(mailbox);
    }
}

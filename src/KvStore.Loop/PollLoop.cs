using System.Collections.Concurrent;
using System.Net.Sockets;

namespace KvStore.Loop;

/// <summary>
/// One thread that waits for sockets, and serves those that are ready in rounds. What they bring is handled on it one
/// behind the other, and what each would do alone is done once at the end of the round: one write to the log, one
/// message to the peers. The thread ends when its creator and every caller of <see cref="Hold"/> have released it.
/// </summary>
public sealed class PollLoop
{
    /// <summary>
    /// A round with something to do at its end does not go on for longer: those that came first wait for it.
    /// </summary>
    private static readonly TimeSpan MaxRound = TimeSpan.FromMicroseconds(500);

    /// <summary>Peers and posted work have a turn after this much of a pass over the ready sockets.</summary>
    internal static readonly TimeSpan MaxSlice = TimeSpan.FromMilliseconds(10);

    /// <summary>How long <see cref="AtPause"/> waits for a busy loop: a few round trips of a client.</summary>
    internal static readonly TimeSpan MaxWithoutPause = TimeSpan.FromMicroseconds(250);

    [ThreadStatic]
    private static PollLoop? t_current;

    private readonly IPoller _poller;
    private readonly Dictionary<long, IPolled> _watched = [];

    // The sockets of peers, which a request may cross several times.
    private readonly List<SocketWatch> _urgent = [];

    // A mailbox or a connection posts itself a few times at most before it is served, so their number bounds it.
    private readonly ConcurrentQueue<IThreadPoolWorkItem> _posted = new();
    private readonly List<IThreadPoolWorkItem> _ends = [];
    private readonly List<IThreadPoolWorkItem> _atPause = [];
    private readonly TimeProvider _time;
    private readonly Action<Exception> _onError;
    private readonly Spin _spin;
    private readonly Spin _roundSpin;
    private readonly Func<bool> _look;
    private long _lastName;
    private long _roundBegan;
    private long _pauseAwaitedAt;
    private bool _isRoundExtended;
    private int _found;

    // Set when ServeNested has overwritten the list of ready files. Those that are still ready are reported again.
    private bool _isReadyListStale;

    // 1 from before the loop looks for work the last time until its wait has ended: who posts then has to wake it.
    private int _isAsleep;

    // Changed by any thread.
    private int _holders = 1;

    /// <summary>Starts the thread.</summary>
    /// <param name="name">What tools call the thread.</param>
    /// <param name="time">For the length of a round; it has to go on by itself.</param>
    /// <param name="onError">Told what code on the loop has thrown; the loop goes on.</param>
    /// <param name="usesEpoll">False for a poller that every system has, but that is slow with many sockets.</param>
    /// <exception cref="IOException">The process has no file descriptors left.</exception>
    public PollLoop(string name, TimeProvider time, Action<Exception> onError, bool usesEpoll = true)
    {
        _poller = usesEpoll ? new Epoll() : new SelectPoller();
        _time = time;
        _spin = new Spin(time);
        _roundSpin = new Spin(time);
        _look = Look;
        _onError = onError;
        new Thread(Run) { IsBackground = true, Name = name }.UnsafeStart();
    }

    /// <summary>Whether this system has epoll.</summary>
    public static bool IsSupported => OperatingSystem.IsLinux();

    /// <summary>The loop on whose thread the caller runs; null on any other.</summary>
    public static PollLoop? Current => t_current;

    /// <summary>Rounds that had something to do at their end. Read by any thread.</summary>
    public long Rounds { get; private set; }

    /// <summary>Whether the loop asks again for a moment before it sleeps. Set by any thread.</summary>
    public bool Spins { get; set; }

    /// <summary>True while the work of <see cref="AtEndOfRound"/> runs. Read on the loop.</summary>
    public bool IsEndingRound { get; private set; }

    internal TimeProvider Time => _time;

    private bool IsHeld => Volatile.Read(ref _holders) > 0;

    /// <summary>Has something done on the loop. Any thread; what one posts is done in that order.</summary>
    public void Post(IThreadPoolWorkItem work)
    {
        _posted.Enqueue(work);
        if (Interlocked.Exchange(ref _isAsleep, 0) == 1)
            _poller.Wake();
    }

    /// <summary>Does something at once where the caller is on the loop, and else posts it.</summary>
    public void Run(IThreadPoolWorkItem work)
    {
        if (t_current == this)
            work.Execute();
        else
            Post(work);
    }

    /// <summary>
    /// Has something done when nothing more is ready, or the round has lasted long enough. Called on the loop.
    /// </summary>
    public void AtEndOfRound(IThreadPoolWorkItem work)
    {
        if (_ends.Count == 0)
            _roundBegan = _time.GetTimestamp();
        _ends.Add(work);
    }

    /// <summary>
    /// Has a loop that <see cref="Spins"/> wait a moment in this round if no socket is ready, so that more requests
    /// share the work at its end. Called on the loop.
    /// </summary>
    public void ExtendRound() => _isRoundExtended = true;

    /// <summary>Serves one round without waiting, from within work that holds the loop for long.</summary>
    public void ServeNested()
    {
        // An outer round that is ending still goes through its part of the list.
        var (wasEnding, first) = (IsEndingRound, IsEndingRound ? _ends.Count : 0);
        // Replies then leave at once.
        (IsEndingRound, _isReadyListStale) = (true, true);
        for (int i = 0, ready = _poller.Wait(timeoutMs: 0); i < ready; i++)
            Serve(i);
        ExecutePosted();
        var count = _ends.Count - first;
        for (var i = 0; i < count; i++)
            Execute(_ends[first + i]);
        _ends.RemoveRange(first, count);
        IsEndingRound = wasEnding;
        Pause();
    }

    /// <summary>Keeps the thread running until <see cref="Release"/>. Any thread, while another holds it.</summary>
    public void Hold() => Interlocked.Increment(ref _holders);

    /// <summary>After the last call the thread does what is posted, and ends. Any thread; does not wait.</summary>
    public void Release()
    {
        if (Interlocked.Decrement(ref _holders) == 0)
            _poller.Wake();
    }

    /// <summary>Watches a socket; called on the loop.</summary>
    /// <returns>The name by which it is changed and removed.</returns>
    public long Watch(Socket socket, PollEvents events, IPolled polled)
    {
        _poller.Add(socket, events, ++_lastName);
        _watched.Add(_lastName, polled);
        if (polled is SocketWatch { IsUrgent: true } watch)
            _urgent.Add(watch);
        return _lastName;
    }

    /// <summary>Watches a socket for something else; called on the loop.</summary>
    public void Change(Socket socket, PollEvents events, long name) => _poller.Change(socket, events, name);

    /// <summary>No longer watches a socket, which is still open; called on the loop.</summary>
    public void Forget(Socket socket, long name)
    {
        if (!_watched.Remove(name, out var polled))
            return;
        if (polled is SocketWatch { IsUrgent: true } watch)
            _urgent.Remove(watch);
        _poller.Remove(socket);
    }

    /// <summary>
    /// Has something done before the loop sleeps, or after <see cref="MaxWithoutPause"/>. Called on the loop, at most
    /// once for each socket until then.
    /// </summary>
    internal void AtPause(IThreadPoolWorkItem work)
    {
        if (_atPause.Count == 0)
            _pauseAwaitedAt = _time.GetTimestamp();
        _atPause.Add(work);
    }

    private void Run()
    {
        t_current = this;
        while (IsHeld || !_posted.IsEmpty || _ends.Count > 0)
        {
            var isIdle = _posted.IsEmpty && _ends.Count == 0;
            var hasMore = !isIdle && _isRoundExtended && Spins && _roundSpin.Until(_look);
            var ready = hasMore ? _found : isIdle ? Sleep() : _poller.Wait(timeoutMs: 0);
            ServeReady(ready);
            ExecutePosted();
            EndRound(isForced: ready == 0 && !hasMore);
        }
        _poller.Dispose();
    }

    private void ServeReady(int count)
    {
        _isReadyListStale = false;
        var (sliceBegan, slice) = (count > 1 ? _time.GetTimestamp() : 0, MaxSlice);
        for (var i = 0; i < count && !_isReadyListStale; i++)
        {
            Serve(i);
            EndRound(isForced: false);
            if (i + 1 == count || _time.GetElapsedTime(sliceBegan) < slice)
                continue;
            var began = _time.GetTimestamp();
            ServeUrgent();
            sliceBegan = _time.GetTimestamp();
            // The rest of the pass keeps at least half of the time.
            slice = TimeSpan.FromTicks(Math.Max(MaxSlice.Ticks, _time.GetElapsedTime(began, sliceBegan).Ticks));
        }
    }

    // Asking the poller would overwrite its list, so these sockets are simply tried.
    private void ServeUrgent()
    {
        foreach (var watch in _urgent.ToArray())
            Serve(watch, PollEvents.Read);
        ExecutePosted();
        EndRound(isForced: true);
    }

    private bool Look()
    {
        _found = _poller.Wait(timeoutMs: 0);
        return _found > 0 || !_posted.IsEmpty;
    }

    private int Sleep()
    {
        if (Spins && _spin.Until(_look))
            return _found;
        Pause();
        Interlocked.Exchange(ref _isAsleep, 1);
        var ready = _posted.IsEmpty && IsHeld ? _poller.Wait(timeoutMs: -1) : 0;
        Interlocked.Exchange(ref _isAsleep, 0);
        return ready;
    }

    private void Pause()
    {
        foreach (var work in _atPause)
            Execute(work);
        _atPause.Clear();
    }

    private void ExecutePosted()
    {
        // What posts itself again waits for the sockets.
        for (var left = _posted.Count; left > 0 && _posted.TryDequeue(out var work); left--)
            Execute(work);
    }

    private void Serve(int index)
    {
        // What was forgotten meanwhile has no name any more.
        if (_poller.Ready(index, out var name, out var events) && _watched.TryGetValue(name, out var polled))
            Serve(polled, events);
    }

    private void Serve(IPolled polled, PollEvents events)
    {
        try
        {
            polled.OnReady(events);
        }
        catch (Exception error)
        {
            _onError(error);
        }
    }

    private void EndRound(bool isForced)
    {
        if (_atPause.Count > 0 && _time.GetElapsedTime(_pauseAwaitedAt) >= MaxWithoutPause)
            Pause();
        if (_ends.Count == 0 || (!isForced && _time.GetElapsedTime(_roundBegan) < MaxRound))
            return;
        Rounds++;
        _isRoundExtended = false;
        // What is asked for meanwhile belongs to the next round.
        var count = _ends.Count;
        IsEndingRound = true;
        for (var i = 0; i < count; i++)
            Execute(_ends[i]);
        IsEndingRound = false;
        _ends.RemoveRange(0, count);
        _roundBegan = _time.GetTimestamp();
    }

    private void Execute(IThreadPoolWorkItem work)
    {
        try
        {
            work.Execute();
        }
        catch (Exception error)
        {
            _onError(error);
        }
    }
}

using System.Collections.Concurrent;
using KvStore.Core;
using KvStore.Core.Flow;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Node.Clients;

/// <summary>Why the node ends a connection by itself.</summary>
public enum EndReason
{
    /// <summary>It sent nothing for <c>kv.gateway.idle-timeout</c>.</summary>
    Idle,

    /// <summary>It did not take its replies within <c>kv.gateway.write-timeout</c>.</summary>
    Write,

    /// <summary>It did not take its messages, and too many waited for too long.</summary>
    Messages,

    /// <summary>What it had sent of a request did not fit beside what others had: <c>kv.limits.input</c>.</summary>
    Input,
}

/// <summary>
/// The connections there are, and what bounds them. The gateway adds and removes on its threads; the store reads for
/// CLIENT LIST and INFO, closes for CLIENT KILL, and changes the bounds for CONFIG SET.
/// </summary>
public sealed class ClientRegistry
{
    private readonly ConcurrentDictionary<long, ClientSession> _sessions = new();
    private readonly long[] _ended = new long[Enum.GetValues<EndReason>().Length];
    private long _received;
    private long _rejected;
    private int _open;
    private long _inputBytes;
    private long _peakInputBytes;
    private long _receivedBytes;
    private long _sentBytes;
    private int _maxClients = int.MaxValue;
    private long _idleTimeoutTicks;
    private volatile int _keepAliveSeconds = -1;
    private Action<long>? _close;
    private Func<bool> _needsLogin = static () => false;

    /// <summary>The keep-alive of new connections after CONFIG SET; null for the configured one. Any thread.</summary>
    internal int? KeepAliveSeconds
    {
        get => _keepAliveSeconds is >= 0 and var seconds ? seconds : null;
        set => _keepAliveSeconds = value ?? -1;
    }

    /// <summary>Where batches go during a long script.</summary>
    internal BusyInbox Busy { get; } = new();

    /// <summary>The budget for their input and replies.</summary>
    internal MemoryBudget Memory { get; init; } = new();

    /// <summary>A client within these limits may stall for any time.</summary>
    internal RequestLimits FramedLimits { get; init; } = RequestLimits.Default;

    /// <summary>How many there may be.</summary>
    public int MaxClients
    {
        get => Volatile.Read(ref _maxClients);
        set => Volatile.Write(ref _maxClients, value);
    }

    /// <summary>A connection that sends nothing for this long is closed; zero for never.</summary>
    public TimeSpan IdleTimeout
    {
        get => new(Volatile.Read(ref _idleTimeoutTicks));
        set => Volatile.Write(ref _idleTimeoutTicks, value.Ticks);
    }

    /// <summary>Whether a client has to log in before it may do anything. Called on any thread.</summary>
    public Func<bool> NeedsLogin
    {
        get => Volatile.Read(ref _needsLogin);
        set => Volatile.Write(ref _needsLogin, value);
    }

    /// <summary>How much all connections together may hold of requests that are not complete.</summary>
    public long MaxInputBytes { get; init; } = long.MaxValue;

    /// <summary>Ids count up from this.</summary>
    internal long IdBase { get; init; }

    /// <summary>How much they hold.</summary>
    public long InputBytes => Volatile.Read(ref _inputBytes);

    /// <summary>Connections accepted since the start, rejected ones included.</summary>
    public long Received => Volatile.Read(ref _received);

    /// <summary>Connections closed at once because there were too many.</summary>
    public long Rejected => Volatile.Read(ref _rejected);

    /// <summary>The sessions, in no order.</summary>
    public IReadOnlyCollection<ClientSession> Sessions => (IReadOnlyCollection<ClientSession>)_sessions.Values;

    /// <summary>Gives each process its own range of ids, one of a million. They stay below 2^53, for doubles.</summary>
    internal static long IdBaseOf(IncarnationId process) => (long)(process.Value % (1 << 20)) << 32;

    /// <summary>Counts a connection in; false when there are <see cref="MaxClients"/> already.</summary>
    public bool TryEnter(out long id)
    {
        id = IdBase + Interlocked.Increment(ref _received);
        if (Interlocked.Increment(ref _open) <= MaxClients)
            return true;
        Interlocked.Decrement(ref _open);
        Interlocked.Increment(ref _rejected);
        return false;
    }

    /// <summary>
    /// A connection holds more or, where it is negative, less; false when that is more than all of them may. For
    /// one that is spared the bound is twice as high, and so out of the others' reach.
    /// </summary>
    public bool TryHold(long more, bool isSpared = false)
    {
        var held = Interlocked.Add(ref _inputBytes, more);
        // Of two connections the lesser may win, which is near enough.
        if (held > Volatile.Read(ref _peakInputBytes))
            Volatile.Write(ref _peakInputBytes, held);
        return held / (isSpared ? 2 : 1) <= MaxInputBytes || more <= 0;
    }

    /// <summary>About the greatest <see cref="InputBytes"/> since the last call.</summary>
    public long TakePeakInputBytes() => Interlocked.Exchange(ref _peakInputBytes, InputBytes);

    /// <summary>Bytes of requests since the start.</summary>
    public long ReceivedBytes => Volatile.Read(ref _receivedBytes);

    /// <summary>Bytes of replies and messages since the start.</summary>
    public long SentBytes => Volatile.Read(ref _sentBytes);

    /// <summary>Counts what a client has sent.</summary>
    public void CountReceived(long bytes) => Interlocked.Add(ref _receivedBytes, bytes);

    /// <summary>Counts what a client is sent.</summary>
    public void CountSent(long bytes) => Interlocked.Add(ref _sentBytes, bytes);

    /// <summary>Counts a connection that the node ends by itself.</summary>
    public void CountEnded(EndReason reason) => Interlocked.Increment(ref _ended[(int)reason]);

    /// <summary>How many connections the node has ended for this reason.</summary>
    public long Ended(EndReason reason) => Volatile.Read(ref _ended[(int)reason]);

    /// <summary>Lists an HTTP request while it waits, until <see cref="Leave"/>.</summary>
    internal long List(Wait wait, string address, long nowMs)
    {
        var id = IdBase + Interlocked.Increment(ref _received);
        Interlocked.Increment(ref _open);
        Add(new(id, address, localAddress: "", nowMs) { Wait = wait });
        return id;
    }

    /// <summary>Lists a session that was counted in.</summary>
    public void Add(ClientSession session) => _sessions[session.Id] = session;

    /// <summary>
    /// Says how a connection is closed, by its id: from any thread, at once, and without waiting for anything.
    /// </summary>
    public void CloseWith(Action<long> close) => Volatile.Write(ref _close, close);

    /// <summary>
    /// Closes a connection, and takes its session off the list at once; it is counted out when it has ended. What of
    /// its requests was not executed yet will not be.
    /// </summary>
    public void Disconnect(ClientSession session)
    {
        ArgumentNullException.ThrowIfNull(session);
        if (_sessions.TryRemove(session.Id, out _))
            Volatile.Read(ref _close)?.Invoke(session.Id);
    }

    /// <summary>Counts a connection out, and takes its session off the list.</summary>
    public void Leave(long id)
    {
        _sessions.TryRemove(id, out _);
        Interlocked.Decrement(ref _open);
    }
}

namespace KvStore.Engine.Wire;

/// <summary>
/// What a transport has done since it began. Written by its connections, read by anyone, never reset.
/// </summary>
/// <param name="total">Also counts the traffic and the reconnects, where these counters are those of one peer.</param>
internal sealed class TransportCounters(TransportCounters? total = null)
{
    private long _framesIn;
    private long _framesOut;
    private long _bytesIn;
    private long _bytesOut;
    private long _sends;
    private long _dropped;
    private long _malformed;
    private long _refused;
    private long _handshakeTimeouts;
    private long _reconnects;
    private long _tlsFailures;
    private long _unassembled;

    /// <summary>Messages handed to the handler.</summary>
    public long FramesIn => Interlocked.Read(ref _framesIn);

    /// <summary>Messages handed to the operating system.</summary>
    public long FramesOut => Interlocked.Read(ref _framesOut);

    /// <summary>How often some were handed over.</summary>
    public long Sends => Interlocked.Read(ref _sends);

    public long BytesIn => Interlocked.Read(ref _bytesIn);

    public long BytesOut => Interlocked.Read(ref _bytesOut);

    /// <summary>
    /// Messages dropped here: the buffer was full, or the connection broke or was closed while they waited.
    /// </summary>
    public long Dropped => Interlocked.Read(ref _dropped);

    /// <summary>Connections closed because their bytes meant nothing.</summary>
    public long Malformed => Interlocked.Read(ref _malformed);

    /// <summary>Connections refused by either end, with a reason.</summary>
    public long Refused => Interlocked.Read(ref _refused);

    /// <summary>Inbound connections closed because no handshake came.</summary>
    public long HandshakeTimeouts => Interlocked.Read(ref _handshakeTimeouts);

    /// <summary>Outbound connections that replaced one that broke.</summary>
    public long Reconnects => Interlocked.Read(ref _reconnects);

    /// <summary>
    /// Connections that came to nothing because the two ends did not agree on TLS, or on a certificate.
    /// </summary>
    public long TlsFailures => Interlocked.Read(ref _tlsFailures);

    /// <summary>Large messages for which there was no room on arrival.</summary>
    public long Unassembled => Interlocked.Read(ref _unassembled);

    /// <summary>What half-arrived messages and frames hold now.</summary>
    public long ReassemblyBytes => Budgets.Sum(static budget => budget.HeldBytes);

    internal ReassemblyBudget[] Budgets { get; set; } = [];

    public void AddUnassembled() => Interlocked.Increment(ref _unassembled);

    public void AddTlsFailure() => Interlocked.Increment(ref _tlsFailures);

    public void AddIn(long frames, long bytes)
    {
        Interlocked.Add(ref _framesIn, frames);
        Interlocked.Add(ref _bytesIn, bytes);
        total?.AddIn(frames, bytes);
    }

    public void AddOut(long frames, long bytes)
    {
        Interlocked.Add(ref _framesOut, frames);
        Interlocked.Add(ref _bytesOut, bytes);
        Interlocked.Increment(ref _sends);
        total?.AddOut(frames, bytes);
    }

    public void AddDropped(long frames)
    {
        Interlocked.Add(ref _dropped, frames);
        total?.AddDropped(frames);
    }

    public void AddMalformed() => Interlocked.Increment(ref _malformed);

    public void AddRefused() => Interlocked.Increment(ref _refused);

    public void AddHandshakeTimeout() => Interlocked.Increment(ref _handshakeTimeouts);

    public void AddConnect(bool again)
    {
        if (again)
            Interlocked.Increment(ref _reconnects);
        total?.AddConnect(again);
    }
}

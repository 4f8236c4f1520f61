namespace KvStore.Serving.Forwarding.Links;

/// <summary>
/// Keeps a request that its caller has given up from running later, after a pause or a delay in the network. Each
/// segment of the callee carries its monotonic clock, and the caller echoes the latest reading. The callee writes only
/// until <see cref="LengthMs"/> after an echoed reading. The caller gives up only when it has heard nothing for as
/// long. So the clocks need equal rates, but no common origin.
/// </summary>
/// <param name="isCaller">Which end this is.</param>
/// <param name="nowMs">This node's monotonic clock.</param>
internal sealed class Lease(bool isCaller, Func<long> nowMs)
{
    /// <summary>Three heartbeats.</summary>
    public const long LengthMs = 1_500;

    /// <summary>A caller answers a heartbeat at once, which is about this much newer than its last echo.</summary>
    private const long EchoAfterMs = 400;

    /// <summary>A callee without a lease asks for one at most this often.</summary>
    private const long AskAgainMs = 100;

    private long _receivedMs;
    private long _sentMs;
    private long _heardAtMs = nowMs();

    /// <summary>On the callee: whether the caller still waits for its requests.</summary>
    public bool IsValid => _receivedMs > 0 && nowMs() < _receivedMs + LengthMs;

    /// <summary>On the caller: false if no request of the link can have run.</summary>
    public bool WasGranted => _sentMs > 0;

    /// <summary>On the caller: true if the callee's lease is over, unless it is renewed from now on.</summary>
    public bool HasRunOut => nowMs() >= _heardAtMs + LengthMs;

    /// <summary>True if a segment should leave now, even without a frame.</summary>
    public bool IsRenewalDue => isCaller ? IsEchoDue() : IsRequestDue();

    /// <summary>Takes in the reading of a segment that has arrived.</summary>
    public void Receive(long calleeMs) => (_receivedMs, _heardAtMs) = (Math.Max(_receivedMs, calleeMs), nowMs());

    /// <summary>Returns the reading for a segment that leaves now.</summary>
    public long Send() => _sentMs = isCaller ? _receivedMs : Math.Max(nowMs(), 1);

    private bool IsEchoDue()
    {
        if (_receivedMs <= 0)
            return false;
        return _sentMs == 0 || _receivedMs - _sentMs >= EchoAfterMs;
    }

    private bool IsRequestDue()
    {
        if (IsValid)
            return false;
        return _sentMs == 0 || nowMs() - _sentMs >= AskAgainMs;
    }
}

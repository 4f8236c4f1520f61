using KvStore.Engine.Dispatch;
using KvStore.Engine.Seam;
using KvStore.Engine.Wire;

namespace KvStore.Engine.Transport;

/// <summary>The settings, limits, counters and log that all connections of a node share. Any thread.</summary>
internal sealed class TransportContext
{
    /// <summary>Enough for an exception with the top of its stack.</summary>
    private const int MaxReasonChars = 1000;

    /// <summary>About a second of replication at full speed. A peer that lags by more catches up by backfill.</summary>
    private const int LeastQueueBytes = 32 * 1024 * 1024;

    private readonly QueuedLog _log;

    // Two gates, so that strangers at the port can't hide the trouble of a peer.
    private readonly LogGate _peerWarnings = new(TimeProvider.System);
    private readonly LogGate _callerWarnings = new(TimeProvider.System);

    /// <summary>Reads the settings, and the certificates that they name.</summary>
    /// <exception cref="ConfigurationException">A setting is out of range, or a certificate can't be used.</exception>
    public TransportContext(Config config, string systemName, ILoggingAdapter log)
    {
        _log = new QueuedLog(log, LogQueue);
        Peers = new PeerTraffic(Counters, _log);
        Settings = RemoteSettings.Read(config, systemName, uid: 0);
        MaxQueuedBytes = Math.Max(LeastQueueBytes, 2L * MaxMessageBytes);
        FrameBuffers = new ReassemblyBudget(Math.Max(Settings.MaxFrameBufferBytes, 2L * MaxMessageBytes));
        IsUntrustedMode = config.GetBoolean("akka.remote.untrusted-mode");
        Counters.Budgets = [FrameBuffers];
        Settings.Tls?.RenewalFailed = error =>
            _log.Warning("the renewed certificate can't be used, so the previous one stays: {0}", error.Message);
    }

    public TransportSettings Settings { get; }

    public int MaxMessageBytes => Settings.MaxMessageBytes;

    public bool IsUntrustedMode { get; }

    /// <summary>The most that may wait for one connection.</summary>
    public long MaxQueuedBytes { get; }

    /// <summary>Bounds the memory of frames that have arrived in part, over all connections.</summary>
    public ReassemblyBudget FrameBuffers { get; }

    public TransportCounters Counters { get; } = new();

    /// <summary>The lines that wait for the logger.</summary>
    public SerialQueue LogQueue { get; } = new();

    public PeerTraffic Peers { get; }

    /// <summary>Logs a line, unless another was logged a moment ago; false then.</summary>
    public bool WarnOfPeer(Address peer, string reason)
    {
        if (!_peerWarnings.TryPass(out var more))
            return false;
        _log.Warning("peer {0}:{1}: {2}{3}", peer.Host, peer.Port, OneLine(reason), more);
        return true;
    }

    public void WarnOfCaller(string caller, string reason)
    {
        if (_callerWarnings.TryPass(out var more))
            _log.Warning("refused a connection from {0}: {1}{2}", caller, OneLine(reason), more);
    }

    /// <summary>The counters, with two that only Akka's writer and reader know.</summary>
    public RemotingStatistics Statistics(long tooLarge, long undeliverable) => new()
    {
        MessagesIn = Counters.FramesIn,
        MessagesOut = Counters.FramesOut,
        Sends = Counters.Sends,
        BytesIn = Counters.BytesIn,
        BytesOut = Counters.BytesOut,
        Dropped = Counters.Dropped + tooLarge,
        TooLarge = tooLarge,
        IncompleteBytes = Counters.ReassemblyBytes,
        IncompleteDropped = Counters.Unassembled,
        Undeliverable = undeliverable,
        MalformedPeers = Counters.Malformed,
        RefusedPeers = Counters.Refused + Counters.HandshakeTimeouts + Counters.TlsFailures,
        Reconnects = Counters.Reconnects,
    };

    /// <summary>Counts a failed handshake by its cause.</summary>
    public void CountFailure(Exception error)
    {
        if (error is FormatException)
            Counters.AddMalformed();
        else if (error is TlsFailedException)
            Counters.AddTlsFailure();
        else
            Counters.AddRefused();
    }

    // A reason quotes what the other end has sent, which must not be able to forge log lines.
    private static string OneLine(string reason) =>
        string.Concat(reason.Take(MaxReasonChars).Select(static c => char.IsControl(c) ? ' ' : c));
}

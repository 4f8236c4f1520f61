using KvStore.Core;
using KvStore.Core.Flow;
using KvStore.Core.Replication.Messages;

namespace KvStore.Serving.Messaging;

/// <summary>
/// One end of a stop-and-wait link: one update is in flight, and is repeated until the peer acknowledges it. A pair of
/// epochs, one from each end, identifies the link, so that messages of an earlier link are ignored.
/// </summary>
/// <param name="peer">The other end.</param>
/// <param name="epoch">Greater than that of any earlier end of this process.</param>
/// <param name="peerEpoch">The other end's epoch; 0 while it is unknown, and this end only greets.</param>
/// <param name="nowMs">The current time.</param>
/// <param name="window">Counts the published messages that no acknowledged update has followed yet.</param>
internal sealed class PeerLink(IncarnationId peer, long epoch, long peerEpoch, long nowMs, BacklogCredit window)
{
    /// <summary>Two ticks. The pause grows with the time that the peer has been silent.</summary>
    private const long MinRetryMs = 200;

    private const long MaxRetryMs = 2000;

    // A link begins with an update even if there are no items: it tells the peer this end's epoch.
    private IReadOnlyList<SharedItem>? _inFlight = peerEpoch == 0 ? [] : null;
    private long _oldestInFlight;
    private long _sent;
    private long _received;
    private long _waitingSinceMs = nowMs;
    private long _retryAtMs = nowMs;
    private bool _owesAcknowledgement;

    // The part of the window that was sent before the update in flight.
    private long _markedBytes;

    public long Epoch => epoch;

    public long PeerEpoch => peerEpoch;

    public bool IsEstablished => peerEpoch != 0;

    public ChangeQueue Queue { get; } = new();

    public BacklogCredit Window => window;

    /// <summary>True if <see cref="Begin"/> is due.</summary>
    public bool NeedsUpdate => _inFlight is null
        && (_sent == 0 || Queue.OldestChange != long.MaxValue || window.UsedBytes >= PeerLinks.MarkBytes);

    /// <summary>Whether the peer has acknowledged a change and all before it.</summary>
    public bool HasAcknowledged(long change) =>
        Queue.OldestChange > change && (_inFlight is null || _oldestInFlight > change);

    /// <summary>For how long the message in flight has gone unanswered.</summary>
    public long SilentMs(long atMs) => _inFlight is null ? 0 : atMs - _waitingSinceMs;

    /// <summary>Puts the next update in flight.</summary>
    public void Begin(IReadOnlyList<SharedItem> items, long oldestChange, long atMs)
    {
        (_inFlight, _oldestInFlight, _markedBytes) = (items, oldestChange, window.UsedBytes);
        _waitingSinceMs = _retryAtMs = atMs;
        _sent++;
    }

    /// <summary>Takes in the peer's acknowledgement, and sizes the window by the messages that it covers.</summary>
    public void Acknowledge(long sequence, long atMs, long allowedMs)
    {
        if (sequence != _sent || _sent == 0)
            return;
        if (_markedBytes >= PeerLinks.MarkBytes)
            window.Follow(_markedBytes, SilentMs(atMs), allowedMs);
        window.Add(-_markedBytes);
        (_inFlight, _markedBytes) = (null, 0);
    }

    /// <summary>Takes in the peer's update. Returns true if its items are new and must be applied.</summary>
    public bool Receive(SharedUpdate update)
    {
        _owesAcknowledgement |= update.Sequence > 0;
        if (update.Sequence != _received + 1)
            return false;
        _received++;
        return true;
    }

    /// <summary>The message that is due now, if any.</summary>
    public SharedUpdate? TakeMessage(IncarnationId self, long atMs)
    {
        var owed = _owesAcknowledgement;
        _owesAcknowledgement = false;
        if (_inFlight is null || atMs < _retryAtMs)
            return owed ? new(self, peer, epoch, peerEpoch, Sequence: 0, _received, []) : null;
        _retryAtMs = atMs + Math.Clamp(SilentMs(atMs), MinRetryMs, MaxRetryMs);
        return new(self, peer, epoch, peerEpoch, _sent, _received, _inFlight);
    }
}

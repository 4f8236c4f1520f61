using KvStore.Core.Binary;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Health;
using KvStore.Core.Replication.Messages;

namespace KvStore.Serving.Forwarding.Links;

// A link carries the frames of all remote sessions from one caller to one callee, and back. All connections of a round
// share a segment, and segments keep their order with the mutations, because both use the same connection. Link numbers
// grow, so a late duplicate never reopens a link.
//
// A link is lost when its node has been silent for the length of a Lease and counts as absent, or when it has
// acknowledged nothing for MaxStalledMs. An unused link ends too. A stopping callee says so, and waits until its
// callers have ended their links. A leader does that once it has a successor.
//
// Two rules make a failure safe:
// 1. A write that needs the leader runs again only if it is known not to have run. After a lost link, the next leader
//    knows that from its Receipts. Without them, a request's commands up to its last write get TIMEOUT, except those
//    that only prefer the leader. The rest are admitted again (RemoteReplies).
// 2. A write that was given up never runs later. The callee writes only under a Lease, which the caller renews for as
//    long as its segments are acknowledged. The caller gives a link up only after a reset or the end of the lease. So a
//    callee that resumes from a pause, or gets a delayed segment, waits for a new lease, and gets a reset instead. To
//    give up a single write, the caller closes its session, and stops renewing the lease until that is acknowledged.
//
// The second rule assumes that a paused machine's monotonic clock goes on, or that its wall clock then steps forward.
// A leader's boundary ends its group's links at once, because its later writes are dropped.
//
// A new link needs one round trip for its first lease. No request can have run before that, so a link to another group
// that gets no answer ends early if another replica can take its requests (OutgoingLink.IsUnanswered).

/// <summary>
/// One end of a reliable, ordered stream of frames over messages that may be lost, duplicated or reordered. It uses
/// go-back-N: numbered segments, cumulative acknowledgements and a window. A pure state machine.
/// <code>segment = { is-last-piece 1, block }</code>
/// </summary>
/// <param name="address">The direction in which this end sends.</param>
/// <param name="maxSegmentBytes">The size of a segment. Frames of any size are cut to fit.</param>
/// <param name="nowMs">This node's monotonic clock.</param>
/// <param name="send">Sends a message.</param>
internal sealed partial class Link(LinkAddress address, int maxSegmentBytes, Func<long> nowMs, Action<LinkMessage> send)
{
    /// <summary>The segments that may be unacknowledged, if they are full.</summary>
    private const int WindowSegments = 16;

    /// <summary>A link that makes no progress for this long is lost, even if its node is heard.</summary>
    private const long MaxStalledMs = 10_000;

    /// <summary>Up to this much is repeated without asking whether it is still in flight.</summary>
    private const int CheapBytes = 16 * 1024;

    private const int PieceHeaderBytes = 5;
    private const int InitialBytes = 4096;
    private const long HeartbeatMs = 500;
    private const long FirstRepeatMs = 200;
    private const long MaxRepeatMs = 1600;

    private readonly Queue<byte[]> _unsent = new();
    private readonly Queue<byte[]> _inFlight = new();
    private readonly List<ReadOnlyMemory<byte>> _pieces = [];
    private ByteWriter _open = new(InitialBytes);
    private long _acknowledged;
    private long _received;
    private long _bytesInFlight;
    private long _bytesToAcknowledge;
    private bool _owesAcknowledgement;
    private long _idleMs;
    private long _unrepeatedMs;
    private long _repeatAfterMs = FirstRepeatMs;
    private long _unacknowledgedMs;
    private long _stalledAfterMs = MaxStalledMs;
    private MarkerWait _marker;

    /// <summary>Tells whether overdue segments are lost; null to assume so.</summary>
    public Markers? Markers { get; init; }

    /// <summary>Tells whether the other end is in a long command; null to assume not.</summary>
    public HealthTracker? Health { get; init; }

    public LinkAddress Address => address;

    /// <summary>True if both ends are on this node.</summary>
    public bool IsLocal { get; } = address.From == address.To;

    public Lease Lease { get; } = new(address.IsFromCaller, nowMs);

    /// <summary>For how long nothing has come from the other end, while this node was running.</summary>
    public long SilentMs { get; private set; }

    /// <summary>True if the other end has long been silent, or acknowledged nothing. It is ignored then.</summary>
    public bool IsStalled => Math.Max(SilentMs, _unacknowledgedMs) >= _stalledAfterMs;

    /// <summary>Set by a caller that gives the link up. The other end is ignored, so that its lease runs out.</summary>
    public bool IsAbandoned { get; set; }

    /// <summary>The bytes that wait for room in the window.</summary>
    public long BacklogBytes { get; private set; }

    /// <summary>The written bytes that the other end has yet to acknowledge.</summary>
    public long UnacknowledgedBytes => _open.Length + BacklogBytes + _bytesInFlight;

    public long AcknowledgedBytes { get; private set; }

    public int SegmentBytes => maxSegmentBytes;

    /// <summary>The number of the first segment that is not complete yet, and so has not been sent.</summary>
    public long NextSegment => _acknowledged + _inFlight.Count + _unsent.Count + 1;

    /// <summary>The other end has received the segments up to this one.</summary>
    public long Acknowledged => _acknowledged;

    /// <summary>True if a <see cref="FrameKind.Position"/> must follow the frames of this round.</summary>
    public bool OwesPosition { get; set; }

    /// <summary>True if a segment that has come may have left something for <see cref="Flush"/> to send.</summary>
    public bool NeedsFlush => _unsent.Count > 0 || OwesSegment;

    // Otherwise the acknowledgement travels with the next frame, or with the next tick.
    private bool OwesSegment => _bytesToAcknowledge >= maxSegmentBytes || (Lease.IsRenewalDue && !IsLocal);

    /// <summary>Has the next <see cref="Flush"/> acknowledge what has arrived.</summary>
    public void AcknowledgeAtOnce() => _bytesToAcknowledge = maxSegmentBytes;

    /// <summary>Queues a frame, or a part of one, for the next <see cref="Flush"/>.</summary>
    public void Write(ReadOnlySpan<byte> frame, bool isLast = true)
    {
        do
        {
            if (_open.Length + PieceHeaderBytes >= maxSegmentBytes)
                Seal();
            var length = Math.Min(frame.Length, maxSegmentBytes - _open.Length - PieceHeaderBytes);
            _open.Flag(isLast && length == frame.Length);
            _open.Block(frame[..length]);
            frame = frame[length..];
        }
        while (!frame.IsEmpty);
    }

    /// <summary>Sends what the window has room for.</summary>
    public void Flush()
    {
        if (_open.Length > 0)
            Seal();
        while (_bytesInFlight < (long)WindowSegments * maxSegmentBytes && _unsent.TryDequeue(out var bytes))
        {
            _inFlight.Enqueue(bytes);
            _bytesInFlight += bytes.Length;
            BacklogBytes -= bytes.Length;
            Send(_acknowledged + _inFlight.Count, bytes);
        }

        if (OwesSegment)
            Send(number: 0, []);
    }

    /// <summary>Takes in a segment, and hands over the frames that it completes. They stay valid.</summary>
    /// <param name="segment">The segment. A malformed one stalls the link, so that it ends after its lease.</param>
    /// <param name="deliver">Takes a frame, or throws <see cref="FormatException"/>.</param>
    public void Receive(LinkSegment segment, Action<ReadOnlyMemory<byte>> deliver)
    {
        if (IsStalled || IsAbandoned)
            return;

        // The network is whole again, so the backoff is over. Nor is it worth its delay while the other end is heard
        // and little is in flight: a few unlucky repeats on a lossy link would take seconds.
        if (SilentMs >= 2 * HeartbeatMs || _bytesInFlight <= CheapBytes)
            _repeatAfterMs = FirstRepeatMs;
        SilentMs = 0;
        // A callee that does not hear its caller gets no newer lease, so the caller can soon do without it.
        var awaited = Math.Max(_barrier, _inFlight.Count > 0 ? _acknowledged + 1 : _acknowledged);
        if (!address.IsFromCaller || segment.Acknowledged >= awaited)
            Lease.Receive(segment.CalleeMs);
        while (_acknowledged < segment.Acknowledged && _inFlight.TryDequeue(out var arrived))
        {
            _acknowledged++;
            _bytesInFlight -= arrived.Length;
            AcknowledgedBytes += arrived.Length;
            (_unacknowledgedMs, _unrepeatedMs, _repeatAfterMs, _marker) = (0, 0, FirstRepeatMs, default);
        }

        _owesAcknowledgement |= segment.Number > 0;
        if (segment.Number != _received + 1)
            return;
        _received++;
        _bytesToAcknowledge += segment.Bytes.Length;
        try
        {
            Unpack(segment.Bytes, deliver);
        }
        catch (FormatException)
        {
            _unacknowledgedMs = _stalledAfterMs;
        }
    }

    /// <summary>Repeats overdue segments, and sends a heartbeat.</summary>
    /// <param name="passedMs">The time since the last tick, without this node's pauses.</param>
    /// <param name="isUrgent">True while a request is open. It may be waiting for a lease that was lost.</param>
    public void Tick(long passedMs, bool isUrgent = false)
    {
        if (!IsStalled)
            _stalledAfterMs = MaxStalledMs + (Health?.Of(address.To).PatienceMs ?? 0);
        SilentMs += passedMs;
        _idleMs += passedMs;
        if (_inFlight.Count > 0)
        {
            _unacknowledgedMs += passedMs;
            _unrepeatedMs += passedMs;
        }

        if (_unrepeatedMs > _repeatAfterMs
            && (_bytesInFlight <= CheapBytes || IsLocal || Markers?.MayRepeat(address.To, ref _marker) != false))
        {
            (_unrepeatedMs, _repeatAfterMs) = (0, Math.Min(2 * _repeatAfterMs, MaxRepeatMs));
            var number = _acknowledged;
            foreach (var bytes in _inFlight)
                Send(++number, bytes);
        }

        if (_owesAcknowledgement || isUrgent || _idleMs >= HeartbeatMs)
            Send(number: 0, []);
    }

    private void Unpack(ReadOnlyMemory<byte> bytes, Action<ReadOnlyMemory<byte>> deliver)
    {
        for (var from = new ByteReader(bytes, "segment of a link"); !from.IsEmpty;)
        {
            var (isLast, frame) = (from.Flag(), from.Block());
            if (!isLast || _pieces.Count > 0)
                _pieces.Add(frame);
            if (isLast)
                deliver(_pieces.Count > 0 ? JoinPieces() : frame);
        }
    }

    private byte[] JoinPieces()
    {
        var frame = new ByteWriter(_pieces.Sum(static piece => piece.Length));
        foreach (var piece in _pieces)
            frame.Rest(piece.Span);
        _pieces.Clear();
        return frame.ToArray();
    }

    private void Seal()
    {
        BacklogBytes += _open.Length;
        // A full segment keeps its array, which saves a copy.
        var isFull = _open.Length == maxSegmentBytes;
        _unsent.Enqueue(isFull ? _open.ToArray() : _open.Bytes.ToArray());
        _open = isFull ? new(maxSegmentBytes) : _open;
        _open.CutTo(0);
    }

    private void Send(long number, byte[] bytes)
    {
        (_idleMs, _bytesToAcknowledge, _owesAcknowledgement) = (0, 0, false);
        send(new LinkSegment(address, number, _received, Lease.Send(), bytes));
    }
}

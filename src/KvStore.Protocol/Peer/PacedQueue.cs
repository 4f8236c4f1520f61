using KvStore.Core;
using KvStore.Core.Replication.Messages;

namespace KvStore.Protocol.Peer;

/// <summary>
/// Sends one node a large message in parts, and then the messages that follow it, with a sliding window. So neither a
/// frame nor the transport's queue limits a message. Nothing is repeated, because any message may be lost.
/// </summary>
/// <param name="self">Returns the sender.</param>
/// <param name="windowBytes">The bytes in flight, which is also all that a status can queue behind.</param>
/// <param name="maxBytes">Large messages are dropped while those after the first take this much.</param>
/// <param name="sendProbe">Sends to whichever process has the node's address.</param>
public sealed class PacedQueue(Func<IncarnationId> self, int windowBytes, long maxBytes, Action<PeerMessage> sendProbe)
{
    /// <summary>A transfer is long after about a second.</summary>
    internal const int LongTicks = 10;

    /// <summary>Akka copies a message several times, and parts of this size stay off the large object heap.</summary>
    private const int MaxPartBytes = 64 * 1024;

    private const int ProbesPerWindow = 4;

    /// <summary>Small messages have as much room as in the transport, whatever the large ones take.</summary>
    private const long MaxSmallBytes = 32 << 20;

    /// <summary>The objects that hold a queued message.</summary>
    private const int EnvelopeBytes = 256;

    private readonly Queue<(OutgoingMessage Item, Action<PeerMessage> Send, long Tick)> _queue = new();
    private long _ticks;
    private long _largeBytes;
    private long _smallBytes;
    private int _offset;
    private long _sent;
    private long _probed;
    private long _echoed;

    /// <summary>True if a message that is sent past this queue overtakes none.</summary>
    public bool IsEmpty => _queue.Count == 0;

    /// <summary>True while the first message has been waiting or in transfer for long.</summary>
    public bool IsLong => _queue.TryPeek(out var first) && _ticks - first.Tick >= LongTicks;

    /// <summary>The ticks for which messages have waited without an echo.</summary>
    public int StalledTicks { get; private set; }

    /// <summary>Queues a message, unless too much waits, and sends what the window allows.</summary>
    public void Add(OutgoingMessage item, Action<PeerMessage> send)
    {
        if (!HasRoomFor(item))
            return;
        Count(item, sign: 1);
        _queue.Enqueue((item, send, _ticks));
        Pump();
    }

    /// <summary>Opens the window: all that was sent before a position has arrived or is lost.</summary>
    public void OnEcho(long position)
    {
        if (position <= _echoed || position > _sent)
            return;
        (_echoed, StalledTicks) = (position, 0);
        Pump();
    }

    /// <summary>Repeats the probe while the window stays closed.</summary>
    public void Tick()
    {
        _ticks++;
        if (!IsEmpty && ++StalledTicks > 1)
            Probe();
    }

    // Chunks have windows of their own, and a transfer could never finish without one of them.
    private bool HasRoomFor(OutgoingMessage item) => item.IsCut
        ? IsEmpty || item.Message is TransferChunk or SlotChunk || _largeBytes - _queue.Peek().Item.SizeBytes < maxBytes
        : _smallBytes < MaxSmallBytes;

    private void Count(OutgoingMessage item, int sign) =>
        (item.IsCut ? ref _largeBytes : ref _smallBytes) += sign * (item.SizeBytes + EnvelopeBytes);

    private void Pump()
    {
        var partBytes = Math.Min(MaxPartBytes, windowBytes / ProbesPerWindow);
        while (_sent - _echoed < windowBytes && _queue.TryPeek(out var next))
        {
            var part = next.Item.IsCut ? next.Item.PartAt(self(), _offset, partBytes) : null;
            next.Send(part ?? next.Item.Message);
            _sent += part?.Bytes.Length ?? next.Item.SizeBytes;
            _offset = part is null ? 0 : (_offset + part.Bytes.Length) % part.TotalBytes;
            if (_offset == 0)
                Count(_queue.Dequeue().Item, sign: -1);
            if (_sent - _probed >= windowBytes / ProbesPerWindow)
                Probe();
        }
    }

    private void Probe() => sendProbe(new WindowProbe(self(), _probed = _sent, IsEcho: false));
}

using KvStore.Core;
using KvStore.Core.Binary;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;

namespace KvStore.Serving.Forwarding.Links;

/// <summary>
/// Sends the segments of all links of a node at the end of a round, and decides when a link is lost. A node has a link
/// to itself too, so that its own part of a split command takes the same path as the others.
/// </summary>
internal sealed class LinkTransport(Replica replica)
{
    /// <summary>Large enough for a round of many connections, small enough not to delay other messages.</summary>
    private const int MaxSegmentBytes = 256 * 1024;

    /// <summary>A link that is silent for this long is lost, once its node counts as dead too.</summary>
    private const long MaxSilentMs = 1_000;

    /// <summary>A larger frame does not keep its memory for the next one.</summary>
    private const int RetainedBytes = 1024 * 1024;

    private readonly List<Link> _unflushed = [];
    private ByteWriter? _frame;

    /// <summary>Sends a message to another node.</summary>
    public Action<IncarnationId, PeerMessage> Transmit { get; set; } = static (_, _) => { };

    /// <summary>Asks the owner for a flush at the end of this round.</summary>
    public Action FlushNeeded { get; set; } = static () => { };

    /// <summary>True from then until the flush.</summary>
    public bool NeedsFlush { get; private set; }

    /// <summary>The messages to this node itself.</summary>
    public Queue<LinkMessage> Loopback { get; } = new();

    /// <summary>The frame that is being written.</summary>
    public ByteWriter Frame => _frame ??= new ByteWriter();

    public Link Open(LinkAddress address) => new(
        address, Math.Min(MaxSegmentBytes, replica.Administration.Settings.LongestMessageBytes),
        () => replica.ElapsedMs, Send)
    {
        Markers = replica.Markers,
        Health = replica.Health,
    };

    /// <summary>Begins a frame, which <see cref="EndFrame"/> must end before the next.</summary>
    /// <param name="kind">Its kind.</param>
    /// <param name="session">The number of its remote session; 0 for none.</param>
    public ByteWriter BeginFrame(FrameKind kind, long session = 0)
    {
        var to = Frame;
        to.CutTo(0);
        to.Byte((byte)kind);
        to.Int64(session);
        return to;
    }

    /// <summary>Queues <see cref="Frame"/> on a link.</summary>
    public void EndFrame(Link link)
    {
        link.Write(Frame.Bytes);
        if (Frame.Length > RetainedBytes)
            _frame = null;
        FlushLater(link);
    }

    /// <summary>Adds bytes to <see cref="Frame"/>. Many go straight to the link, so the frame must then end.</summary>
    public void Append(Link link, ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < link.SegmentBytes)
        {
            Frame.Rest(bytes);
            return;
        }

        link.Write(Frame.Bytes, isLast: false);
        link.Write(bytes, isLast: false);
        Frame.CutTo(0);
    }

    /// <summary>Has this node's position follow the frames of this round.</summary>
    public void AppendPosition(Link link)
    {
        link.OwesPosition = true;
        FlushLater(link);
    }

    public void RequestFlush()
    {
        if (NeedsFlush)
            return;
        NeedsFlush = true;
        FlushNeeded();
    }

    public void Flush()
    {
        NeedsFlush = false;
        var hasPosition = false;
        foreach (var link in _unflushed)
        {
            if (link.OwesPosition)
            {
                if (!hasPosition)
                    Position.Write(BeginFrame(FrameKind.Position), replica);
                link.Write(Frame.Bytes);
                (link.OwesPosition, hasPosition) = (false, true);
            }

            link.Flush();
        }

        _unflushed.Clear();
    }

    /// <summary>Drops the frames that a link has not sent, and tells the other end.</summary>
    public void End(Link link)
    {
        _unflushed.Remove(link);
        Send(new LinkReset(link.Address));
    }

    /// <summary>Answers a message of a link that has ended here.</summary>
    public void Reject(LinkMessage message)
    {
        if (message is LinkSegment)
            Send(new LinkReset(message.Address.Reversed()));
    }

    /// <summary>Hands a message to its link. False if the other end has reset the link.</summary>
    public bool TryDeliver(LinkMessage message, Link link, Action<ReadOnlyMemory<byte>> deliver)
    {
        if (message is not LinkSegment segment)
            return false;
        link.Receive(segment, deliver);
        if (link.NeedsFlush)
            FlushLater(link);
        return true;
    }

    public bool IsLost(Link link) =>
        link.Lease.HasRunOut
        && (link.Address.From != replica.Incarnation
            || link.IsStalled
            || link.IsAbandoned
            || (link.SilentMs >= MaxSilentMs && !replica.Health.IsPresent(link.Address.To)));

    private void FlushLater(Link link)
    {
        if (!_unflushed.Contains(link))
            _unflushed.Add(link);
        RequestFlush();
    }

    private void Send(LinkMessage message)
    {
        if (message.Address.To != message.Address.From)
        {
            Transmit(message.Address.To, message);
            return;
        }

        Loopback.Enqueue(message);
        RequestFlush();
    }
}

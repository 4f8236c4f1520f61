using KvStore.Core;
using KvStore.Core.Binary;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Links;

/// <summary>
/// What the links of a node share: the way out, the flush at the end of a round, and the rule by which a link is lost.
/// A node has a link to itself too, so that its own part of a split command takes the same path as the others.
/// </summary>
internal sealed class LinkPost(Replica replica)
{
    /// <summary>Large enough for a round of many connections, small enough not to delay other messages.</summary>
    private const int MaxSegmentBytes = 256 * 1024;

    /// <summary>A link that makes no progress for this long is lost, although its node is heard.</summary>
    private const long MaxStalledMs = 10_000;

    /// <summary>The same, once the node's cards have stopped too.</summary>
    private const long MaxSilentMs = 1_000;

    private readonly List<Link> _unflushed = [];
    private bool _isFlushRequested;

    /// <summary>Sends a message to another node.</summary>
    public Action<IncarnationId, PeerMessage> Transmit { get; set; } = static (_, _) => { };

    /// <summary>Asks the owner for a flush at the end of this round.</summary>
    public Action FlushNeeded { get; set; } = static () => { };

    /// <summary>The messages to this node itself.</summary>
    public Queue<LinkMessage> Loopback { get; } = new();

    /// <summary>The frame that is being written.</summary>
    public ByteWriter Frame => field ??= new ByteWriter();

    public Link Open(LinkAddress address) =>
        new(address, Math.Min(MaxSegmentBytes, replica.Leadership.MaxPayloadBytes), Send);

    /// <summary>Queues <see cref="Frame"/> on a link, and empties it.</summary>
    public void WriteFrame(Link link)
    {
        link.Write(Frame.Bytes);
        Frame.CutTo(0);
        FlushLater(link);
    }

    private void FlushLater(Link link)
    {
        if (!_unflushed.Contains(link))
            _unflushed.Add(link);
        RequestFlush();
    }

    public void RequestFlush()
    {
        if (_isFlushRequested)
            return;
        _isFlushRequested = true;
        FlushNeeded();
    }

    public void Flush()
    {
        _isFlushRequested = false;
        foreach (var link in _unflushed)
            link.Flush();
        _unflushed.Clear();
    }

    /// <summary>Drops what a link has not sent, and tells the other end.</summary>
    public void End(Link link)
    {
        _unflushed.Remove(link);
        Send(new LinkReset(link.Address));
    }

    /// <summary>Hands a message to its link. False if the link must end, as reset or malformed.</summary>
    public bool TryDeliver(LinkMessage message, Link link, Action<ReadOnlyMemory<byte>> deliver)
    {
        if (message is not LinkSegment segment)
            return false;
        try
        {
            link.Receive(segment, deliver);
        }
        catch (FormatException)
        {
            return false;
        }
        if (link.NeedsFlush)
            FlushLater(link);
        return true;
    }

    public bool IsLost(Link link) =>
        link.Address.From != replica.Incarnation
        || link.StalledMs >= MaxStalledMs
        || (link.SilentMs >= MaxSilentMs && !replica.Groups.IsAlive(link.Address.To));

    public void Send(LinkMessage message)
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

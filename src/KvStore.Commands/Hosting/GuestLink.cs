using KvStore.Commands.Execution;
using KvStore.Commands.Links;
using KvStore.Commands.Routing;
using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Hosting;

/// <summary>A host's end of the link from one gateway, and the guests of that gateway's connections.</summary>
internal sealed class GuestLink(Link link, Guests guests, CommandExecutor executor, LinkPost post)
{
    /// <summary>Far above a gateway's default limit of clients. A gateway that exceeds it loses its link.</summary>
    private const int MaxGuests = 256 * 1024;

    /// <summary>A link that is this far behind is ended rather than given another invalidation.</summary>
    private const long MaxBacklogBytes = 512L * 1024 * 1024;

    private readonly Dictionary<long, Guest> _guests = [];
    private readonly List<Guest> _finished = [];
    private bool _hasSaidLeaving;
    private bool _isOverrun;

    public Link Link => link;

    public Guests Guests => guests;

    /// <summary>True if the gateway is this node.</summary>
    public bool IsLocal => link.Address.From == link.Address.To;

    public bool IsLost => _isOverrun || post.IsLost(link);

    /// <summary>Takes in a frame of the gateway.</summary>
    /// <exception cref="FormatException">The frame is malformed.</exception>
    public void OnFrame(ReadOnlyMemory<byte> frame)
    {
        var from = new ByteReader(frame, "frame of a link");
        var (kind, id) = ((FrameKind)from.Byte(), from.Number());
        if (!_guests.TryGetValue(id, out var guest) && kind is FrameKind.Run or FrameKind.Track)
        {
            guest = _guests.Count < MaxGuests ? new Guest(this, id, executor) : throw from.Malformed("too many guests");
            _guests.Add(id, guest);
        }
        switch (kind)
        {
            case FrameKind.Run:
                guest!.Read(ref from, guests.Users);
                guests.Begin(guest);
                break;
            case FrameKind.Track:
                guest!.Track(ref from);
                RouteFormat.Begin(post.Frame, FrameKind.Track, id);
                post.WriteFrame(link);
                break;
            case FrameKind.Cancel:
                guest?.Cancel((Cancellation)from.Byte());
                break;
            case FrameKind.Close:
                _guests.Remove(id);
                guest?.Close();
                break;
            default:
                throw from.Malformed("an unknown kind");
        }
    }

    public void OnFinished(Guest guest)
    {
        if (_finished.Count == 0)
            guests.ReplyLater(this);
        _finished.Add(guest);
    }

    /// <summary>Writes the replies of this round, after one position for all of them.</summary>
    public void WriteReplies()
    {
        if (_guests.Count > 0)
        {
            RouteFormat.Begin(post.Frame, FrameKind.Position, guest: 0);
            post.Frame.Vector(executor.Views.Replica.Leadership.Causality.Position());
            post.WriteFrame(link);
        }
        foreach (var guest in _finished)
        {
            if (_guests.ContainsKey(guest.Id))
            {
                guest.WriteReply(post.Frame);
                post.WriteFrame(link);
            }
            else
            {
                guest.Clear();
                guest.Close();
            }
        }
        _finished.Clear();
    }

    public void Invalidate(Guest guest, IReadOnlyList<byte[]>? keys)
    {
        _isOverrun |= link.BacklogBytes > MaxBacklogBytes;
        if (_isOverrun || !_guests.ContainsKey(guest.Id))
            return;
        RouteFormat.Begin(post.Frame, FrameKind.Invalidate, guest.Id);
        post.Frame.Int32(keys?.Count ?? 0);
        foreach (var key in keys ?? [])
            post.Frame.Block(key);
        post.WriteFrame(link);
    }

    /// <summary>Asks the gateway to end the link once its requests are answered.</summary>
    public void SayLeaving()
    {
        if (_hasSaidLeaving || IsLocal)
            return;
        _hasSaidLeaving = true;
        RouteFormat.Begin(post.Frame, FrameKind.Leaving, guest: 0);
        post.WriteFrame(link);
    }

    public void End()
    {
        post.End(link);
        var ended = _guests.Values.ToList();
        _guests.Clear();
        ended.ForEach(static guest => guest.Close());
    }
}

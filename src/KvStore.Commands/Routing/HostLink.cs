using KvStore.Commands.Forwarding;
using KvStore.Commands.Links;
using KvStore.Core;
using KvStore.Core.Binary;

namespace KvStore.Commands.Routing;

/// <summary>A gateway's link to one node, and the guests that its connections have there.</summary>
internal sealed class HostLink(Link link, string group, LinkPost post)
{
    private readonly Dictionary<long, Seat> _seats = [];
    private long _lastSeat;

    public Link Link => link;

    public IncarnationId Node => link.Address.To;

    public string Group => group;

    /// <summary>True if the node is the gateway itself.</summary>
    public bool IsLocal => link.Address.From == Node;

    /// <summary>False if connections should go on to another node of the group.</summary>
    public bool IsPreferred { get; set; } = true;

    /// <summary>True once the node has said that it is stopping.</summary>
    public bool IsLeaving { get; private set; }

    /// <summary>True if the node has handed a request back because it is loading or stopping.</summary>
    public bool HasRefused { get; set; }

    public bool IsIdle => _seats.Values.All(static seat => seat.Outcome is not null);

    /// <summary>The node's last position, encoded. It covers every reply that has come.</summary>
    public ReadOnlyMemory<byte> Position { get; private set; }

    public Seat Open(RoutedClient client, bool isForCursor)
    {
        var seat = new Seat(client, this, ++_lastSeat) { IsForCursor = isForCursor };
        _seats.Add(seat.Id, seat);
        return seat;
    }

    public void Close(Seat seat)
    {
        if (!_seats.Remove(seat.Id))
            return;
        seat.IsClosed = true;
        RouteFormat.Begin(post.Frame, FrameKind.Close, seat.Id);
        post.WriteFrame(link);
    }

    public void Cancel(Seat seat, Cancellation why)
    {
        RouteFormat.Begin(post.Frame, FrameKind.Cancel, seat.Id);
        post.Frame.Byte((byte)why);
        post.WriteFrame(link);
    }

    /// <summary>Ends the link. The outcome of the requests in flight stays unknown.</summary>
    public void End()
    {
        post.End(link);
        IsPreferred = false;
        foreach (var seat in _seats.Values)
        {
            seat.IsClosed = true;
            seat.Client.OnGuestLost(seat);
            if (seat.Outcome is null)
                seat.Client.OnEnded(seat, RunOutcome.Lost);
        }
        _seats.Clear();
    }

    /// <summary>Takes in a frame of the host.</summary>
    /// <exception cref="FormatException">The frame is malformed.</exception>
    public void OnFrame(ReadOnlyMemory<byte> frame)
    {
        var from = new ByteReader(frame, "frame of a link");
        var (kind, seat) = ((FrameKind)from.Byte(), _seats.GetValueOrDefault(from.Number()));
        switch (kind)
        {
            case FrameKind.Position:
                // A copy, so that it does not keep a whole segment alive.
                Position = from.Rest().ToArray();
                break;
            case FrameKind.Leaving:
                (IsLeaving, IsPreferred) = (true, false);
                break;
            case FrameKind.Reply when seat is { Outcome: null }:
                OnReply(seat, ref from);
                break;
            case FrameKind.Track when seat is not null:
                if (--seat.UnconfirmedOptions == 0 && seat.HasMissedChanges)
                    seat.Client.Invalidate(keys: null);
                seat.HasMissedChanges &= seat.UnconfirmedOptions > 0;
                break;
            case FrameKind.Invalidate when seat is not null:
                var keys = new byte[from.Count(sizeof(int))][];
                foreach (ref var key in keys.AsSpan())
                    key = from.Block().ToArray();
                seat.Client.Invalidate(keys.Length == 0 ? null : keys);
                break;
            default:
                break;
        }
    }

    private void OnReply(Seat seat, ref ByteReader from)
    {
        var outcome = (RunOutcome)from.Byte();
        seat.Epoch = from.Number();
        if (from.Flag())
            ForwardFormat.ReadCommand(ref from, seat.Rewritten = new());
        for (var replies = from.Rest(); !replies.IsEmpty;)
            seat.Replies.Add(RespValues.Take(ref replies));
        if (outcome > RunOutcome.Failed || (outcome == RunOutcome.Failed && seat.Replies.Count == 0))
            throw from.Malformed("an unknown outcome");
        if (seat.Replies.Count > 0 && outcome != RunOutcome.Failed)
            seat.Awaited = default;
        if (outcome == RunOutcome.Closed)
            (HasRefused, IsPreferred) = (true, false);
        if (outcome == RunOutcome.Failed)
        {
            Close(seat);
            seat.Client.OnGuestLost(seat);
        }
        seat.Client.OnEnded(seat, outcome);
    }
}

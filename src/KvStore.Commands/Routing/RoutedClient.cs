using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;

namespace KvStore.Commands.Routing;

/// <summary>
/// A connection's state in other groups: its guests, the requests in flight, and the replies that have come ahead of
/// their turn. It is also the suspension of a command that waits for them.
/// </summary>
internal sealed class RoutedClient(ClientSession session, CommandExecutor executor) : IRoutes, ISuspension
{
    private readonly Dictionary<int, ReadOnlyMemory<byte>> _replies = [];
    private int _inFlight;

    public ClientSession Session => session;

    /// <summary>Its last guest in each group that it has used.</summary>
    public List<Seat> Seats { get; } = [];

    /// <summary>The guests whose requests are in flight, or have ended and were not looked at yet.</summary>
    public List<Seat> Asked { get; } = [];

    /// <summary>The command that is split among groups; null if the current one is not.</summary>
    public Gather? Gather { get; set; }

    /// <summary>The number of its last request.</summary>
    public long Requests { get; set; }

    /// <inheritdoc/>
    public bool HasReplies => Asked.Count > 0 || _replies.Count > 0 || Gather is not null;

    /// <inheritdoc/>
    public bool HasWritten => Seats.Exists(static seat => seat.HasWritten);

    /// <inheritdoc/>
    public bool IsOver => _inFlight == 0;

    /// <inheritdoc/>
    public bool IsBlocked => Gather is { MayBlock: true };

    /// <inheritdoc/>
    public bool IsWoken => true;

    public static RoutedClient Of(ClientSession session, CommandExecutor executor) =>
        (RoutedClient)(session.Routes ??= new RoutedClient(session, executor));

    /// <inheritdoc/>
    public bool HasAnswered(int request) => _replies.ContainsKey(request);

    public void Store(int request, ReadOnlyMemory<byte> reply) => _replies.Add(request, reply);

    public bool TryTake(int request, out ReadOnlyMemory<byte> reply) => _replies.Remove(request, out reply);

    /// <summary>Its guest in a group, kept while that node is usable; null if the group has no node.</summary>
    public Seat? SeatIn(string group, Hosts hosts)
    {
        var last = Find(group, isForCursor: false);
        if (last is { IsClosed: false, Host.IsPreferred: true } or { Outcome: null })
            return last;
        return hosts.Choose(group) is { } host ? Replace(last, host, isForCursor: false) : null;
    }

    /// <summary>A guest on the node that understands a cursor.</summary>
    public Seat SeatAt(HostLink host) =>
        Seats.Find(seat => seat.Host == host && !seat.IsClosed)
            ?? Replace(Find(host.Group, isForCursor: true), host, isForCursor: true);

    /// <summary>Begins a request to a guest.</summary>
    public void Ask(Seat seat)
    {
        (seat.Outcome, seat.Unrepeatable, seat.Rewritten) = (null, 0, null);
        seat.Items.Clear();
        Asked.Add(seat);
        _inFlight++;
    }

    /// <summary>Forgets the requests that have ended.</summary>
    public void ClearAsked()
    {
        Asked.ForEach(static seat => seat.Replies.Clear());
        Asked.Clear();
    }

    public void OnEnded(Seat seat, RunOutcome outcome)
    {
        seat.Outcome = outcome;
        if (outcome == RunOutcome.Lost)
            seat.Replies.Clear();
        if (--_inFlight == 0)
            executor.Blocked.Wake(session);
    }

    /// <summary>Nobody reports changes of the keys that were read through a guest that has ended.</summary>
    public void OnGuestLost(Seat seat)
    {
        if (seat.TrackingVersion != 0)
            Invalidate(keys: null);
        seat.TrackingVersion = 0;
    }

    public void Invalidate(IReadOnlyList<byte[]>? keys)
    {
        if (session.Tracking is { } tracking)
            executor.Tracking.Invalidate(tracking, keys);
    }

    /// <summary>Has the guests stop waiting. Their replies still come.</summary>
    public void Cancel(Cancellation why)
    {
        foreach (var seat in Asked.Where(static seat => seat.Outcome is null))
            seat.Host.Cancel(seat, why);
    }

    /// <inheritdoc/>
    public bool TryEnd(bool withError)
    {
        if (IsOver || !IsBlocked)
            return false;
        Cancel(withError ? Cancellation.Error : Cancellation.Timeout);
        return true;
    }

    /// <inheritdoc/>
    public void Close()
    {
        foreach (var seat in Seats)
        {
            seat.Host.Close(seat);
            seat.TrackingVersion = 0;
            if (seat.Outcome is null)
                OnEnded(seat, RunOutcome.Lost);
        }
    }

    private Seat? Find(string group, bool isForCursor)
    {
        foreach (var seat in Seats)
        {
            if (seat.IsForCursor == isForCursor && seat.Host.Group == group)
                return seat;
        }
        return null;
    }

    // The new guest first catches up with the old one's node, so that the connection reads its own writes.
    private Seat Replace(Seat? last, HostLink host, bool isForCursor)
    {
        var seat = host.Open(this, isForCursor);
        if (last is not null)
        {
            last.Host.Close(last);
            OnGuestLost(last);
            seat.Awaited = last.Awaited.IsEmpty ? last.Host.Position : last.Awaited;
            seat.HasWritten = last.HasWritten;
            Seats.Remove(last);
        }
        Seats.Add(seat);
        return seat;
    }
}

using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline.Tracking;

/// <summary>A connection with tracking on, and the route that its invalidations take.</summary>
internal sealed class Tracker(ClientSession session, ISubscriptions subscriptions, InvalidationEncoder encoder)
{
    private ClientSession? _redirect;

    public ClientSession Session => session;

    public TrackingState State { get; } = new();

    /// <summary>Set while its invalidations wait for the reply to a forwarded write.</summary>
    public HeldChanges? Held { get; set; }

    /// <summary>True if it was told of its own FLUSHDB, and that flush has yet to be applied here.</summary>
    public bool HasAnnouncedFlush { get; set; }

    /// <summary>Sends its invalidations to another connection; null for its own.</summary>
    public void RedirectTo(ClientSession? receiver)
    {
        _redirect = receiver;
        (State.RedirectId, State.IsRedirectBroken) = (receiver?.Id ?? 0, false);
    }

    /// <summary>Whether NOLOOP suppresses the invalidation for a write by <paramref name="writer"/>.</summary>
    public bool Skips(Tracker? writer) => writer == this && State.SkipsOwnWrites;

    /// <summary>Sends one invalidation message; null stands for all keys.</summary>
    public void Invalidate(IReadOnlyList<byte[]>? keys)
    {
        if (session.Remote is { } remote)
        {
            remote.Invalidate(keys);
        }
        else if (State.RedirectId == 0)
        {
            // RESP2 cannot tell a push from a reply.
            if (session.RespVersion == 3)
                subscriptions.Send(session, encoder.Invalidation(session.Format, keys));
        }
        else if (_redirect is { IsGone: false, Closing: false } receiver)
        {
            if (receiver.RespVersion == 3 || receiver.IsSubscribed)
                subscriptions.Send(receiver, encoder.Invalidation(receiver.PushFormat, keys));
        }
        else
        {
            (_redirect, State.IsRedirectBroken) = (null, true);
            if (session.RespVersion == 3)
                subscriptions.Send(session, encoder.BrokenRedirect(State.RedirectId));
        }
    }
}

using KvStore.Serving.Sessions;

namespace KvStore.Node.Gateway;

/// <content>
/// Ends the connection while the node stops. A request that crosses the close is lost, although it has not run. So a
/// busy connection ends just after a burst of requests, when the next is furthest away, and any other once it is quiet.
/// </content>
internal sealed partial class ConnectionActor
{
    /// <summary>A draining connection ends after this much silence.</summary>
    public static readonly TimeSpan Quiet = TimeSpan.FromMilliseconds(200);

    /// <summary>A client that has sent nothing for so long after a reply has ended its burst.</summary>
    public static readonly TimeSpan BurstGap = TimeSpan.FromMilliseconds(5);

    /// <summary>Time to end a burst or transaction. A load balancer may cut the connection after a second.</summary>
    public static readonly TimeSpan BurstPatience = TimeSpan.FromMilliseconds(500);

    /// <summary>Tells KvStore.Client that no unanswered request will run, so that it can send them elsewhere.</summary>
    private static readonly byte[] Farewell = ">1\r\n+stopping\r\n"u8.ToArray();

    private long? _drainingSince;

    private bool IsDraining => _drainingSince is not null;

    private bool IsOverdue => _gateway.Time.GetElapsedTime(_drainingSince!.Value) >= BurstPatience;

    private StopNotice Notice => StopNotices.For(Session, _gateway.Settings.IsClusterMode);

    private void BeginDraining()
    {
        _drainingSince ??= _gateway.Time.GetTimestamp();
        Session.IsGone = true;
    }

    /// <summary>Idle while the node stops.</summary>
    private bool Draining(object message)
    {
        if (message is not Drain)
            return Idle(message);
        if (Waited >= Quiet)
            EndQuietConnection();
        else if (Session.IsListener ? IsOverdue : HasEndedBurst())
            Linger();
        return true;
    }

    private void EndQuietConnection()
    {
        var readsFarewell = Notice == StopNotice.Refusal && Session is { RespVersion: 3, IsListener: false };
        if (readsFarewell)
            Send(Farewell, Next.Linger);
        else
            Close();
    }

    // The other clients are refused, and leave by themselves.
    private bool EndsAfterReply() => IsDraining && Notice == StopNotice.Close && IsOverdue;

    private bool HasEndedBurst()
    {
        var hasRepliedSinceDrain = _waitingSince >= _drainingSince;
        if (Notice != StopNotice.Close || !hasRepliedSinceDrain || Waited < BurstGap)
            return false;
        return _input.IsEmpty && !Session.IsInTransaction;
    }

    // Closing a socket that still receives would reset it, and the client could lose its last replies.
    private void Linger()
    {
        _waitingSince = _gateway.Time.GetTimestamp();
        _transport.DiscardInput();
        _transport.EndOutput();
        Become(Lingering);
    }

    /// <summary>Waits a moment for the client to close its side too.</summary>
    private bool Lingering(object message)
    {
        _ = TryQueue(message) || InAnyState(message);
        if (_input.HasEnded || _gateway.Time.GetElapsedTime(_waitingSince) >= Quiet)
            Close();
        return true;
    }
}

using KvStore.Core.Flow;
using KvStore.Node.Clients;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;

namespace KvStore.Node.Gateway;

/// <content>The turn of a large request or transaction at its credit. The client is not read while it waits.</content>
internal sealed partial class ConnectionInput
{
    /// <summary>A client that sends less for several seconds has stalled.</summary>
    private const int ProgressBytes = 256 * 1024;

    /// <summary>Checks that have piled up while the node was busy count as one.</summary>
    private static readonly TimeSpan LeastCheckInterval = TimeSpan.FromMilliseconds(500);

    private Claim? _claim;
    private (long Bytes, long CheckedAt, int StalledSeconds) _progress;

    // The request or transaction has stalled, and goes on without a claim while it is within the earlier limits.
    private bool _hasLostTurn;

    /// <summary>True until <see cref="OnGranted"/>.</summary>
    public bool IsWaiting { get; private set; }

    private bool HasClaim => _claim is not null;

    private bool IsWithinEarlierLimits => _parser.LongestArgumentBytes <= gateway.Clients.FramedLimits.MaxValueBytes
        && _queuedBytes <= gateway.Clients.FramedLimits.MaxTransactionBytes;

    public void OnGranted(ClientSession session)
    {
        if (!IsWaiting)
            return;
        session.Wait = null;
        transport.Pause(IsWaiting = false);
    }

    /// <summary>Counts a second in which others waited, and returns those since the last progress.</summary>
    public int CountStall()
    {
        if (!HasClaim || IsWaiting || gateway.Time.GetElapsedTime(_progress.CheckedAt) < LeastCheckInterval)
            return 0;
        _progress.CheckedAt = gateway.Time.GetTimestamp();
        return ++_progress.StalledSeconds;
    }

    /// <summary>Lets the waiting clients go on. If that takes dropping the request, returns the error.</summary>
    public byte[]? OnStalled()
    {
        ReleaseTurn();
        _hasLostTurn = IsWithinEarlierLimits;
        if (_hasLostTurn)
            return null;
        Abandon();
        return Stalled;
    }

    public void ReleaseTurn()
    {
        _claim?.Release();
        (_claim, _progress) = (null, default);
    }

    // While memory is short, all but light requests take turns like the large ones.
    private bool NeedsTurn(long bytes, ClientSession session) => bytes > RequestLimits.LargeRequestBytes
        || (_parser.AnnouncedBytes > ReadAhead.LightBytes
            && (HasClaim || (gateway.Clients.Memory.Input.IsFull && !HasToLogIn(session))));

    private bool MayParse(CommandBatch batch, ClientSession session)
    {
        var bytes = _parser.AnnouncedBytes + _queuedBytes;
        _parser.ReservedBytes = 0;
        if (!NeedsTurn(bytes, session) || session.IsSpared || (_hasLostTurn && IsWithinEarlierLimits))
            return true;
        // Earlier commands, such as AUTH, run first.
        if (batch.Count > 0 || (_queuedBytes == 0 && HasToLogIn(session)) || IsWaiting || !TryCover(bytes, session))
            return false;
        if (_parser.ArrivedBytes + _queuedBytes is var arrived && arrived - _progress.Bytes >= ProgressBytes)
            (_progress.Bytes, _progress.StalledSeconds) = (arrived, 0);
        // A request that may outlast its claim must not keep memory for a mere header.
        _parser.ReservedBytes = IsWithinEarlierLimits ? 0 : _parser.AnnouncedBytes;
        return true;
    }

    private bool TryCover(long bytes, ClientSession session)
    {
        var claim = _claim ??= new(gateway.Clients.Memory.Requests);
        if (bytes <= claim.GrantedBytes || claim.Credit.TryTake(claim.Ask(bytes + ProgressBytes), TellGranted))
            return true;
        session.Wait = claim;
        transport.Pause(IsWaiting = true);
        return false;
    }

    private void TellGranted() => connection.Tell(RoomGranted.Instance, ActorRefs.NoSender);
}

using KvStore.Commands.Sessions;
using KvStore.Node.Clients;

namespace KvStore.Node.Gateway;

/// <summary>One connection's share of <see cref="LargeRequests"/>. Its client is not read while it waits.</summary>
internal sealed class InputClaim(
    IActorRef connection, ClientSession session, IClientTransport transport, GatewayEnvironment gateway)
{
    /// <summary>A client that sends less for several seconds has stalled.</summary>
    private const int ProgressBytes = 256 * 1024;

    /// <summary>Checks that have piled up while the node was busy count as one.</summary>
    private static readonly TimeSpan LeastCheckInterval = TimeSpan.FromMilliseconds(500);

    private long _receivedBytes;
    private long _grantedBytes;
    private long _checkedAt;
    private int _stalledSeconds;

    /// <summary>The bytes that are granted or awaited.</summary>
    public long Bytes { get; private set; }

    public bool IsWaiting { get; private set; }

    /// <summary>Makes the claim cover so many bytes; false while the connection must wait for that.</summary>
    public bool TryCover(long bytes)
    {
        if (IsWaiting || bytes <= Bytes)
            return !IsWaiting;
        Bytes = bytes + ProgressBytes;
        SetWaiting(!gateway.Clients.Large.TryClaim(connection, Bytes));
        return !IsWaiting;
    }

    public void OnGranted() => SetWaiting(isWaiting: false);

    /// <summary>Notes that the request or the transaction has this size.</summary>
    public void NoteSize(long receivedBytes)
    {
        if (receivedBytes - _receivedBytes >= ProgressBytes)
            (_receivedBytes, _stalledSeconds) = (receivedBytes, 0);
    }

    /// <summary>Counts a second in which others waited, and returns those since the last progress.</summary>
    public int CountStall()
    {
        if (Bytes == 0 || IsWaiting || gateway.Time.GetElapsedTime(_checkedAt) < LeastCheckInterval)
            return 0;
        _checkedAt = gateway.Time.GetTimestamp();
        return ++_stalledSeconds;
    }

    public void Release()
    {
        if (Bytes == 0)
            return;
        (Bytes, _receivedBytes, _stalledSeconds) = (0, 0, 0);
        CountGranted();
        gateway.Clients.Large.Release(connection);
    }

    private void SetWaiting(bool isWaiting)
    {
        if (!isWaiting)
            CountGranted();
        session.SlowedBy = isWaiting ? SlowReason.Memory : SlowReason.None;
        if (isWaiting != IsWaiting)
            transport.Pause(IsWaiting = isWaiting);
    }

    private void CountGranted()
    {
        gateway.Clients.Memory.AddRequests(Bytes - _grantedBytes);
        _grantedBytes = Bytes;
    }
}

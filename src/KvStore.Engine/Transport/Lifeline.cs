using System.Diagnostics.CodeAnalysis;

namespace KvStore.Engine.Transport;

/// <summary>
/// An idle connection beside an association, which tells a process that has ended from a link that was reset. A
/// firewall can reset and refuse connections, but only the peer's kernel closes this one in order. Used on the
/// <see cref="ControlLoop"/>.
/// </summary>
/// <remarks>It is an outside connection with the uid of its association.</remarks>
internal static class Lifeline
{
    /// <summary>The caller waits this long after the association, since a kernel closes sockets in any order.</summary>
    private static readonly TimeSpan CallerPatience = TimeSpan.FromSeconds(2);

    /// <summary>The listener lets the caller close first. It waits no longer, because that close may be lost.</summary>
    private static readonly TimeSpan ListenerPatience = TimeSpan.FromSeconds(30);

    /// <summary>The caller's end. Returns whether the peer has closed the connection in order.</summary>
    public static Task<bool> WatchAsync(PeerConnection connection, Task association, CancellationToken cancellation) =>
        AwaitCloseAsync(connection, association, CallerPatience, cancellation);

    /// <summary>The listener's end.</summary>
    public static Task HoldAsync(PeerConnection connection, Task association, CancellationToken cancellation) =>
        AwaitCloseAsync(connection, association, ListenerPatience, cancellation);

    [SuppressMessage("Usage", "VSTHRD103", Justification = "CancelAsync would run callbacks off the control loop.")]
    private static async Task<bool> AwaitCloseAsync(
        PeerConnection connection, Task association, TimeSpan patience, CancellationToken cancellation)
    {
        using var reading = new CancellationTokenSource();
        var closed = connection.AwaitCloseAsync(reading.Token);
        await ControlLoop.WaitAsync(Task.WhenAny(closed, association), cancellation);
        await ControlLoop.WaitAsync(closed, patience, cancellation);
        reading.Cancel();
        return await ControlLoop.ResultAsync(closed, CancellationToken.None);
    }
}

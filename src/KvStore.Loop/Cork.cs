using System.Net.Sockets;

namespace KvStore.Loop;

/// <summary>
/// Lets small writes that follow each other closely leave in one TCP segment (<c>TCP_CORK</c>), which saves the
/// receiver a wake-up for each. The bytes wait in the kernel, so they are still sent if this process is killed. A write
/// after a pause does not wait. Thread-safe.
/// </summary>
/// <param name="socket">A connected socket. It may be closed at any time.</param>
public sealed class Cork(Socket socket) : IThreadPoolWorkItem
{
    private const int Tcp = 6;
    private const int TcpCork = 3;

    private readonly Lock _gate = new();
    private long? _sentAt;
    private bool _isHeld;

    // The loop whose next pause is awaited.
    private PollLoop? _loop;

    /// <summary>
    /// Call it before a write that may wait. On a loop, the write then waits for the loop's next
    /// <see cref="PollLoop.AtPause">pause</see> if another one has just left.
    /// </summary>
    public void Hold()
    {
        if (PollLoop.Current is not { } loop)
            return;
        lock (_gate)
        {
            if (_isHeld)
                return;
            if (_sentAt is not { } sentAt || loop.Time.GetElapsedTime(sentAt) >= PollLoop.MaxWithoutPause)
            {
                _sentAt = loop.Time.GetTimestamp();
                return;
            }
            Set(isHeld: true);
            if (_loop is null)
                (_loop = loop).AtPause(this);
        }
    }

    /// <summary>Sends what waits. Call it after a write that must not wait.</summary>
    public void Release()
    {
        lock (_gate)
        {
            if (_isHeld)
                Set(isHeld: false);
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        lock (_gate)
            (_sentAt, _loop) = (_loop!.Time.GetTimestamp(), null);
        Release();
    }

    private void Set(bool isHeld)
    {
        _isHeld = isHeld;
        try
        {
            socket.SetRawSocketOption(Tcp, TcpCork, isHeld ? [1, 0, 0, 0] : [0, 0, 0, 0]);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // The next write finds the connection broken.
        }
    }
}

using System.Net;
using System.Net.Sockets;

namespace KvStore.Loop;

/// <summary>The poller for systems without epoll. Each wait visits every socket, so it suits only peers.</summary>
internal sealed class SelectPoller : IPoller
{
    // Select waits only for sockets. This one is connected to itself, and so receives from nobody else.
    private readonly Socket _waker = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
    private readonly Dictionary<Socket, (PollEvents Events, long Name)> _watched = [];
    private readonly List<Socket> _readable = [];
    private readonly List<Socket> _writable = [];
    private readonly List<Socket> _failed = [];
    private readonly List<(PollEvents Events, long Name)> _ready = [];

    public SelectPoller()
    {
        _waker.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _waker.Connect(_waker.LocalEndPoint!);
        _waker.Blocking = false;
    }

    public void Add(Socket socket, PollEvents events, long name) => _watched.Add(socket, (events, name));

    public void Change(Socket socket, PollEvents events, long name) => _watched[socket] = (events, name);

    public void Remove(Socket socket) => _watched.Remove(socket);

    public void Wake()
    {
        try
        {
            _waker.Send("!"u8, SocketFlags.None, out _);
        }
        catch (ObjectDisposedException)
        {
            // The thread that waited has ended meanwhile.
        }
    }

    public int Wait(int timeoutMs)
    {
        _readable.Add(_waker);
        foreach (var (socket, (events, _)) in _watched)
        {
            if (events.HasFlag(PollEvents.Read))
                _readable.Add(socket);
            if (events.HasFlag(PollEvents.Write))
                _writable.Add(socket);
        }
        // Windows reports a failed connect only in this list.
        _failed.AddRange(_writable);
        try
        {
            Socket.Select(_readable, _writable, _failed, timeoutMs < 0 ? -1 : timeoutMs * 1000);
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.Interrupted)
        {
            // A signal ended the wait, and the lists still hold every socket.
            _readable.Clear();
            _writable.Clear();
            _failed.Clear();
        }
        if (_readable.Remove(_waker))
            _waker.Receive(stackalloc byte[1], SocketFlags.None, out _);
        _ready.Clear();
        Report(_readable, PollEvents.Read);
        Report(_writable, PollEvents.Write);
        Report(_failed, PollEvents.Error);
        return _ready.Count;
    }

    public bool Ready(int index, out long name, out PollEvents events)
    {
        (events, name) = _ready[index];
        return true;
    }

    public void Dispose() => _waker.Dispose();

    private void Report(List<Socket> sockets, PollEvents events)
    {
        foreach (var socket in sockets)
            _ready.Add((events, _watched[socket].Name));
        sockets.Clear();
    }
}

using System.Diagnostics;
using System.Net.Sockets;

namespace KvStore.Bench.Counting;

/// <summary>Managed bytes that all threads allocate. Each node reports them at a socket in its folder.</summary>
internal sealed class AllocationCounter(IEnumerable<Process> nodes) : ICounter
{
    private const string SocketName = "allocations";

    private readonly List<Socket> _sockets = [.. nodes.Select(Connect)];

    /// <summary>The node's side: answers each byte with the total.</summary>
    public static void Serve()
    {
        using var listener = NewSocket();
        listener.Bind(new UnixDomainSocketEndPoint(SocketName));
        listener.Listen();
        using var socket = listener.Accept();
        var total = new byte[sizeof(long)];
        while (socket.Receive(total) > 0 && BitConverter.TryWriteBytes(total, GC.GetTotalAllocatedBytes(precise: true)))
            socket.Send(total);
    }

    public long Read() => _sockets.Sum(static socket =>
    {
        using var reader = new BinaryReader(new NetworkStream(socket));
        socket.Send("?"u8);
        return reader.ReadInt64();
    });

    public void Dispose() => _sockets.ForEach(static socket => socket.Dispose());

    private static Socket NewSocket() => new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    private static Socket Connect(Process node)
    {
        var socket = NewSocket();
        socket.Connect(new UnixDomainSocketEndPoint(Path.Combine(node.StartInfo.WorkingDirectory, SocketName)));
        return socket;
    }
}

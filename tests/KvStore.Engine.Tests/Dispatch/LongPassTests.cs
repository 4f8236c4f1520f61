using System.Net;
using System.Net.Sockets;
using KvStore.Engine.Tests.Transport;
using KvStore.Loop;

namespace KvStore.Engine.Tests.Dispatch;

/// <summary>A peer's message and posted work arrive while the loop serves the first of ten clients.</summary>
public sealed class LongPassTests : IDisposable
{
    private const int Clients = 10;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly List<Socket> _sockets = [];
    private readonly ManualClock _clock = new();
    private int _served;

    public void Dispose()
    {
        _sockets.ForEach(static socket => socket.Dispose());
        _listener.Dispose();
    }

    [LinuxFact]
    public async Task They_wait_for_the_end_of_a_short_pass() =>
        (await ClientsServedFirstAsync(microsecondsEach: 100)).ShouldBe([Clients, Clients]);

    [LinuxFact]
    public async Task They_interrupt_a_long_pass() =>
        (await ClientsServedFirstAsync(microsecondsEach: 4_000)).ShouldBe([3, 3]);

    private async Task<int[]> ClientsServedFirstAsync(int microsecondsEach)
    {
        _listener.Start();
        var posted = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        var loop = new PollLoop("test", _clock, error => posted.TrySetException(error));
        var (sender, receiver) = Connect();
        await using var peer = new PolledStream(receiver, loop);
        var sockets = Enumerable.Range(0, Clients).Select(_ => Connect()).ToList();
        sockets.ForEach(static pair => Deliver(pair.Sender, pair.Receiver));
        var clients = sockets.ConvertAll(pair => new ClientStream(pair.Receiver, loop));
        var begun = new TaskCompletionSource<Task<int[]>>(TaskCreationOptions.RunContinuationsAsynchronously);
        loop.Post(new Work(() =>
        {
            clients.ForEach(client => _ = ServeAsync(client));
            begun.SetResult(Task.WhenAll(ReceiveAsync(), posted.Task));
        }));
        try
        {
            return await (await begun.Task).WaitAsync(TestNode.Patience);
        }
        finally
        {
            await Task.WhenAll(clients.Select(static client => client.StopWatchingAsync()));
            loop.Release();
        }

        async Task<int> ReceiveAsync()
        {
            await peer.ReadExactlyAsync(new byte[1]);
            return _served;
        }

        async Task ServeAsync(ClientStream client)
        {
            _ = await client.ReadAsync(new byte[1]);
            _clock.Microseconds += microsecondsEach;
            if (++_served > 1)
                return;
            Deliver(sender, receiver);
            loop.Post(new Work(() => posted.SetResult(_served)));
        }
    }

    private static void Deliver(Socket sender, Socket receiver)
    {
        sender.Send([1]);
        receiver.Poll(TestNode.Patience, SelectMode.SelectRead).ShouldBeTrue();
    }

    private (Socket Sender, Socket Receiver) Connect()
    {
        var sender = new Socket(SocketType.Stream, ProtocolType.Tcp);
        sender.Connect(_listener.LocalEndpoint);
        _sockets.AddRange([sender, _listener.AcceptSocket()]);
        return (sender, _sockets[^1]);
    }
}

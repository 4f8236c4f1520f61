using System.Net.Sockets;
using KvStore.Engine.Transport;
using KvStore.Loop;

namespace KvStore.Engine.Tests.Transport;

public sealed class ControlLoopTests : IDisposable
{
    private readonly ControlLoop _loop = new(PollLoop.IsSupported, static _ => { });
    private readonly Socket _listener = TcpStreams.Listen("127.0.0.1", port: 0, backlog: 1);

    public void Dispose() => _listener.Dispose();

    [Fact]
    public async Task A_handshake_runs_on_workers_and_its_caller_continues_on_the_loop()
    {
        using var peer = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await peer.ConnectAsync(_listener.LocalEndPoint!);
        await peer.SendAsync(new byte[1]);

        var threads = await _loop.RunAsync(async () =>
        {
            var socket = await PolledSockets.AcceptAsync(_listener, CancellationToken.None);
            await using var stream = new PolledStream(socket, ControlLoop.Current);
            var steps = await ControlLoop.HandshakeAsync(stream, async () =>
            {
                var first = Thread.CurrentThread.Name;
                await stream.ReadExactlyAsync(new byte[1]);
                return $"{first} {Thread.CurrentThread.Name}";
            });
            return $"{steps} {Thread.CurrentThread.Name}";
        }).WaitAsync(TestNode.Patience);

        threads.ShouldBe("kv-worker kv-worker kv-control");
    }

    [LinuxFact]
    public async Task A_socket_that_cannot_be_watched_fails_only_that_wait()
    {
        using var end = new CancellationTokenSource(TestNode.Patience);
        var first = _loop.RunAsync(() => PolledSockets.AcceptAsync(_listener, end.Token));

        // epoll refuses to add a socket twice.
        var second = _loop.RunAsync(() => PolledSockets.AcceptAsync(_listener, end.Token));

        (await Should.ThrowAsync<IOException>(second)).Message.ShouldStartWith("epoll_ctl failed");
        await end.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(first);
    }
}

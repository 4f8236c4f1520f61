using System.Net.Sockets;
using System.Text;
using KvStore.Loop;
using KvStore.Node.Gateway;
using KvStore.Protocol.Resp;

namespace KvStore.Node.Tests.Polling;

/// <summary>The transport on a loop: real sockets at one end, and the test actor as the connection.</summary>
/// <remarks>No other test runs meanwhile, since the open files of the whole process are counted.</remarks>
[Collection(nameof(StreamTransportTests))]
[CollectionDefinition(nameof(StreamTransportTests), DisableParallelization = true)]
public sealed class StreamTransportTests : NodeSpec
{
    private static readonly TimeSpan Patience = NodeFixture.Patience;

    [LinuxFact]
    public async Task What_a_client_has_sent_before_it_ended_its_sending_is_answered()
    {
        using var wire = await ConnectAsync();
        wire.Transport.IsClosedByClient().ShouldBeFalse();
        await wire.Client.SendAsync("one two"u8.ToArray());
        wire.Client.Shutdown(SocketShutdown.Send);
        (await ExpectMsgAsync<Received>()).Bytes.ShouldBe("one two"u8.ToArray());
        await ExpectMsgAsync<InputEnded>();
        wire.Transport.IsClosedByClient().ShouldBeTrue();

        wire.Transport.Send("three"u8.ToArray());
        await ExpectMsgAsync<Sent>();
        await wire.Transport.CloseAsync(isAbort: false);

        (await ReadToEndAsync(wire.Client)).ShouldBe("three");
    }

    [LinuxFact]
    public async Task A_client_that_reads_late_gets_every_byte_and_the_send_waits_for_it()
    {
        using var wire = await ConnectAsync();
        var reply = new byte[32 << 20];
        new Random(1).NextBytes(reply);
        wire.Transport.Send(reply);
        await AwaitAssertAsync(() => wire.Transport.IsStalled.ShouldBeTrue());

        await wire.Client.SendAsync("meanwhile"u8.ToArray());
        await ExpectMsgAsync<Received>();
        var received = new byte[reply.Length];
        await using var stream = new NetworkStream(wire.Client);
        await stream.ReadExactlyAsync(received).AsTask().WaitAsync(Patience);

        received.AsSpan().SequenceEqual(reply).ShouldBeTrue();
        await ExpectMsgAsync<Sent>();
        wire.Transport.IsStalled.ShouldBeFalse();
    }

    [LinuxFact]
    public async Task A_client_whose_bytes_are_not_released_can_send_no_more_than_the_bounds()
    {
        const long endless = 1L << 28;
        using var wire = await ConnectAsync();
        wire.Client.Blocking = false;
        var block = new byte[1 << 16];
        var sent = 0L;
        // What the system buffers depends on it; without a bound of the transport there is no end.
        while (sent < endless && wire.Client.Poll(TimeSpan.FromMilliseconds(200), SelectMode.SelectWrite))
            sent += wire.Client.Send(block, SocketFlags.None, out _);
        sent.ShouldBeLessThan(endless);

        var received = 0L;
        while (received < sent)
        {
            var chunk = await ExpectMsgAsync<Received>();
            received += chunk.Length;
            wire.Transport.Release([chunk], requests: 100);
        }
        received.ShouldBe(sent);
    }

    [LinuxFact]
    public async Task An_abort_resets_the_connection_also_while_a_send_waits()
    {
        using var wire = await ConnectAsync();
        wire.Transport.Send(new byte[32 << 20]);
        await AwaitAssertAsync(() => wire.Transport.IsStalled.ShouldBeTrue());
        await wire.Transport.CloseAsync(isAbort: true).WaitAsync(Patience);
        (await Should.ThrowAsync<SocketException>(ReadToEndAsync(wire.Client)))
            .SocketErrorCode.ShouldBe(SocketError.ConnectionReset);
    }

    [LinuxFact]
    public async Task A_reset_by_the_client_is_no_orderly_end()
    {
        using var wire = await ConnectAsync();
        wire.Client.Close(timeout: 0);
        await ExpectMsgAsync<Disconnected>();
    }

    [LinuxFact]
    public async Task A_short_reply_leaves_at_the_end_of_the_round()
    {
        using var wire = await ConnectAsync();
        (await SendOnLoopAsync(wire, "short"u8.ToArray(), () => wire.Client.Available)).ShouldBe(0);
        await ExpectMsgAsync<Sent>();
        wire.Loop.Rounds.ShouldBe(1);
        await wire.Transport.CloseAsync(isAbort: false);
        (await ReadToEndAsync(wire.Client)).ShouldBe("short");
    }

    [LinuxFact]
    public async Task A_long_reply_leaves_while_the_round_goes_on()
    {
        using var wire = await ConnectAsync();
        var reply = new byte[16 * 1024];
        (await SendOnLoopAsync(wire, reply, () => wire.Client.Poll(Patience, SelectMode.SelectRead))).ShouldBeTrue();
    }

    [LinuxFact]
    public async Task Connections_come_and_go_without_leaving_files_open()
    {
        using var listener = Listen(new GatewaySettings { Port = 0 });
        var endPoint = listener.Bind().EndPoint;
        async Task ComeAndGoAsync(int count)
        {
            for (var i = 0; i < count; i++)
            {
                using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await client.ConnectAsync(endPoint!);
                await (await ExpectMsgAsync<ClientConnected>()).Transport.CloseAsync(isAbort: i % 2 == 0);
            }
        }
        await ComeAndGoAsync(20);
        var before = Directory.GetFiles("/proc/self/fd").Length;
        await ComeAndGoAsync(300);
        Directory.GetFiles("/proc/self/fd").Length.ShouldBeLessThan(before + 100);
    }

    [LinuxFact]
    public async Task Connections_are_dealt_out_to_the_loops_in_turn_on_IPv6_too()
    {
        using var listener = Listen(new GatewaySettings { Host = "::1", Port = 0, Loops = 2 });
        var endPoint = listener.Bind().EndPoint;
        var loops = new List<PollLoop?>();
        for (var i = 0; i < 4; i++)
        {
            using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await client.ConnectAsync(endPoint!);
            var connected = await ExpectMsgAsync<ClientConnected>();
            connected.Remote.ShouldBe(client.LocalEndPoint);
            loops.Add(connected.Transport.ShouldBeOfType<StreamTransport>().Loop);
            await connected.Transport.CloseAsync(isAbort: false);
        }
        loops.Distinct().Count().ShouldBe(2);
        loops[2..].ShouldBe(loops[..2]);
    }

    // Returns what the observer sees right after the send, in the same round.
    private static async Task<T> SendOnLoopAsync<T>(Wire wire, byte[] bytes, Func<T> observe)
    {
        var seen = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        wire.Loop.Post(new Work(() =>
        {
            wire.Transport.Send(bytes);
            seen.SetResult(observe());
        }));
        return await seen.Task.WaitAsync(2 * Patience);
    }

    private static async Task<string> ReadToEndAsync(Socket client)
    {
        var text = new StringBuilder();
        var into = new byte[1 << 16];
        while (await client.ReceiveAsync(into).WaitAsync(Patience) is > 0 and var count)
            text.Append(Encoding.UTF8.GetString(into.AsSpan(0, count)));
        return text.ToString();
    }

    private ClientListener Listen(GatewaySettings settings) => new(
        TestActor,
        new GatewayEnvironment(settings, RequestLimits.Default, ActorRefs.Nobody, new(), TimeProvider.System),
        Sys.Log);

    private async Task<Wire> ConnectAsync()
    {
        using var listener = Listen(new GatewaySettings { Port = 0 });
        var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(listener.Bind().EndPoint!);
        var connected = await ExpectMsgAsync<ClientConnected>();
        listener.Claim(connected.Id);
        var transport = connected.Transport.ShouldBeOfType<StreamTransport>();
        // Its reader must not come back to the test's synchronization context.
        await Task.Run(() => transport.Start(new(TestActor, home: null, static _ => true)));
        return new Wire(client, transport);
    }

    private sealed record Wire(Socket Client, StreamTransport Transport) : IDisposable
    {
        public PollLoop Loop => Transport.Loop!;

        public void Dispose()
        {
            _ = Transport.CloseAsync(isAbort: true);
            Client.Dispose();
        }
    }

    private sealed class Work(Action act) : IThreadPoolWorkItem
    {
        public void Execute() => act();
    }
}

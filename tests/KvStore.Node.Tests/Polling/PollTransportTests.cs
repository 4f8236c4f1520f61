using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Text;
using KvStore.Loop;
using KvStore.Node.Polling;
using Microsoft.AspNetCore.Connections;

namespace KvStore.Node.Tests.Polling;

/// <summary>The transport by itself: real sockets at one end, the pipes that Kestrel gets at the other.</summary>
/// <remarks>No other test runs meanwhile, since the open files of the whole process are counted.</remarks>
[Collection(nameof(PollTransportTests))]
[CollectionDefinition(nameof(PollTransportTests), DisableParallelization = true)]
public sealed class PollTransportTests : IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly List<Exception> _errors = [];
    private IConnectionListener? _listener;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_listener is not null)
            await _listener.DisposeAsync();
        _errors.ShouldBeEmpty();
    }

    [LinuxFact]
    public async Task What_a_client_has_sent_before_it_ended_its_sending_is_answered()
    {
        var (client, connection) = await ConnectAsync();
        var gone = new TaskCompletionSource();
        await using var told = connection.ConnectionClosed.Register(() => gone.TrySetResult());
        await client.SendAsync("one two"u8.ToArray());
        client.Shutdown(SocketShutdown.Send);

        var input = connection.Transport.Input;
        var read = await input.ReadAsync().AsTask().WaitAsync(Patience);
        while (!read.IsCompleted)
        {
            input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            read = await input.ReadAsync().AsTask().WaitAsync(Patience);
        }
        Encoding.UTF8.GetString(read.Buffer).ShouldBe("one two");
        await connection.Transport.Output.WriteAsync("three"u8.ToArray());
        await connection.DisposeAsync();

        (await ReadToEndAsync(client)).ShouldBe("three");
        await gone.Task.WaitAsync(Patience);
    }

    [LinuxFact]
    public async Task A_client_that_reads_late_gets_every_byte_and_the_writer_waits_for_it()
    {
        var (client, connection) = await ConnectAsync();
        var block = new byte[1 << 20];
        Random.Shared.NextBytes(block);
        var sent = 0;
        ValueTask<FlushResult> flush;
        do
        {
            flush = connection.Transport.Output.WriteAsync(block);
            sent++;
        }
        while (flush.IsCompleted && sent < 1000);
        sent.ShouldBeLessThan(1000, "the writer is to wait while the client takes nothing");

        var received = 0L;
        var into = new byte[1 << 16];
        while (received < (long)sent * block.Length)
        {
            var count = await client.ReceiveAsync(into).WaitAsync(Patience);
            for (var i = 0; i < count; i += 997)
                into[i].ShouldBe(block[(received + i) % block.Length]);
            received += count;
        }
        (await flush.AsTask().WaitAsync(Patience)).IsCompleted.ShouldBeFalse();
        await connection.DisposeAsync();
    }

    [LinuxFact]
    public async Task A_client_that_is_not_read_can_send_no_more_than_the_bounds()
    {
        var (client, connection) = await ConnectAsync();
        client.Blocking = false;
        var block = new byte[1 << 16];
        var sent = 0L;
        // What the system buffers depends on it; without a bound of the pipe there is no end.
        while (sent < 1L << 30)
        {
            var count = client.Send(block, SocketFlags.None, out var error);
            sent += Math.Max(count, 0);
            if (error == SocketError.WouldBlock && !client.Poll(TimeSpan.FromMilliseconds(200), SelectMode.SelectWrite))
                break;
        }
        sent.ShouldBeLessThan(1L << 30);

        var received = 0L;
        while (received < sent)
        {
            var read = await connection.Transport.Input.ReadAsync().AsTask().WaitAsync(Patience);
            received += read.Buffer.Length;
            connection.Transport.Input.AdvanceTo(read.Buffer.End);
        }
        received.ShouldBe(sent);
        await connection.DisposeAsync();
    }

    [LinuxFact]
    public async Task An_aborted_connection_ends_both_its_reader_and_its_client()
    {
        var (client, connection) = await ConnectAsync();
        var reading = connection.Transport.Input.ReadAsync().AsTask();
        connection.Abort(new ConnectionAbortedException("enough"));
        (await Should.ThrowAsync<ConnectionAbortedException>(reading.WaitAsync(Patience))).Message.ShouldBe("enough");
        (await Should.ThrowAsync<SocketException>(ReadToEndAsync(client)))
            .SocketErrorCode.ShouldBe(SocketError.ConnectionReset, "it learns of it before the connection's code ends");
        await connection.DisposeAsync();
    }

    [LinuxFact]
    public async Task A_client_that_never_takes_its_last_replies_is_cut_off()
    {
        var (client, connection) = await ConnectAsync();
        while (connection.Transport.Output.WriteAsync(new byte[1 << 20]).IsCompleted)
        {
        }
        var ending = connection.DisposeAsync().AsTask();
        await ending.WaitAsync(Patience);
        client.Connected.ShouldBeTrue("it was never read from, and does not know");
    }

    [LinuxFact]
    public async Task Connections_come_and_go_without_leaving_files_open()
    {
        for (var i = 0; i < 50; i++)
            await ComeAndGoAsync();
        var before = Directory.GetFiles("/proc/self/fd").Length;
        for (var i = 0; i < 500; i++)
            await ComeAndGoAsync();
        Directory.GetFiles("/proc/self/fd").Length.ShouldBeLessThan(before + 100);
    }

    [LinuxFact]
    public async Task Connections_are_dealt_out_to_the_loops_in_turn()
    {
        var loops = new List<PollLoop?>();
        for (var i = 0; i < 4; i++)
        {
            var (client, connection) = await ConnectAsync();
            loops.Add(connection.Features.Get<PollLoop>());
            client.Dispose();
            await connection.DisposeAsync();
        }
        loops.Distinct().Count().ShouldBe(2);
        loops[2..].ShouldBe(loops[..2]);
    }

    [LinuxFact]
    public async Task It_listens_on_IPv6_too()
    {
        var (client, connection) = await ConnectAsync(IPAddress.IPv6Loopback);
        ((IPEndPoint)connection.RemoteEndPoint!).ShouldBe(client.LocalEndPoint);
        await connection.DisposeAsync();
    }

    [LinuxFact]
    public async Task What_is_put_off_happens_once_at_the_end_of_a_round_and_on_the_loop()
    {
        var (client, connection) = await ConnectAsync();
        var loop = connection.Features.Get<PollLoop>().ShouldNotBeNull();
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        loop.Post(new Work(() => loop.AtEndOfRound(new Work(() => done.TrySetResult(PollLoop.Current == loop)))));
        (await done.Task.WaitAsync(Patience)).ShouldBeTrue();
        loop.Rounds.ShouldBe(1);
        PollLoop.Current.ShouldBeNull();
        client.Dispose();
        await connection.DisposeAsync();
    }

    [LinuxFact]
    public async Task A_short_reply_leaves_at_the_end_of_the_round()
    {
        var (client, connection) = await ConnectAsync();
        (await WriteOnLoopAsync(connection, "short"u8.ToArray(), () => client.Available)).ShouldBe(0);
        await connection.DisposeAsync();
        (await ReadToEndAsync(client)).ShouldBe("short");
    }

    [LinuxFact]
    public async Task A_long_reply_leaves_while_the_round_goes_on()
    {
        var (client, connection) = await ConnectAsync();
        var reply = new byte[BlockPool.BlockBytes];
        (await WriteOnLoopAsync(connection, reply, () => client.Poll(Patience, SelectMode.SelectRead))).ShouldBeTrue();
        await connection.DisposeAsync();
        (await ReadToEndAsync(client)).Length.ShouldBe(reply.Length);
    }

    // Returns what the observer sees right after the flush, in the same round.
    private static async Task<T> WriteOnLoopAsync<T>(ConnectionContext connection, byte[] bytes, Func<T> observe)
    {
        var seen = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        connection.Features.Get<PollLoop>().ShouldNotBeNull().Post(new Work(() =>
        {
            _ = connection.Transport.Output.WriteAsync(bytes).AsTask();
            seen.SetResult(observe());
        }));
        return await seen.Task.WaitAsync(2 * Patience);
    }

    private static async Task<string> ReadToEndAsync(Socket client)
    {
        var text = new StringBuilder();
        var into = new byte[256];
        while (await client.ReceiveAsync(into).WaitAsync(Patience) is > 0 and var count)
            text.Append(Encoding.UTF8.GetString(into.AsSpan(0, count)));
        return text.ToString();
    }

    private async Task ComeAndGoAsync()
    {
        var (client, connection) = await ConnectAsync();
        client.Dispose();
        (await connection.Transport.Input.ReadAsync().AsTask().WaitAsync(Patience)).IsCompleted.ShouldBeTrue();
        await connection.DisposeAsync();
    }

    private async Task<(Socket Client, ConnectionContext Connection)> ConnectAsync(IPAddress? address = null)
    {
        _listener ??= await new PollTransport(Bind, TimeProvider.System, loops: 2, spins: true, _errors.Add)
            .BindAsync(new IPEndPoint(address ?? IPAddress.Loopback, 0));
        var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(_listener.EndPoint);
        return (client, (await _listener.AcceptAsync().AsTask().WaitAsync(Patience)).ShouldNotBeNull());
    }

    private static Socket Bind(EndPoint endPoint)
    {
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(endPoint);
        return socket;
    }

    private sealed class Work(Action act) : IThreadPoolWorkItem
    {
        public void Execute() => act();
    }
}

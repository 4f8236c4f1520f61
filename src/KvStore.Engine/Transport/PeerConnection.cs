using System.Net.Sockets;
using KvStore.Engine.Dispatch;
using KvStore.Engine.Wire;
using KvStore.Loop;

namespace KvStore.Engine.Transport;

/// <summary>One TCP connection to a peer, after its handshake.</summary>
internal sealed class PeerConnection(
    PolledStream network, Stream stream, FrameReader reader, TransportContext context, TransportCounters counters)
    : IAsyncDisposable
{
    private readonly SendProgress _progress = new(TimeProvider.System);

    // The bytes by which the reader's buffer has grown, and which it has claimed from the shared budget.
    private int _claimedBytes;

    public FrameSender Sender { get; } =
        new(stream, new Cork(network.Socket), context.MaxQueuedBytes, counters, network);

    /// <summary>Takes the content of each Direct frame, and must copy what it keeps; null to refuse those.</summary>
    public Action<ReadOnlySpan<byte>>? OnDirect { get; set; }

    /// <summary>
    /// Whether a message is a sign of life that would wait although the network works: behind much data that is making
    /// progress, or behind a write that only the store's busy loop can start or continue.
    /// </summary>
    public bool IsOvertakenBy(ReadOnlySpan<byte> pdu)
    {
        if (!PduChannel.IsStatus(pdu))
            return false;
        var own = Sender.Bytes;
        var all = SendProgress.WithKernel(network.Socket, own);
        return _progress.IsMovingBacklog(all) || (PduChannel.IsBusySignal(pdu) && SendProgress.IsHeldHere(own, all));
    }

    /// <summary>Passes each message to <paramref name="onMessage"/> until the connection ends.</summary>
    /// <remarks>Runs and completes on the loop of its socket, which may be the store's.</remarks>
    /// <param name="peer">For the log.</param>
    /// <param name="maxMessageBytes">A larger message ends the connection.</param>
    /// <param name="onMessage">Must copy what it keeps.</param>
    /// <param name="cancellation">Ends the reading.</param>
    public async Task ReceiveAsync(
        Address peer, int maxMessageBytes, Action<ReadOnlySpan<byte>> onMessage, CancellationToken cancellation)
    {
        // A read must begin on the thread that completes it; see ThreadSwitch.
        if (PollLoop.Current != network.Loop)
            await new ThreadSwitch(Task.CompletedTask, network.Loop.Post, CancellationToken.None);
        reader.Trust(maxMessageBytes + FrameSender.FrameOverheadBytes);
        context.Peers.OnOpened(peer, Sender, counters);
        try
        {
            while (true)
            {
                Deliver(onMessage);
                var room = reader.Room();
                if (!TryClaim(reader.BufferBytes - FrameReader.UsualBytes))
                {
                    context.Counters.AddUnassembled();
                    context.WarnOfPeer(peer, "too many large frames are arriving at once; reconnecting");
                    return;
                }
                var count = await stream.ReadAsync(room, cancellation);
                if (count == 0)
                    return;
                reader.Received(count);
                counters.AddIn(0, count);
            }
        }
        catch (FormatException error)
        {
            context.Counters.AddMalformed();
            context.WarnOfPeer(peer, $"closing the connection: {error.Message}");
        }
        catch (Exception error)
            when (error is IOException or SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // The failure detector reports a peer that stays away.
        }
        catch (Exception error)
        {
            // Nobody awaits a connection, and its association must still end in order.
            context.WarnOfPeer(peer, $"closing the connection after an internal error: {error}");
        }
        finally
        {
            TryClaim(0);
            context.Peers.OnClosed(peer, Sender);
        }
    }

    /// <summary>Waits for the end of an idle connection, and returns whether the peer has closed it in order.</summary>
    public async Task<bool> AwaitCloseAsync(CancellationToken cancellation)
    {
        try
        {
            return await stream.ReadAsync(new byte[1], cancellation) == 0;
        }
        catch (Exception error)
            when (error is IOException or SocketException or ObjectDisposedException or OperationCanceledException)
        {
            return false;
        }
    }

    /// <summary>Tells the peer that nothing more comes; reading goes on.</summary>
    public void EndSending()
    {
        try
        {
            network.Socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // The connection is broken already.
        }
    }

    /// <summary>Closes the socket. Call it only while <see cref="ReceiveAsync"/> is not running.</summary>
    public async ValueTask DisposeAsync()
    {
        Sender.Close();
        await stream.DisposeAsync();
    }

    private void Deliver(Action<ReadOnlySpan<byte>> onMessage)
    {
        // On the store's loop, the store handles all messages of one read in one turn.
        var turns = LoopTurns.Current is { } current && current.BeginBatch() ? current : null;
        var count = 0;
        try
        {
            for (; reader.TryRead(out var frame); count++)
            {
                var body = FrameChecksum.Verify(frame);
                var deliver = (FrameKind)body[0] switch
                {
                    FrameKind.Message => onMessage,
                    FrameKind.Direct when OnDirect is not null => OnDirect,
                    _ => throw new FormatException($"A frame of kind {body[0]} where a message was expected."),
                };
                deliver(body[1..]);
            }
        }
        finally
        {
            counters.AddIn(count, 0);
            turns?.EndBatch();
        }
    }

    private bool TryClaim(int bytes)
    {
        if (bytes > _claimedBytes && !context.FrameBuffers.TryClaim(bytes - _claimedBytes))
            return false;
        if (bytes < _claimedBytes)
            context.FrameBuffers.Release(_claimedBytes - bytes);
        _claimedBytes = bytes;
        return true;
    }
}

using Akka.Remote.Transport;
using Google.Protobuf;
using KvStore.Engine.Dispatch;
using KvStore.Engine.Wire;

namespace KvStore.Engine.Transport;

/// <summary>An Akka.Remote association: a control and a data connection, which end together.</summary>
/// <remarks>Its asynchronous methods run on the <see cref="ControlLoop"/>.</remarks>
internal sealed class PeerAssociation(
    Address local, Address remote, PeerConnection control, TransportContext context, bool isInbound)
    : AssociationHandle(local, remote)
{
    /// <summary>Akka wraps a message once more after it has checked its size.</summary>
    private const int WrapperBytes = 16;

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _abort = new();
    private readonly TaskCompletionSource _closing = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile PeerConnection? _data;
    private volatile bool _hasHeard;
    private long _receivedAt;

    /// <summary>Completes when the peer's first PDU has been passed to Akka.</summary>
    public Task Answered => _answered.Task;

    public Task Ended => _ended.Task;

    /// <summary>The time since the peer's last PDU.</summary>
    public TimeSpan Silence => TimeProvider.System.GetElapsedTime(Volatile.Read(ref _receivedAt));

    /// <summary>Reads the store's messages on the data connection of an inbound association.</summary>
    public StoreEnvelopes? Envelopes { get; init; }

    /// <summary>Never asks Akka to retry, since its writer would buffer without a bound meanwhile.</summary>
    public override bool Write(ByteString payload)
    {
        if (_data is { } data && PduChannel.Of(payload.Span) == Channel.Data && !data.IsOvertakenBy(payload.Span))
            data.Sender.Send(payload.Memory, LoopTurns.Current);
        else
            control.Sender.Send(payload.Memory);
        return true;
    }

    /// <summary>Sends a Direct frame after the store's earlier messages; false until the peer has answered.</summary>
    public bool TrySendDirect(byte[] content)
    {
        if (_data is not { } data || !_hasHeard || _closing.Task.IsCompleted)
            return false;
        data.Sender.Send(content, LoopTurns.Current, FrameKind.Direct);
        return true;
    }

    [Obsolete("Obsolete in Akka.NET, which calls it all the same.")]
    public override void Disassociate() => Close();

    /// <summary>Ends the association after what is queued has been written.</summary>
    public void Close() => _closing.TrySetResult();

    /// <summary>Ends the association without waiting for the peer.</summary>
    public void Abort()
    {
        _abort.Cancel();
        Close();
    }

    /// <summary>Uses the data connection until the association has ended. A second one is ignored.</summary>
    public async Task RunDataAsync(PeerConnection data)
    {
        lock (_gate)
        {
            if (_data is not null || _closing.Task.IsCompleted)
                return;
            _data = data;
        }
        // Nothing may overtake the Associate, which comes on the control connection.
        await Task.WhenAny(
            ControlLoop.WaitAsync(Answered, _abort.Token), ControlLoop.WaitAsync(_closing.Task, _abort.Token));
        if (Answered.IsCompleted)
            await ReceiveAsync(data, Envelopes);
        await ControlLoop.WaitAsync(Ended, context.Settings.FlushOnClose, CancellationToken.None);
    }

    /// <summary>Runs the association until either end closes it.</summary>
    public async Task RunAsync()
    {
        var controlReceived = ReceiveAsync(control, envelopes: null);
        await ControlLoop.WaitAsync(_closing.Task, CancellationToken.None);
        PeerConnection[] connections;
        lock (_gate)
            connections = _data is { } data ? [control, data] : [control];
        using var linger = new Deadline(context.Settings.FlushOnClose, _abort.Token);
        foreach (var connection in connections)
        {
            connection.Sender.Close();
            await ControlLoop.WaitAsync(connection.Sender.Ended, linger.Token);
            connection.EndSending();
        }
        // A socket that is closed with unread bytes resets the connection, and the peer could lose the last PDU.
        await ControlLoop.WaitAsync(controlReceived, linger.Token);
        Abort();
        await ControlLoop.WaitAsync(controlReceived, CancellationToken.None);
        _ = NotifyEndAsync();
        _ended.TrySetResult();
    }

    // Akka may take the association over after it has ended.
    private async Task NotifyEndAsync()
    {
        if (!ReadHandlerSource.Task.IsCompleted)
            await NodeThreads.After(ReadHandlerSource.Task, CancellationToken.None);
        (await ReadHandlerSource.Task).Notify(new Disassociated(DisassociateInfo.Unknown));
    }

    private async Task ReceiveAsync(PeerConnection connection, StoreEnvelopes? envelopes)
    {
        await ControlLoop.WaitAsync(ReadHandlerSource.Task, context.Settings.HandshakeTimeout, _abort.Token);
        // Akka may give an association up before it takes it over.
        if (ReadHandlerSource.Task.IsCompletedSuccessfully)
        {
            var listener = await ReadHandlerSource.Task;
            var received = connection.ReceiveAsync(
                RemoteAddress,
                context.MaxMessageBytes + WrapperBytes,
                pdu => Deliver(pdu, listener, envelopes),
                _abort.Token);
            await ControlLoop.WaitAsync(received, CancellationToken.None);
        }
        Close();
    }

    private void Deliver(ReadOnlySpan<byte> bytes, IHandleEventListener listener, StoreEnvelopes? envelopes)
    {
        Volatile.Write(ref _receivedAt, TimeProvider.System.GetTimestamp());
        if (envelopes?.TryDeliver(bytes) == true)
            return;
        if (context.IsUntrustedMode)
            PduSequence.RequireInRange(bytes);
        // ByteString.CopyFrom would clear the array first.
        var copy = GC.AllocateUninitializedArray<byte>(bytes.Length);
        bytes.CopyTo(copy);
        var pdu = UnsafeByteOperations.UnsafeWrap(copy);
        var isFirst = !Answered.IsCompleted;
        if (isFirst && isInbound)
            AssociatePdu.RequireOrigin(pdu, RemoteAddress);
        // Akka may deliver messages before Notify returns, and a Direct frame must be able to follow them.
        _hasHeard = true;
        listener.Notify(new InboundPayload(pdu));
        if (isFirst)
            _answered.TrySetResult();
    }
}

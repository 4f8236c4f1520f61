using System.Buffers;
using System.Threading.Tasks.Sources;
using KvStore.Commands;
using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Blocking;
using KvStore.Commands.Sessions;
using KvStore.Loop;
using KvStore.Node.Clients;
using KvStore.Node.Polling;
using KvStore.Protocol.Resp;
using Microsoft.AspNetCore.Connections;

namespace KvStore.Node.Gateway;

/// <summary>
/// One client: reads its bytes, Tells all complete commands to the store as one batch, and sends the replies when the
/// batch comes back. It is its own batch and its own awaitable, so that a read costs no allocation. At most one batch
/// is under way, which keeps replies in the order of requests. Should the store have ended, the batch does not come
/// back; the connection then ends with the gateway's drain.
/// </summary>
internal sealed class ClientConnection(
    ConnectionContext transport,
    ClientSession session,
    RequestLimits limits,
    IActorRef store,
    ClientRegistry clients,
    TimeProvider time) : ClientBatch(limits), IValueTaskSource<BatchStatus>, IThreadPoolWorkItem
{
    private const int PhaseBits = 2;
    private const long PhaseMask = (1 << PhaseBits) - 1;

    // Messages are sent in portions of about this size: what the client does not take stays where it is counted.
    private const int MaxUnsentBytes = 64 * 1024;

    // The most that is written in one go. The client is read in between messages, which may come as fast as they go.
    private const int MaxRoundBytes = 1024 * 1024;

    // What Redis takes of a client that has yet to log in: ten arguments of 16 KiB. Few of them could else hold all
    // that kv.limits.input allows.
    private const int MaxBytesBeforeLogin = 10 * 16 * 1024;

    private static readonly byte[] NotLoggedIn = "-NOAUTH Authentication required.\r\n"u8.ToArray();

    private static readonly byte[] TooMuchInput =
        "-ERR too much memory is used by incomplete requests on this node; see kv.limits.input\r\n"u8.ToArray();

    private readonly RequestParser _parser = new(limits, StoreCommands.Table);

    // Null on a transport that has none.
    private readonly PollLoop? _loop = transport.Features.Get<PollLoop>();
    private readonly ReadSize? _readSize = transport.Features.Get<ReadSize>();

    private ManualResetValueTaskSourceCore<BatchStatus> _executed;
    private BatchStatus _status;

    // What the connection waits for (2 bits) and since when (a timestamp above them), in one word: the sweep for
    // time-outs, which reads it from another thread, must not pair the one with an older other. Written by the
    // connection's own loop.
    private long _waiting;

    private volatile bool _isEnding;

    // What the registry counts for this connection. Written by its own loop.
    private long _inputBytes;

    private long _unflushed;

    // Since when too many messages wait; 0 while they do not. Written by the sweep.
    private long _isBehindSince;

    /// <summary>What the connection waits for.</summary>
    private enum Phase : long
    {
        Input,
        Store,
        Output,
    }

    /// <inheritdoc/>
    public override ClientSession Session { get; } = session;

    /// <summary>True when the client spoke HTTP, and was closed for that.</summary>
    public bool HasSpokenHttp => _parser.IsHttp;

    /// <inheritdoc/>
    /// <remarks>
    /// A loop serves all its connections on one stack: on its thread what follows may run at once, and from any other
    /// it goes there.
    /// </remarks>
    public override void OnExecuted(BatchStatus status)
    {
        _status = status;
        if (_loop is not null && _loop != PollLoop.Current)
        {
            _loop.Post(this);
            return;
        }
        _executed.RunContinuationsAsynchronously = _loop is null;
        _executed.SetResult(status);
    }

    /// <summary>Serves the client until it leaves, quits, breaks the protocol, or the gateway stops.</summary>
    public async Task RunAsync()
    {
        var input = transport.Transport.Input;
        while (true)
        {
            WaitFor(Phase.Input);
            var read = await input.ReadAsync();
            var buffer = read.Buffer;
            // What came in the moment in which the connection was to end is answered still.
            var isOpen = !read.IsCanceled || (_isEnding && !buffer.IsEmpty) || await OnWokenAsync();
            var requests = 0;
            while (isOpen && !buffer.IsEmpty)
            {
                buffer = buffer.Slice(_parser.Parse(buffer, Commands));
                requests += Commands.Count;
                isOpen = !_parser.IsHttp && (Commands.Count == 0 || await ExecuteAsync());
            }
            var taken = read.Buffer.Length - buffer.Length;
            clients.CountReceived(taken);
            _readSize?.Observe(taken, requests);
            input.AdvanceTo(buffer.Start, buffer.End);
            // A reset or an abort throws in the read, so this is an orderly end of the input.
            if (isOpen && !_isEnding && read.IsCompleted)
            {
                _parser.Finish(Commands);
                if (Commands.Count > 0)
                    await ExecuteAsync();
            }
            if (!isOpen || _isEnding || read.IsCompleted || !await MayHoldAsync())
                return;
        }
    }

    /// <summary>
    /// Counts the client as gone: a command that waits for something need not wait on. Called from any thread, also
    /// when the client has only ended its sending.
    /// </summary>
    public void Leave()
    {
        if (Session.IsGone)
            return;
        Session.IsGone = true;
        if (Session.Waiting is BlockedClient)
            store.Tell(new ClientLeft(Session), ActorRefs.NoSender);
    }

    /// <summary>
    /// Ends the connection if its client has sent nothing for so long: the gateway stops, and one that is in the middle
    /// of something is to read first that it has to go on elsewhere. Called from any thread.
    /// </summary>
    public void EndIfQuiet(TimeSpan quiet)
    {
        var waiting = Volatile.Read(ref _waiting);
        if ((Phase)(waiting & PhaseMask) == Phase.Input && time.GetElapsedTime(waiting >> PhaseBits) >= quiet)
            End();
    }

    /// <summary>The connection ends, and holds no input any more.</summary>
    public void Release()
    {
        clients.TryHold(-_inputBytes);
        _inputBytes = 0;
    }

    /// <summary>
    /// Ends the connection when it has waited for too long; called by the sweep. A subscriber may listen for ever, but
    /// has to read.
    /// </summary>
    /// <param name="settings">For how long a client may not take what it is sent.</param>
    public void CheckTimeouts(GatewaySettings settings)
    {
        var waiting = Volatile.Read(ref _waiting);
        var phase = (Phase)(waiting & PhaseMask);
        var waited = time.GetElapsedTime(waiting >> PhaseBits);
        var idle = clients.IdleTimeout;
        if (phase == Phase.Output && waited > settings.WriteTimeout)
            Abort(EndReason.Write, "The client did not read its replies within kv.gateway.write-timeout.");
        else if (IsBehindForLong(settings))
            Abort(EndReason.Messages, "Pending messages exceeded kv.limits.subscriber-soft for too long.");
        else if (phase == Phase.Input && idle > TimeSpan.Zero && waited > idle && !Session.IsListener)
            EndIdle();
    }

    /// <summary>
    /// Ends the connection: CLIENT KILL. One that waits for its client ends in order. Any other is cut off, and what
    /// the store keeps of it comes back in its time, to no reader. That happens on a thread of the pool, since the read
    /// that ends takes the whole connection down on the thread that ends it, and the caller is the store.
    /// </summary>
    public void Kill() =>
        ThreadPool.UnsafeQueueUserWorkItem(static connection => connection.EndOrAbort(), this, preferLocal: false);

    void IThreadPoolWorkItem.Execute() => OnExecuted(_status);

    BatchStatus IValueTaskSource<BatchStatus>.GetResult(short token) => _executed.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<BatchStatus>.GetStatus(short token) => _executed.GetStatus(token);

    void IValueTaskSource<BatchStatus>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _executed.OnCompleted(continuation, state, token, flags);

    /// <summary>Has the batch executed and its replies sent; false when the connection shall end.</summary>
    private async ValueTask<bool> ExecuteAsync()
    {
        BatchStatus status;
        do
        {
            _executed.Reset();
            WaitFor(Phase.Store);
            store.Tell(this, ActorRefs.NoSender);
            status = await new ValueTask<BatchStatus>(this, _executed.Version);
            if (!await SendAsync())
                return false;
            if (Session.Waiting is not IOutsideWork { IsOver: false } work)
                continue;
            WaitFor(Phase.Store);
            await OutsideWork.DoAsync(work, time);
        }
        while (status == BatchStatus.OutputFull);
        Commands.Reset();
        return status != BatchStatus.Close;
    }

    private ValueTask<bool> SendAsync()
    {
        if (Commands.Output.Length > MaxRoundBytes)
            return SendInPortionsAsync();
        Write(Commands.Output.Written);
        Commands.Output.Clear();
        return FlushAsync();
    }

    // Copying or encrypting a long reply at once would keep other clients waiting, and hold it in memory twice.
    private async ValueTask<bool> SendInPortionsAsync()
    {
        // Only once: the write timeout applies to the whole reply.
        WaitFor(Phase.Output);
        var isOpen = true;
        for (var rest = Commands.Output.Bytes.AsMemory(0, Commands.Output.Length); isOpen && !rest.IsEmpty;)
        {
            var portion = rest[..Math.Min(rest.Length, MaxRoundBytes)];
            rest = rest[portion.Length..];
            clients.CountSent(portion.Length);
            transport.Transport.Output.Write(portion.Span);
            isOpen = !(await transport.Transport.Output.FlushAsync()).IsCompleted;
        }
        Commands.Output.Clear();
        return isOpen;
    }

    /// <summary>A read has ended without input: the connection is to end, or there are messages to send.</summary>
    private async ValueTask<bool> OnWokenAsync()
    {
        if (_isEnding || Session.Pushes is not { } pushes)
            return false;
        pushes.BeginTaking();
        var (unsent, sent) = (0, 0);
        while (sent < MaxRoundBytes && pushes.TryTake(out var message))
        {
            Write(message);
            unsent += message.Length;
            if (unsent < MaxUnsentBytes)
                continue;
            if (!await FlushAsync())
                return false;
            sent += unsent;
            unsent = 0;
        }
        // The next read ends at once again, with what the client has sent until then.
        if (sent >= MaxRoundBytes)
            transport.Transport.Input.CancelPendingRead();
        return unsent == 0 || await FlushAsync();
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        transport.Transport.Output.Write(bytes);
        _unflushed += bytes.Length;
    }

    private async ValueTask<bool> FlushAsync()
    {
        WaitFor(Phase.Output);
        clients.CountSent(_unflushed);
        _unflushed = 0;
        var flushed = await transport.Transport.Output.FlushAsync();
        return !flushed.IsCompleted;
    }

    private void EndOrAbort()
    {
        if ((Phase)(Volatile.Read(ref _waiting) & PhaseMask) == Phase.Input)
            End();
        else
            transport.Abort(new ConnectionAbortedException("CLIENT KILL has closed the connection."));
    }

    private void EndIdle()
    {
        // The sweep may come again before the connection has ended.
        if (!_isEnding)
            clients.CountEnded(EndReason.Idle);
        End();
    }

    private void Abort(EndReason reason, string why)
    {
        clients.CountEnded(reason);
        transport.Abort(new ConnectionAbortedException(why));
    }

    private bool IsBehindForLong(GatewaySettings settings)
    {
        if (Session.Pushes is not { } pushes || pushes.Bytes <= settings.SubscriberSoftBytes)
            _isBehindSince = 0;
        else if (_isBehindSince == 0)
            _isBehindSince = time.GetTimestamp();
        return _isBehindSince != 0 && time.GetElapsedTime(_isBehindSince) > settings.SubscriberSoftTime;
    }

    // Of most reads nothing is left over, and the numbers are the same.
    private ValueTask<bool> MayHoldAsync()
    {
        var held = _parser.HeldBytes;
        var more = held - _inputBytes;
        _inputBytes = held;
        if (more == 0)
            return new ValueTask<bool>(result: true);
        if (!clients.TryHold(more, Session.IsSpared))
            return RefuseInputAsync(TooMuchInput);
        return held > MaxBytesBeforeLogin && HasToLogIn ? RefuseInputAsync(NotLoggedIn)
            : new ValueTask<bool>(result: true);
    }

    private bool HasToLogIn =>
        Session.User == User.Anonymous && Session.CertificateName is null && clients.NeedsLogin();

    private async ValueTask<bool> RefuseInputAsync(byte[] error)
    {
        // Before the error, which may wait for its client: meanwhile others would be refused for what this one holds.
        _parser.Abandon();
        Release();
        clients.CountEnded(EndReason.Input);
        Write(error);
        await FlushAsync();
        return false;
    }

    // The connection ends once it waits for input.
    private void End()
    {
        _isEnding = true;
        transport.Transport.Input.CancelPendingRead();
    }

    private void WaitFor(Phase phase) => Volatile.Write(ref _waiting, (time.GetTimestamp() << PhaseBits) | (long)phase);
}

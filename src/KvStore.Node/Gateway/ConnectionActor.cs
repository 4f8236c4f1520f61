using System.Runtime.ExceptionServices;
using KvStore.Commands;
using KvStore.Engine;
using KvStore.Node.Clients;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Node.Gateway;

// The connection's StreamTransport turns a socket, TLS or in-memory pipes into messages. It reads up to 2.25 MiB ahead,
// and so notices a client that leaves while its command blocks. A batch yields between two commands when its
// BatchBudget is spent: its replies leave, and the rest waits for a round of the other clients. The behaviours are:
// * Idle waits for input or a push, and ends after the idle timeout. Subscribed is the same without that timeout.
// * Draining is the same while the node stops, and ends between two requests. Lingering follows its last reply.
// * Executing waits for the store to return the batch. Blocked does too, and tells the store if the client leaves.
// * Sending waits for the client to take the output. It ends after the write timeout, or if too many pushes wait.
//
// The store appends published messages to the connection's PushQueue. The first one wakes this actor, which sends them
// in portions. While the store runs this connection's batch, it interleaves messages with the replies itself. The
// invalidations of CLIENT TRACKING use the same queue, but never overtake the reply of an earlier read.

/// <summary>
/// Serves one client: parses its bytes, sends the store a batch of commands, and writes the replies. Only one batch is
/// in flight, which keeps the replies in order. Input and pushes that arrive meanwhile wait their turn.
/// <code>
/// Idle, Subscribed or Draining → Executing (→ Blocked) → Sending → …
/// </code>
/// </summary>
internal sealed partial class ConnectionActor : ActorBase
{
    /// <summary>How long others wait for the memory of a command that does not end, such as WAIT.</summary>
    private const int MaxRunningSeconds = 60;

    private readonly GatewayEnvironment _gateway;
    private readonly IClientTransport _transport;
    private readonly ConnectionInput _input;
    private readonly ConnectionPushes _pushes;
    private readonly ConnectionBatch _batch;

    // Every request passes through these, and a method group would be allocated each time.
    private readonly Receive _idle;
    private readonly Receive _executing;
    private readonly Receive _sending;

    private Next _afterSend;
    private long _waitingSince;
    private bool _isClosedInOrder;

    public ConnectionActor(ClientConnected client, GatewayEnvironment gateway)
    {
        (_gateway, _transport) = (gateway, client.Transport);
        (_idle, _executing, _sending) = (Idle, Executing, Sending);
        (_behaviour, _inbox) = (_idle, new(base.Self, ActorEngine.HomeOf(Context), Receive));
        _pushes = new ConnectionPushes(Self, gateway);
        var nowMs = gateway.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var session = new ClientSession(client.Id, client.Address, client.LocalAddress, nowMs)
        {
            CertificateName = client.CertificateName,
            IsOnUnixSocket = client.IsOnUnixSocket,
            Job = client.Job,
            IsEmbedder = client.IsEmbedder,
            Pushes = _pushes,
            DefaultLevels = gateway.Settings.Levels,
            WantsForwarding = client.IsInProcess,
            SentinelOffset = client.IsToSentinel ? gateway.Settings.SentinelOffset : 0,
            PortShift = client.PortShift,
            IsSocketClosed = _transport.IsClosedByClient,
        };
        var renamed = client.Job == NodeJob.None ? gateway.Settings.Commands : null;
        _input = new ConnectionInput(Self, _transport, gateway, renamed ?? StoreCommands.Table);
        _batch = new ConnectionBatch(session, _inbox, gateway);
    }

    /// <summary>The step after a send. Pushes and input take turns, so that neither starves the other.</summary>
    private enum Next
    {
        Pushes,
        Input,
        RestOfBatch,
        Download,
        Linger,
        Close,
    }

    private ClientSession Session => _batch.Session;

    private CommandBatch Commands => _batch.Commands;

    private TimeSpan Waited => _input.IsWaiting && !_transport.IsStalled
        ? TimeSpan.Zero
        : _gateway.Time.GetElapsedTime(_waitingSince);

    protected override void PreStart()
    {
        _gateway.Clients.Add(Session);
        _batch.JoinBudget();
        AwaitInput();
        _transport.Start(_inbox);
    }

    protected override void PostStop()
    {
        _inbox.Close();
        Session.IsGone = true;
        (Commands.Output.Claim as ReplyClaim)?.Abandon();
        if (Commands.Count > 0)
            ReportLeaving();
        _input.Abandon();
        EndDownload();
        _batch.Release();
        _ = _transport.CloseAsync(isAbort: !_isClosedInOrder);
    }

    /// <summary>Waits for the client, with nothing left to do.</summary>
    private bool Idle(object message)
    {
        if (TryQueue(message))
        {
            ServeInput();
            return true;
        }
        switch (message)
        {
            case CheckTimeouts when _gateway.Clients.IdleTimeout is { Ticks: > 0 } timeout && Waited > timeout:
                _gateway.Clients.CountEnded(EndReason.Idle);
                Close();
                return true;
            case CheckProgress when _input.CountStall() > MemoryBudget.PatienceSeconds:
                if (_input.OnStalled() is { } error)
                    Refuse(error);
                return true;
            case Drain:
                BeginDraining();
                Become(Draining);
                return Draining(message);
            case KillClient:
                Close();
                return true;
            default:
                return InAnyState(message);
        }
    }

    /// <summary>Idle, but without a timeout: a subscriber may listen for ever, and the node's jobs may pause.</summary>
    private bool Subscribed(object message) => message is CheckTimeouts || Idle(message);

    /// <summary>Waits for the store, which has the batch.</summary>
    private bool Executing(object message)
    {
        switch (message)
        {
            case Executed executed:
                OnExecuted(executed.Status);
                return true;
            case CommandBlocked:
                _input.ReleaseTurn();
                Become(Blocked);
                if (Session.IsGone)
                    ReportLeaving();
                return true;
            default:
                return TryQueue(message) || InAnyState(message);
        }
    }

    /// <summary>Waits in a command such as BLPOP, which must not take an element for a client that has left.</summary>
    private bool Blocked(object message)
    {
        var isHandled = message is CommandBlocked || Executing(message);
        if (message is InputEnded or Drain)
            ReportLeaving();
        return isHandled;
    }

    /// <summary>Waits until the transport has taken the output.</summary>
    private bool Sending(object message)
    {
        switch (message)
        {
            case Sent:
                Commands.Output.Clear();
                _pushes.OnSent();
                Proceed(_afterSend);
                return true;
            case CheckTimeouts when _input.OnSendStalled(Session, Waited):
                _waitingSince = _gateway.Time.GetTimestamp();
                return true;
            case CheckTimeouts when Waited > _gateway.Settings.WriteTimeout:
            case CheckTimeouts when _transport.CountStall() > MemoryBudget.PatienceSeconds && _batch.HoldsNeededMemory:
                Abort(EndReason.Write);
                return true;
            case CheckTimeouts when _pushes.IsBehindForLong():
                Abort(EndReason.Messages);
                return true;
            case KillClient when !_transport.IsStalled:
                _afterSend = Next.Close;
                return true;
            default:
                return TryQueue(message) || InAnyState(message);
        }
    }

    private bool InAnyState(object message)
    {
        switch (message)
        {
            case Disconnected or KillClient:
                Stop();
                return true;
            case Drain:
                BeginDraining();
                return true;
            case CheckProgress when _input.CountStall() > MaxRunningSeconds:
                _input.ReleaseTurn();
                return true;
            case Status.Failure failure:
                ExceptionDispatchInfo.Throw(failure.Cause);
                return true;
            default:
                return message is CheckTimeouts or CheckProgress;
        }
    }

    // Notes new work; false for any other message.
    private bool TryQueue(object message)
    {
        switch (message)
        {
            case Received received:
                _input.Add(received);
                return true;
            case InputEnded:
                _input.HasEnded = Session.IsGone = true;
                return true;
            case RoomGranted:
                _input.OnGranted(Session);
                return true;
            case PushesQueued:
                _pushes.AreQueued = true;
                return true;
            default:
                return false;
        }
    }

    private void OnExecuted(BatchStatus status)
    {
        if (status != BatchStatus.OutputFull)
            _input.OnExecuted(Commands, Session);
        var next = status switch
        {
            BatchStatus.OutputFull => Next.RestOfBatch,
            BatchStatus.Close when Session.AwaitsRdb => Next.Download,
            BatchStatus.Close => IsDraining ? Next.Linger : Next.Close,
            _ => EndsAfterReply() ? Next.Linger : Next.Pushes,
        };
        if (Commands.Output.Length > 0)
            Send(Commands.Output.Bytes.AsMemory(0, Commands.Output.Length), next);
        else
            Proceed(next);
    }

    private void Proceed(Next next)
    {
        if (next == Next.Close)
            Close();
        else if (next == Next.Linger)
            Linger();
        else if (next == Next.Download)
            ContinueDownload();
        else if (next == Next.RestOfBatch)
            Execute();
        else if (next == Next.Pushes && _pushes.TryTakePortion(Commands, out var portion))
            Send(portion, Next.Input);
        else
            ServeInput();
    }

    private void ServeInput()
    {
        if (_input.TryParse(Commands, Session))
        {
            Execute();
        }
        else if (_input.IsHttp)
        {
            _context.Parent.Tell(new SpokeHttp(Session.Address), Self);
            Close();
        }
        else if (_input.HasEnded && !_input.IsWaiting)
        {
            Close();
        }
        else if (_input.CheckLimits(Session) is { } error)
        {
            Refuse(error);
        }
        else if (_pushes.TryTakePortion(Commands, out var portion))
        {
            Send(portion, Next.Input);
        }
        else
        {
            AwaitInput();
        }
    }

    private void Refuse(byte[] error)
    {
        _gateway.Clients.CountEnded(EndReason.Input);
        Send(error, Next.Close);
    }

    private void AwaitInput()
    {
        _waitingSince = _gateway.Time.GetTimestamp();
        Become(IsDraining ? Draining : Session.IsListener || Session.Job != NodeJob.None ? Subscribed : _idle);
    }

    private void Execute()
    {
        Become(_executing);
        _batch.Submit();
    }

    private void Send(ReadOnlyMemory<byte> bytes, Next next)
    {
        (_afterSend, _waitingSince) = (next, _gateway.Time.GetTimestamp());
        Become(_sending);
        _gateway.Clients.CountSent(bytes.Length);
        _transport.Send(bytes);
    }

    private void ReportLeaving() => _gateway.Store.Tell(new ClientLeft(Session), ActorRefs.NoSender);
}

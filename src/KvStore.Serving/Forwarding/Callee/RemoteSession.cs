using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core;
using KvStore.Core.Binary;
using KvStore.Core.Flow;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Consistency;
using KvStore.Protocol.Resp;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Callee;

/// <summary>
/// Runs the requests of a connection of another node. The store runs its batch like that of any client, so consistency
/// levels, transactions, blocking and the wait for the log all apply. Used on the store's turn.
/// </summary>
public sealed class RemoteSession : IRemoteSession
{
    private readonly IncomingLink _link;
    private readonly Connections _connections;
    private readonly BlockedClients _blocked;
    private readonly ReceiptWriter _receipts;
    private readonly long _maxReplyBytes;
    private readonly List<byte[]> _replies = [];
    private long _replyBytes;
    private long _heldBytes;
    private long? _lastReplyBytes;
    private long _watchNumber;
    private bool _isBlocked;
    private bool _isAbandoned;
    private RunOutcome? _stoppedAs;

    internal RemoteSession(
        IncomingLink link, long id, Connections connections, BlockedClients blocked, RequestLimits limits)
    {
        (_link, Id, _connections, _blocked) = (link, id, connections, blocked);
        (Commands, _maxReplyBytes) = (new(limits), limits.MaxOutputBytes);
        _receipts = link.CreateReceiptWriter(this);
        Session = new(id: 0, address: "", localAddress: "", connectedAtMs: 0) { Remote = this };
    }

    /// <summary>The commands of its request, and their replies.</summary>
    public CommandBatch Commands { get; }

    /// <summary>Its session.</summary>
    public ClientSession Session { get; }

    /// <summary>For the store, to keep its own state with the session.</summary>
    public object? Owner { get; set; }

    /// <summary>True if its client is connected to this node.</summary>
    public bool IsLocal => _link.IsLocal;

    /// <summary>True if its caller has this node's writes before its client gets the replies.</summary>
    public bool IsCopiedByCaller => Request is { IsForLeader: true } && _link.IsFromWitness;

    internal long Id { get; }

    /// <summary>Holds the arguments of <see cref="Commands"/>.</summary>
    internal ArgumentList Arguments { get; } = new();

    /// <summary>Its current request; null between a reply and the next.</summary>
    internal Request? Request { get; private set; }

    /// <summary>The <see cref="FrameKind.Watch"/> before that request; null for none.</summary>
    internal byte[]? CarriedWatch { get; set; }

    /// <summary>True if a <see cref="FrameKind.Numbers"/> has come before it.</summary>
    internal bool HasNumbers { get; set; }

    /// <summary>True once the store has been given that request.</summary>
    internal bool HasStarted { get; set; }

    /// <summary>Set if that request has changed definitions in a round that is committed.</summary>
    internal Confirmation? Definitions { get; set; }

    /// <summary>True until the voters have confirmed that change, and the other live nodes have it too.</summary>
    internal bool AwaitsDefinitions =>
        Definitions is not null && (!Definitions.IsOver || Session.Announcement is { IsOver: false });

    /// <inheritdoc cref="IRemoteSession.IsInRounds"/>
    internal bool IsInRounds => Request?.Level > ConsistencyLevel.Leader;

    /// <summary>True if a round only confirms that this node has every acknowledged write.</summary>
    internal bool RunsAfterRound =>
        Commands.Count == 1 && Commands.BeginsWith(CommandFlags.Query);

    /// <summary>The size of the replies to its request so far.</summary>
    internal long ReplyBytes => _replyBytes + Commands.Output.Length;

    /// <summary>True if its request is for a round, and writes much.</summary>
    internal bool IsHeavyWrite => Request is { MayWrite: true } request && request.SizeBytes > _link.LightWriteBytes;

    /// <summary>Has the store run its batch.</summary>
    internal Action? RunInStore { get; set; }

    bool IRemoteSession.MayWrite => Request is { MayWrite: true };

    IReceiptWriter? IRemoteSession.Receipts =>
        Request is { Level: ConsistencyLevel.Leader, MayWrite: true } ? _receipts : null;

    bool IRemoteSession.IsInRounds => IsInRounds;

    ICaller IRemoteSession.Caller => _link;

    bool IRemoteSession.IsPeer => _link.IsPeer;

    bool IRemoteSession.IsClosed => _link.IsClosed;

    bool IRemoteSession.HasLease => _link.HasLease;

    bool IRemoteSession.IsFull => _replyBytes >= _maxReplyBytes;

    bool IRemoteSession.IsPastFirstCommand => Commands.Next > 1;

    bool IRemoteSession.WantsMarks => CarriedWatch is not null;

    bool IRemoteSession.HasStopped => _stoppedAs is not null;

    Doubt? IRemoteSession.Doubt { get; set; }

    ScriptTrace? IRemoteSession.Trace { get; set; }

    int IRemoteSession.Databases { get; set; }

    /// <summary>Takes the batch back from the store, once its replies may leave.</summary>
    public void OnExecuted(BatchStatus status)
    {
        if (OutcomeOf(status) is { } outcome)
            Finish(outcome);
        else
            _link.Continue(this);
    }

    void IRemoteSession.Wake()
    {
        if (!_isAbandoned)
            _link.Continue(this);
    }

    void IRemoteSession.Stop(bool needsLeader)
    {
        if (_link.IsClosed)
            _stoppedAs = RunOutcome.Closed;
        else
            _stoppedAs = needsLeader ? RunOutcome.NeedsLeader : RunOutcome.Ran;
    }

    void IRemoteSession.StopUnbound() => _stoppedAs = RunOutcome.Unbound;

    void IRemoteSession.Invalidate(IReadOnlyList<byte[]>? keys) => _link.Invalidate(this, keys);

    void IRemoteSession.OnBlocked(long timeoutMs, RequestArguments? resolved)
    {
        _isBlocked = true;
        _link.OnBlocked(this, timeoutMs, resolved);
    }

    void IRemoteSession.OnUnblocked()
    {
        if (_isBlocked)
            _link.OnUnblocked(this);
        _isBlocked = false;
    }

    Claim? IRemoteSession.AwaitLink() =>
        _link.Credit.IsShort ? _link.Credit.Await(_lastReplyBytes ?? _link.Estimate(this)) : null;

    /// <inheritdoc cref="IRemoteSession.CountReplies"/>
    public void CountReplies()
    {
        _link.Credit.Add(ReplyBytes - _heldBytes);
        _heldBytes = ReplyBytes;
    }

    /// <summary>Queues its request again.</summary>
    internal void Continue() => _link.Continue(this);

    /// <summary>Accepts a request that has been read into the session and the batch.</summary>
    internal void Begin(Request request)
    {
        (Request, Session.IsGone, Definitions) = (request, false, null);
        _receipts.Reset();
        (Session.Numbering, HasNumbers) = (HasNumbers ? Session.Numbering : null, false);

        // A watch that began in another session, or has ended here, has missed changes. The keys that this session
        // has may be those of an earlier watch, and must not count as slots of the transaction.
        var hasGap = request.Watch != 0 && (request.Watch != _watchNumber || Session.Watch is null);
        if (request.Watch == 0 || hasGap)
            _connections.Unwatch(Session);
        if (hasGap)
            Session.Watch = new() { HasGap = true };
        if (CarriedWatch is { Length: > 0 })
        {
            var from = new ByteReader(CarriedWatch, "watch of a request");
            (Session.Watch ??= new()).Read(ref from);
        }
        else if (Session is { Transaction: not null, Watch.HasGap: true })
        {
            Session.LoseWatch();
        }
    }

    /// <summary>Runs its batch in a draft. Returns null if the command is blocked.</summary>
    internal RunOutcome? Run(BatchExecutor execute)
    {
        while (execute(Commands, Session) is var status && status != BatchStatus.Suspended)
        {
            if (OutcomeOf(status) is { } outcome)
                return outcome;
        }

        CorruptStateException.ThrowUnless(_isBlocked, "A command in a draft waits, although it does not block.");
        return null;
    }

    /// <summary>Has the store run its request on this node's data, once its round is committed.</summary>
    internal void RunAfterRound()
    {
        Request = Request!.Value with { Level = ConsistencyLevel.One };
        Session.Chosen = Session.Chosen with { Read = NamedLevel.One };
        _link.Continue(this);
    }

    /// <summary>The replies to its request so far.</summary>
    internal ReadOnlySpan<byte> Replies() => _replies.Count == 0
        ? Commands.Output.Written
        : (byte[])[.. _replies.SelectMany(static replies => replies), .. Commands.Output.Written];

    /// <summary>Takes the replies with which its request has run before, in place of running it.</summary>
    internal void Replay(byte[] replies) => _replies.Add(replies);

    /// <summary>Answers its remaining commands with an error, for <see cref="RunOutcome.Failed"/>.</summary>
    internal void FailRest(string error) => _replies.Add(Encoding.UTF8.GetBytes($"-{error}\r\n"));

    /// <summary>Ends a request for a round, and the session with it.</summary>
    /// <param name="error">The reply to all of its commands; null to have the caller repeat it.</param>
    internal void Abandon(string? error)
    {
        if (Request is null)
            return;
        _isAbandoned = true;
        Close();
        Session.Command = default;
        _isAbandoned = false;
        Commands.Output.Clear();
        _replies.Clear();
        if (error is not null)
            FailRest(error);
        Finish(error is null ? RunOutcome.InDoubt : RunOutcome.Failed);
    }

    /// <summary>Ends the request, and sends its replies.</summary>
    internal void Finish(RunOutcome outcome)
    {
        if (Request is not { } request || _isBlocked)
            throw new CorruptStateException("A remote session was answered without a request, or while it was queued.");
        if (Commands.BeginsWith(CommandFlags.Watches) && Commands.Output.Written is [not (byte)'-', ..])
            _watchNumber = request.Number;
        _link.Reply(this, outcome, _replies);
        _lastReplyBytes = ReplyBytes;
        Session.EndWait()?.EndTurn();
        Session.Command = default;

        (Session.Remote!.Trace, CarriedWatch) = (null, null);
        Commands.Output.Clear();
        Commands.Reset();
        _replies.Clear();
        if (request.IsLarge)
            Arguments.Release();
        (Request, HasStarted, _replyBytes, _stoppedAs, Session.Transaction) = (null, false, 0, null, null);
        CountReplies();
        if (Session.Closing)
            _connections.End(Session);
    }

    /// <summary>Ends a wait early. Does nothing to a command that has run.</summary>
    internal void Cancel(Cancellation why)
    {
        if (Request is null)
            return;
        Session.IsGone |= why == Cancellation.Withdrawn;
        if (why != Cancellation.Withdrawn)
            _blocked.TryUnblock(Session, withError: why == Cancellation.Error);
        else if (HasStarted)
            _blocked.Check(Session);
        else if (Commands.HasWrites && !Request.Value.IsRepeat)
            Finish(RunOutcome.Ran);
    }

    /// <summary>Ends it. A request that has started runs no further command, and ends it when it is back.</summary>
    internal void Close()
    {
        (Session.Closing, Session.IsGone) = (true, true);
        if (HasStarted)
            _blocked.Check(Session);
        else if (Request is null)
            _connections.End(Session);
        else
            Finish(RunOutcome.Ran);
    }

    // Null if the batch must run again, after its output was set aside.
    private RunOutcome? OutcomeOf(BatchStatus status)
    {
        // No caller sends a command that needs a connection's own thread, and this would never get past it.
        if (Session.Continuation is IOutsideWork)
        {
            Commands.Abandon("ERR this command cannot be forwarded");
            status = BatchStatus.Close;
        }

        if (status == BatchStatus.Close)
        {
            // A store that stops gives back even the batches that are blocked.
            if (_isBlocked)
                Close();
            return RunOutcome.Failed;
        }
        if (status != BatchStatus.OutputFull || Session.Closing)
            return _stoppedAs ?? RunOutcome.Ran;

        if (Commands.Output.Length > 0)
            _replies.Add(Commands.Output.Written.ToArray());
        _replyBytes += Commands.Output.Length;
        Commands.Output.Clear();
        return null;
    }
}

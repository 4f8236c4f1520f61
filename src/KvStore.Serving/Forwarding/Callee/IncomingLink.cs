using KvStore.Commands.Execution;
using KvStore.Core.Binary;
using KvStore.Core.Flow;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Resp;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Callee;

/// <summary>
/// A callee's end of the link from one caller, with the sessions of that caller's connections. A request starts once
/// the link has a lease and this node has the caller's position. One for the leader also waits while this node has
/// that role and is still catching up.
/// </summary>
/// <param name="link">The link.</param>
/// <param name="isPeer">True if the caller is in this node's group.</param>
/// <param name="all">The links of this node.</param>
/// <param name="replica">This node's replica.</param>
/// <param name="transport">Sends frames.</param>
internal sealed class IncomingLink(Link link, bool isPeer, IncomingLinks all, Replica replica, LinkTransport transport)
    : ICaller
{
    /// <summary>Far above a node's default limit of clients. A caller that exceeds it loses its link.</summary>
    private const int MaxSessions = 256 * 1024;

    /// <summary>A link that is this far behind is ended rather than given another invalidation.</summary>
    private const long MaxBacklogBytes = 1024L * 1024 * 1024;

    private readonly Dictionary<long, RemoteSession> _sessions = [];
    private readonly PositionQueue<(RemoteSession Session, long Number)> _forLeader =
        new(replica, isStrict: isPeer) { IsForRound = static request => request.Session.IsInRounds };

    private readonly PositionQueue<(RemoteSession Session, long Number)> _forReplica = new(replica, isStrict: false);

    // Repeats of another group, whose receipts may be among uncommitted writes. At most one for each session.
    private readonly Queue<((RemoteSession Session, long Number) Request, StreamMark Mark)> _uncommitted = new();
    private int _blocked;
    private long _lastProbe;
    private (long FromBytes, long Bytes, long SentMs)? _sample;
    private bool _hasSaidLeaving;
    private bool _isOverrun;
    private bool _hasEnded;

    public Link Link => link;

    /// <summary>
    /// The replies that the caller has not acknowledged. A light reply queues behind them, so the limit follows their
    /// rate. Less than a segment may stay unacknowledged until the caller's next tick, so nothing waits for that rest.
    /// </summary>
    public BacklogCredit Credit { get; } = new("link", 2L * link.SegmentBytes)
    {
        MostBytes = replica.Administration.Settings.LinkCreditBytes,
        ReserveBytes = long.MaxValue,
        CeilingBytes = 4 * Math.Max(replica.Administration.Settings.LinkCreditBytes, link.SegmentBytes),
        Consumers = () => [link.IsLocal ? "(link)" : replica.Health.Of(link.Address.To).Name],
    };

    public bool IsLocal => link.IsLocal;

    public bool IsPeer => isPeer;

    public bool HasLease => !_hasEnded && !IsOutdated && (link.IsLocal || link.Lease.IsValid);

    /// <summary>True while this node loads or stops. A leader serves its peers until it has a successor.</summary>
    public bool IsClosed => all.Server.Loading || (IsLeaving && !IsFromFollower);

    /// <summary>True while this node stops. Its own clients keep their link until they are gone.</summary>
    public bool IsLeaving => IsLocal ? all.Server.Closed : all.Server.Stopping;

    public bool IsFromFollower => isPeer && !IsLocal && replica.Leadership.HasRole;

    /// <summary>True if the caller's log counts as a copy, or the caller itself waits for a majority.</summary>
    public bool IsFromWitness =>
        replica.Leadership.UsesTerms ? isPeer && !IsLocal : replica.CopyWait.IsWitness(link.Address.To);

    public bool IsLost => _isOverrun || IsOutdated || transport.IsLost(link);

    /// <summary>True while <see cref="StartRequests"/> has requests to look at.</summary>
    public bool HasWaiting =>
        !_hasEnded && (_forLeader.HasWaiting || _forReplica.HasWaiting || _uncommitted.Count > 0);

    /// <summary>True while a probe is unanswered.</summary>
    public bool IsProbing => !HasAnswered(_lastProbe);

    // This node has become another incarnation. Its writes may have been dropped, so only the next leader can answer.
    private bool IsOutdated => link.Address.From != replica.Incarnation;

    public long Probe()
    {
        if (_lastProbe == link.NextSegment)
            return _lastProbe;
        _lastProbe = link.NextSegment;
        transport.AppendPosition(link);
        Send(FrameKind.Probe, session: 0);
        return _lastProbe;
    }

    /// <summary>The size above which a write is heavy.</summary>
    public long LightWriteBytes => replica.Window.Credit.LightBytes;

    /// <summary>Guesses the size of the replies to a session's first request. An unknown size is not light.</summary>
    public long Estimate(RemoteSession session) =>
        ReplyEstimate.Of(session.Commands, session.Session.Database, replica.Data) ?? Credit.LightBytes + 1;

    /// <summary>Tells the credit what the link holds, and times how long the caller takes for a full one.</summary>
    public void UpdateCredit()
    {
        Credit.Report(link.UnacknowledgedBytes);
        if (_sample is not var (fromBytes, bytes, sentMs))
        {
            if (link.UnacknowledgedBytes >= Credit.LeastBytes)
                _sample = (link.AcknowledgedBytes, link.UnacknowledgedBytes, replica.ElapsedMs);
            return;
        }
        if (link.AcknowledgedBytes - fromBytes <= bytes - link.SegmentBytes)
            return;
        Credit.Follow(bytes, replica.ElapsedMs - sentMs, replica.Health.Of(link.Address.To).FlightMs);
        _sample = null;
    }

    public bool HasAnswered(long probe) => link.Acknowledged >= probe;

    /// <summary>Takes in a frame of the caller.</summary>
    /// <exception cref="FormatException">The frame is malformed.</exception>
    public void OnFrame(ReadOnlyMemory<byte> frame)
    {
        var from = new ByteReader(frame, "frame of a link");
        var (kind, id) = ((FrameKind)from.Byte(), from.Number());
        if (!_sessions.TryGetValue(id, out var session) && kind is FrameKind.Client or FrameKind.Run or FrameKind.Track)
        {
            if (_sessions.Count >= MaxSessions)
                throw from.Malformed("too many sessions");
            _sessions.Add(id, session = all.CreateSession(this, id));
        }

        switch (kind)
        {
            case FrameKind.Run:
                var request = all.Reader.Read(ref from, session!, link.Address.To);
                session!.Begin(request);
                (request.IsForLeader ? _forLeader : _forReplica).Add((session, request.Number));
                break;
            case FrameKind.Position:
                var position = Position.Read(ref from, replica, link.Address.To, isPeer);
                _forLeader.OnPosition(position);
                _forReplica.OnPosition(isPeer ? position with { Awaited = VersionVector.Empty } : position);
                break;
            case FrameKind.Client:
                all.Reader.ReadClient(ref from, session!.Session);
                break;
            case FrameKind.Track:
                all.Reader.ReadTracking(ref from, session!.Session);
                Send(FrameKind.Track, id);
                break;
            case FrameKind.Watch:
                session?.CarriedWatch = from.Rest().ToArray();
                break;
            case FrameKind.Numbers when session is not null:
                RequestReader.ReadNumbers(ref from, session.Session, all.Bindings);
                session.HasNumbers = true;
                break;
            case FrameKind.Cancel:
                session?.Cancel((Cancellation)from.Byte());
                break;
            case FrameKind.Close:
                _sessions.Remove(id);
                session?.Close();
                break;
            default:
                throw from.Malformed("an unknown kind");
        }
    }

    /// <summary>Gives the store the requests whose wait is over, and answers those that cannot run here.</summary>
    public void StartRequests()
    {
        var leadership = replica.Leadership;
        var isDeposed = IsClosed || !leadership.HasRole;
        var leaderRefusal = isDeposed ? RunOutcome.NeedsLeader : RunOutcome.Overdue;
        while (_forLeader.TryTake(HasLease && leadership.IsLeading, isDeposed, out var next, out var reached))
        {
            if (reached is not null && MayReplayUncommitted(next.Session))
                _uncommitted.Enqueue((next, replica.Quorum.Commits.Request()));
            else
                Start(next, hasPosition: reached is not null, otherwise: leaderRefusal);
        }
        while (_uncommitted.TryPeek(out var first) && (IsCommitted(first.Mark) || !leadership.IsLeading))
            Start(_uncommitted.Dequeue().Request, hasPosition: leadership.IsLeading, otherwise: RunOutcome.NeedsLeader);
        while (_forReplica.TryTake(HasLease, isRefused: false, out var next, out var reached))
            Start(next, hasPosition: reached is not null, otherwise: RunOutcome.Overdue);
    }

    public ReceiptWriter CreateReceiptWriter(RemoteSession session) =>
        new(session, replica.Writes.Receipts, all.ReceiptBuffer);

    /// <summary>Has the store run a session's batch again.</summary>
    public void Continue(RemoteSession session) => all.Queue(session);

    /// <summary>Sends the replies to a request: those that were set aside, and then the batch's output.</summary>
    public void Reply(RemoteSession session, RunOutcome outcome, List<byte[]> earlier)
    {
        if (!IsOpen(session))
            return;
        if (outcome is not (RunOutcome.InDoubt or RunOutcome.Failed)
            && session.Session.Remote!.Trace is { Calls: [_, ..] calls })
        {
            RequestFormat.WriteCalls(transport.BeginFrame(FrameKind.ScriptCalls, session.Id), calls);
            transport.EndFrame(link);
        }

        if (session.Session.Tracking is { Written: { } written } tracking)
        {
            tracking.Written = null;
            SendWritten(session, written);
        }

        var to = transport.BeginFrame(FrameKind.Reply, session.Id);
        to.Byte((byte)outcome);
        to.Int64(replica.Groups.Map.Epoch);
        foreach (var replies in earlier)
            transport.Append(link, replies);
        transport.Append(link, session.Commands.Output.Written);
        transport.EndFrame(link);
        UpdateCredit();
        transport.AppendPosition(link);
    }

    public void OnBlocked(RemoteSession session, long timeoutMs, RequestArguments? resolved)
    {
        _blocked++;
        if (!IsOpen(session))
            return;
        var to = transport.BeginFrame(FrameKind.Blocked, session.Id);
        to.Int64(timeoutMs);
        if (resolved is { } arguments)
            RequestFormat.WriteCommand(to, arguments);
        transport.EndFrame(link);
        transport.AppendPosition(link);
    }

    public void OnUnblocked(RemoteSession session)
    {
        _blocked--;
        if (IsOpen(session))
            Send(FrameKind.Unblocked, session.Id);
    }

    /// <summary>Tells the caller that this node's writes so far have served none of its blocked commands.</summary>
    public void ConfirmBlocked()
    {
        if (_blocked > 0 && !IsLocal)
            transport.AppendPosition(link);
    }

    public void Invalidate(RemoteSession session, IReadOnlyList<byte[]>? keys)
    {
        _isOverrun |= link.BacklogBytes > MaxBacklogBytes;
        if (_isOverrun || !IsOpen(session))
            return;
        var to = transport.BeginFrame(FrameKind.Invalidate, session.Id);
        keys ??= [];
        to.Int32(keys.Count);
        foreach (var key in keys)
            to.Block(key);
        transport.EndFrame(link);
    }

    /// <summary>Asks the caller to end the link once its requests are answered.</summary>
    public void SayLeaving()
    {
        if (_hasSaidLeaving || IsLocal || IsFromFollower)
            return;
        _hasSaidLeaving = true;
        Send(FrameKind.Leaving, session: 0);
    }

    public void Tick(long passedMs)
    {
        link.Tick(passedMs, isUrgent: HasWaiting);
        _forLeader.Tick(link.Address.To);
        _forReplica.Tick(link.Address.To);
    }

    public void End()
    {
        _hasEnded = true;
        transport.End(link);
        var ended = _sessions.Values.ToList();
        _sessions.Clear();
        ended.ForEach(static session => session.Close());
    }

    private void Start((RemoteSession Session, long Number) request, bool hasPosition, RunOutcome otherwise)
    {
        var session = request.Session;
        // It was withdrawn or closed meanwhile.
        if (session.Request?.Number != request.Number)
            return;

        // An operator needs KVCLUSTER ON most for a node that does not serve.
        if (IsClosed && !session.Commands.BeginsWith(CommandTraits.PassesClosedNode))
            session.Finish(RunOutcome.Closed);
        else if (!hasPosition)
            session.Finish(otherwise);
        else if (session.Commands.Count == 0)
            session.Finish(RunOutcome.Ran);
        else if (Recall(session) is { } outcome)
            session.Finish(outcome);
        else
            Queue(session);
    }

    // A peer waits for the commit itself.
    private bool MayReplayUncommitted(RemoteSession session) =>
        !isPeer && session is { Request.IsRepeat: true, IsInRounds: false } && replica.Quorum.Commits.MustWait;

    private bool IsCommitted(StreamMark mark) => replica.Quorum.Commits.StandingOf(mark) == CommitStanding.Committed;

    // A round looks for its receipts itself.
    private RunOutcome? Recall(RemoteSession session) =>
        session is { Request.IsRepeat: true, IsInRounds: false } ? all.Repeated.Recall(session) : null;

    private void Queue(RemoteSession session)
    {
        session.HasStarted = true;
        if (session is { Request.IsForLeader: true, IsInRounds: false })
            replica.Leadership.Forwards.Run++;
        all.Queue(session);
    }

    private void SendWritten(RemoteSession session, VersionRuns written)
    {
        written.Write(transport.BeginFrame(FrameKind.Written, session.Id));
        transport.EndFrame(link);
    }

    private bool IsOpen(RemoteSession session) => _sessions.ContainsKey(session.Id) && (IsLocal || !IsOutdated);

    private void Send(FrameKind kind, long session)
    {
        transport.BeginFrame(kind, session);
        transport.EndFrame(link);
    }
}

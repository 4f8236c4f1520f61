using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Forwarding.Callee;
using KvStore.Serving.Forwarding.Caller;
using KvStore.Serving.Forwarding.Caller.Splitting;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Pipeline.Waits;

namespace KvStore.Serving.Forwarding;

/// <summary>
/// Runs the commands of this node's clients on other nodes, and theirs here. A pure state machine. Its owner:
/// <list type="number">
/// <item>calls <see cref="Connect"/> once;</item>
/// <item>passes it the messages of links, and calls <see cref="Tick"/> about ten times a second;</item>
/// <item>after every input of the store calls <see cref="Settle"/>, and runs the ready queue;</item>
/// <item>at the end of a round in which it was asked to, sends the replica's mutations and calls
/// <see cref="Flush"/>.</item>
/// </list>
/// </summary>
public sealed class RemoteExecution
{
    private readonly Replica _replica;
    private readonly LinkTransport _transport;
    private readonly IncomingLinks _incoming;
    private readonly OutgoingLinks _outgoing;
    private readonly NodeChooser _nodes;
    private readonly Rounds _rounds;
    private readonly LeaderBarriers _barriers;
    private readonly Retries _retries;
    private readonly Repeats _repeats;
    private readonly Scatterer _scatterer;
    private readonly NodeCalls _nodeCalls;
    private readonly RemoteTracking _tracking;
    private readonly IReadBarrier _leaderReads;
    private readonly IReadBarrier _indexReads;
    private readonly BatchLimits _limits;
    private readonly Func<bool> _holdsReads;
    private long _tickedMs;
    private long _lastClient;

    internal RemoteExecution(CommandParts parts, WaiterRunner waiters, BatchExecutor execute)
    {
        var (replica, placement, admission) = (parts.Views.Replica, parts.Placement, parts.Admission);
        var (blocked, tracking) = (parts.Blocked, parts.Tracking);
        (_replica, _transport, _nodes) = (replica, new(replica), new(replica));
        _rounds = new(replica, _transport, parts.Running, waiters, execute, parts);
        _incoming = new(
            replica, parts.Views.Server, _transport, new(parts.Table, replica.Quorum, tracking), parts.Waiters, _rounds,
            parts.Ready, (link, id) => OpenSession(parts, link, id));
        parts.Memory.LinkBytes = () => _incoming.BacklogBytes;
        _outgoing = new(replica, _transport, _nodes);

        var reads = new LocalTracking(tracking);
        var writer = new RequestWriter(_transport, reads, parts.Routes, parts.Views.Time);
        var targets = new Targets(
            replica, parts.Routes, _nodes, _outgoing,
            session => new(++_lastClient, session, replica, blocked, tracking));
        _barriers = new(
            replica, _transport, _outgoing, parts.Routes, group => new(group, parts, _nodes, targets, writer));
        _retries = new(replica, _nodes, blocked, _barriers);
        _repeats = new(replica, _nodes, _outgoing, writer);
        _outgoing.Repeat = _repeats.Add;
        _scatterer = new(replica.Groups, targets, writer, _retries);
        _nodeCalls = new(replica.Groups, targets, _outgoing, writer);
        _tracking = new(replica.Groups, tracking, targets, writer);
        _leaderReads = parts.Waits.LeaderReads = new LeaderReads(replica.Groups, _barriers, targets, _retries);
        (_indexReads, _limits) = (parts.FollowerReads, parts.BatchLimits);
        parts.FollowerReads.FlushNeeded = _transport.RequestFlush;
        _holdsReads = () => parts.Waiters.HasOffers || waiters.HasReadyForRound || parts.Removals.Count > 0;
        var plan = new PipelinePlan(replica, placement, admission, parts.Routes, targets);
        Router = new(
            replica, placement, parts.Authorization, blocked, targets, _retries, writer,
            new(replica, plan, targets, writer), _scatterer, _nodeCalls);
        var store = new RemoteReplies(parts.Statistics, replica.Leadership, targets);
        Replies = new(parts.Executor, parts.Statistics, blocked, store, _retries, reads, _scatterer);
        (tracking.Started, tracking.Stopped) = (_tracking.OnStarted, _tracking.OnStopped);
        replica.Groups.MapChanged += (_, _) => _retries.OnMapChanged();
    }

    /// <summary>True while other nodes have links to this one, and would lose commands if it stopped.</summary>
    public bool HasCallers => _incoming.HasCallers;

    /// <summary>True if <see cref="Flush"/> has something to send.</summary>
    public bool NeedsFlush => _transport.NeedsFlush;

    /// <summary>True if the clients of the last round may be about to send requests for the next.</summary>
    public bool ExpectsRequests => _rounds.ExpectsRequests;

    internal Router Router { get; }

    internal ReplyRelay Replies { get; }

    /// <summary>Connects it to the other nodes.</summary>
    /// <param name="send">Sends a message to another node, at most once.</param>
    /// <param name="flushNeeded">Asks for a call of <see cref="Flush"/> at the end of this round.</param>
    /// <param name="run">Runs a session's batch, until <see cref="RemoteSession.OnExecuted"/>.</param>
    public void Connect(Action<IncarnationId, PeerMessage> send, Action flushNeeded, Action<RemoteSession> run) =>
        (_transport.Transmit, _transport.FlushNeeded, _incoming.Run) = (send, flushNeeded, run);

    /// <summary>Takes in a message of a link.</summary>
    public void Receive(LinkMessage message)
    {
        ArgumentNullException.ThrowIfNull(message);
        if (message.Address.To != _replica.Incarnation)
            return;
        if (message.Address.IsFromCaller)
            _incoming.Receive(message);
        else
            _outgoing.Receive(message);
    }

    /// <summary>Starts the requests and delivers the replies that have waited for mutations or a leader.</summary>
    public void Settle()
    {
        _incoming.Settle();
        _rounds.Settle();
        _outgoing.Settle();
        _leaderReads.Settle();
        _repeats.Settle();
        _retries.Settle();
        _indexReads.Settle();
        if (_replica.Quorum.ReadAnswers.AreDue)
            _transport.RequestFlush();
    }

    /// <summary>Sends the requests and replies of this round, and proposes the commands that wait for one.</summary>
    /// <param name="beforeRound">Called before those commands run, which may take long.</param>
    public void Flush(Action? beforeRound = null)
    {
        _indexReads.Flush();
        _leaderReads.Flush();
        if (_replica.Quorum.ReadAnswers.AreDue)
            _replica.Quorum.ReadAnswers.Send(_replica.Groups.Map.Epoch, _holdsReads());
        // Before the round, so that the requests of this node's own clients join it.
        FlushLinks();
        _incoming.Settle();
        if (_rounds.HasWork)
            beforeRound?.Invoke();
        _rounds.Run();
        if (_transport.NeedsFlush)
            FlushLinks();
    }

    /// <summary>Repeats lost segments, ends lost links, and retries the commands that wait.</summary>
    public void Tick()
    {
        var passedMs = _replica.Groups.RunningMs - _tickedMs;
        _tickedMs += passedMs;
        _limits.Tick(passedMs);
        _nodes.Tick();
        _nodeCalls.Tick();
        _outgoing.Tick(passedMs);
        _barriers.Tick();
        _incoming.Tick(passedMs);
        _rounds.Tick();
        _repeats.Tick();
        _scatterer.Tick();
        _tracking.Tick();
        _retries.WakeAll();
    }

    private void FlushLinks()
    {
        _transport.Flush();
        while (_transport.Loopback.TryDequeue(out var message))
            Receive(message);
    }

    private static RemoteSession OpenSession(CommandParts parts, IncomingLink link, long id)
    {
        var remote = new RemoteSession(link, id, parts.Connections, parts.Blocked, parts.InitialLimits);
        remote.Commands.Output.Claim = new ReplyClaim(parts.Memory, remote.Commands, remote.Session);
        return remote;
    }
}

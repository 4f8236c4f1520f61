using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Forwarding.Callee;
using KvStore.Serving.Forwarding.Caller;
using KvStore.Serving.Forwarding.Caller.Splitting;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Pipeline.Slices;
using KvStore.Serving.Pipeline.Waits;

namespace KvStore.Serving.Forwarding;

// Running commands on other nodes. A command that may not run on its client's node (the caller) runs in a remote
// session on the node that may (the callee), and gets there in one hop. A remote session is a session and a batch that
// the store runs like any other. Each request carries the connection's database, protocol, user and levels.
//
//   client -> caller   INCR k
//   caller -> callee   session 7: INCR k, and the caller's position
//                      the callee waits for that position, runs the batch, and writes its log
//   callee -> caller   session 7: 6, and the callee's position
//                      the caller waits for that position
//   caller -> client   6
//
// A position is a version vector. Because both ends wait for it, a command sees what its client saw, and the client
// reads its own write. Dependencies extends this to several groups.
//
// Route decides that a command must leave, and Targets finds the node:
//
//   at level leader, or preferring it   its group's leader (LeaderBarrier keeps reads in the own group local)
//   at a higher level                   a round of that leader (FollowerReads keeps most reads local)
//   any other, in another group         a replica there, which hands back what needs its leader
//   a scan that goes on                 the node that made the cursor (CursorTag)
//   KVCLUSTER ON                        the named node, also while it loads
//   CLIENT LIST, KILL and UNBLOCK       every live node, and then this one, which merges the replies
//   keys in several groups              a part for each group
//
// A node reaches its own round or part over a link to itself. A callee never sends a command on. It hands back the
// first one that it may not run, with the rest, and does the same once its replies are long. The reply has the callee's
// epoch, and the node with the older slot map gets the newer one. Placement checks a command's slots in the turn that
// runs it, and again after every wait. A part of DBSIZE or FLUSHDB names the ranges that its group must serve, so the
// parts cover every range even if the groups' maps differ.
//
// * Transactions are queued on the caller and sent with EXEC. Their commands about the connection or the node, such as
//   CLIENT and CONFIG, run on the caller afterwards. WATCH goes to the session that will run the transaction. Each
//   request names the connection's last WATCH, and a session that did not run it compares the keys' marks (Watch).
// * Tracking: the caller tracks forwarded reads in its own group, because it gets the same writes (LocalTracking). The
//   callee tracks the requests of other groups, and those with a script.
// * Monitors: a caller that has monitors marks its requests. The callee then sends the commands that their scripts have
//   called, and the caller shows them when it relays the reply.
// * PipelineSender describes pipelines, BlockedClients blocking commands, and Link what happens after a failure.
//
// A command waits only for a limited time. By default:
//
//   for a leader that it only prefers, in an outage   the leader timeout or an election, then it runs on a replica
//   for a leader, or at one for a follower's writes   5 s, then NOLEADER
//   for its leader's writes, after the reply          5 s, then TIMEOUT
//   for writes that another group has named           2 s, then it goes on
//   for a live node of another group                  3 s, then CLUSTERDOWN
//   for the end of a fence                            5 s, then TRYAGAIN
//
// A long command delays its leader, and then the followers that apply it. While a node is busy with one or with a large
// message, and for 5 s afterwards, three limits are 30 s longer (PeerHealth.PatienceMs): that of a stalled link to it,
// its group's waits for writes and for a leader to catch up, and the default timeout of a round whose voters are alive.
// A node counts as dead as soon as it otherwise would.
//
// In tests/KvStore.Commands.Tests/Routing, routes.txt lists where each command runs, and Scripts shows the messages.
// docs/internals/decisions.md has the rejected alternatives.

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
    private readonly RemovalRunner _slices;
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
            parts.Ready, (link, id) => OpenSession(parts, link, id))
        {
            Bindings = parts.Bindings,
        };
        parts.Memory.LinkBytes = () => _incoming.BacklogBytes;
        _outgoing = new(replica, _transport, _nodes);

        var reads = new LocalTracking(tracking, replica);
        var writer = new RequestWriter(replica, _transport, reads, parts.Routes, parts.Views.Time);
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
        (_indexReads, _limits, _slices) = (parts.FollowerReads, parts.BatchLimits, parts.Slices);
        parts.FollowerReads.FlushNeeded = _transport.RequestFlush;
        _holdsReads = () => parts.Waiters.HasOffers || waiters.HasReadyForRound || parts.Removals.Count > 0;
        var plan = new PipelinePlan(replica, placement, admission, parts.Routes, targets);
        Router = new(
            replica, placement, parts.Authorization, blocked, targets, _retries, writer,
            new(replica, plan, targets, writer), _scatterer, _nodeCalls);
        var store = new RemoteReplies(parts.Statistics, replica, targets);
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
        _incoming.Bindings.Tick();
        _nodes.Tick();
        _nodeCalls.Tick();
        _outgoing.Tick(passedMs);
        _barriers.Tick();
        _incoming.Tick(passedMs);
        _rounds.Tick();
        _repeats.Tick();
        _scatterer.Tick();
        _tracking.Tick();
        _slices.Tick();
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

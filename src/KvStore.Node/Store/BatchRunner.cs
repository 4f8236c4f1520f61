using KvStore.Core.Replication.Messages;
using KvStore.Loop;
using KvStore.Node.Clients;
using KvStore.Node.Polling;
using KvStore.Node.Shards;
using KvStore.Serving.Dispatch;
using KvStore.Serving.Forwarding;
using KvStore.Serving.Messaging;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Pipeline.Slices;
using KvStore.Serving.Pipeline.Tracking;
using KvStore.Serving.Pipeline.Waits;

namespace KvStore.Node.Store;

/// <summary>
/// Runs clients' batches on a shard. One that must wait is parked in the <see cref="ReadyQueue"/>, and one that has run
/// goes back to its connection through the <see cref="ReplyGate"/>. Used on the store's turn.
/// </summary>
internal sealed class BatchRunner(Shard shard, CommandParts commands, PeerLinks links, IActorRef store)
{
    /// <summary>A client's timeout may be longer than a timer can be.</summary>
    private const long MaxTimerMs = 60_000;

    private readonly MemoryBudget _memory = commands.Memory;
    private readonly Reminder _burstOver = new(store, BurstOver.Instance);
    private readonly ReplyGate _gate = shard.Gate;
    private readonly CopyRule _copies = new(shard.Replica);
    private readonly ReadyQueue _ready = commands.Ready;
    private readonly Reminder _nextSlice = new(store, NextSlice.Instance);
    private readonly BlockedClients _blocked = commands.Blocked;
    private readonly RemovalRunner _removals = commands.Slices;
    private readonly ClientTracking _tracking = commands.Tracking;
    private readonly Connections _connections = commands.Connections;
    private readonly CommandDispatcher _dispatcher = new(commands);
    private ITimerScheduler _timers = null!;
    private bool _isSliceQueued;
    private bool _hasStopped;
    private bool _hasReplicaInput;

    // The wait of the batches that write, until the clock reservation for their versions is synced.
    private Condition? _clock;

    // When the timer for blocking commands fires, on the replica's clock.
    private long _timerAtMs = long.MaxValue;

    public CommandDispatcher Dispatcher => _dispatcher;

    private RemoteExecution Remote => _dispatcher.Remote;

    /// <summary>Call it before the first batch.</summary>
    public void Start(ITimerScheduler timers)
    {
        _timers = timers;
        Remote.Connect(shard.Peers.Send, QueueLinkFlush, session => Admit(RemoteBatch.Of(session)));
        shard.Departure.HasCallers = () => Remote.HasCallers;
    }

    /// <summary>Does the periodic work.</summary>
    public void Tick()
    {
        _blocked.Tick();
        _ready.Tick();
        // The shard has yet to tick.
        _hasReplicaInput = true;
        Remote.Tick();
        // Forwarded batches are then handed back.
        if (shard.Replica.Disks.IsAvoided)
            _clock?.End();
    }

    /// <summary>Notes a message from a peer or the disk, for which commands such as WAIT may be waiting.</summary>
    public void OnReplicaInput() => _hasReplicaInput = true;

    /// <summary>Fails the batches that wait, because the store ends.</summary>
    public void Stop()
    {
        _hasStopped = true;
        _ready.Close();
    }

    /// <summary>Runs a batch that has arrived, and those of the blocking commands that it has served.</summary>
    public void Run(ClientBatch batch)
    {
        Admit(batch);
        if (_ready.HasWork || _dispatcher.HasReadyWaiters || _blocked.DueAtMs < _timerAtMs)
            RunWaiting();
    }

    /// <summary>Runs or returns the batches whose wait is over, after the invalidations of this turn.</summary>
    public void RunWaiting()
    {
        // Only now, when the shard has carried out the effects of that input.
        if (_hasReplicaInput)
            _ready.Signals.Replica.Raise();
        _hasReplicaInput = false;
        do
        {
            ServeBlocked();
            Remote.Settle();
            _tracking.Flush();
            while (_ready.RunNext())
                continue;
            ServeBlocked();
        }
        while (_ready.HasWork);
        // A slow sync can make a reservation durable only after it has run out, and an idle node asks for no other.
        if (_clock is { IsOver: false } || (_removals.HasWork && shard.AwaitsClockReservation))
            ExtendClockReservation();
        if ((_removals.IsDue && !shard.AwaitsClockReservation) || shard.Replica.HasSliceDue)
            QueueSlice();
        EndBurstSoon();
        _gate.ReturnAnnounced(shard.Log.Answerable);
    }

    /// <summary>Takes in requests or replies that another node has forwarded.</summary>
    public void Receive(LinkMessage message) => Remote.Receive(message);

    /// <summary>Ends a round, which logs and publishes its writes.</summary>
    public void EndRound()
    {
        shard.EndRound(Remote);
        _hasReplicaInput = true;
    }

    /// <summary>Handles a connection that has ended, or a timer of the waiting commands.</summary>
    public void Receive(IClientEvent message)
    {
        switch (message)
        {
            case ClientGone gone:
                _connections.End(gone.Session);
                break;
            case ClientLeft left:
                _blocked.Check(left.Session);
                break;
            case BlockedDue:
                _timerAtMs = long.MaxValue;
                break;
            case BurstOver:
                _memory.EndBurst(shard.Replica.ElapsedMs);
                break;
            case NextSlice:
                RunSlice();
                break;
        }
    }

    private void RunSlice()
    {
        _isSliceQueued = false;
        _removals.RunSlice();
        shard.Replica.RunSlice();
        _ready.GrantSlice();
        if (_ready.NeedsSlice)
            QueueSlice();
    }

    private void Admit(ClientBatch batch)
    {
        if (_hasStopped)
        {
            _gate.Fail(batch, Shard.Ended);
            return;
        }

        var held = CommandDispatcher.Hold(batch.Commands, batch.Session);
        if (held is not null || !shard.AwaitsClockReservation || !batch.Commands.HasWritesAhead || IsHandedBack(batch))
        {
            Execute(batch, held);
            return;
        }

        if (_clock is not { IsOver: false })
            _clock = new("clock", () => !shard.AwaitsClockReservation);
        batch.Session.WaitFor(_clock);
        Park(batch);
        ExtendClockReservation();
    }

    private void Park(ClientBatch batch)
    {
        _ready.Park(batch.Session, batch.Resume ??= ResumerOf(batch));
        batch.OnSuspended();
        if (_ready.NeedsSlice)
            QueueSlice();
    }

    private Action ResumerOf(ClientBatch batch) => () => Admit(batch);

    // Its writes do not run here, so it needs no clock reservation.
    private bool IsHandedBack(ClientBatch batch) => batch.IsForwarded && shard.Replica.Disks.IsAvoided;

    private ReplyFacts FactsOf(ClientBatch batch, bool awaitsCopies, bool isReadOnFullLog)
    {
        var hasSlowDisk = shard.Replica.Disks.Own.Condition != DiskCondition.Quick;
        // The other facts cannot change the result then, and most batches need not pay for them.
        if (!hasSlowDisk && !awaitsCopies)
            return new() { IsReadOnFullLog = isReadOnFullLog };
        return new()
        {
            IsReadOnFullLog = isReadOnFullLog,
            HasSlowDisk = hasSlowDisk,
            IsHandedBack = IsHandedBack(batch) && batch.Commands.Next == 0,
            IsStatusOnly = StatusCommands.AreAll(batch.Commands),
            AwaitsCopies = awaitsCopies,
            IsCopiedByCaller = batch.IsCopiedByCaller,
        };
    }

    private void ExtendClockReservation()
    {
        shard.Replica.Persistence.ExtendClockReservation();
        shard.Drain();
    }

    // Ends the blocking commands whose time is up, and runs those whose keys have changed.
    private void ServeBlocked()
    {
        var nowMs = shard.Replica.ElapsedMs;
        var isDue = _blocked.DueAtMs <= nowMs;
        if (isDue)
            _blocked.EndOverdue();
        if (_dispatcher.ServeWaiters() || isDue)
            shard.Drain();
        if (_dispatcher.HasReadyWaiters && shard.AwaitsClockReservation)
            ExtendClockReservation();
        if (_blocked.DueAtMs >= _timerAtMs)
            return;
        _timerAtMs = Math.Min(_blocked.DueAtMs, nowMs + MaxTimerMs);
        var delay = TimeSpan.FromMilliseconds(_timerAtMs - nowMs);
        _timers.StartSingleTimer(BlockedDue.Instance, BlockedDue.Instance, delay);
    }

    private void Execute(ClientBatch batch, BatchStatus? held)
    {
        var log = shard.Log;
        var isLogFull = log.AnswersReads;
        var flushes = isLogFull ? shard.Replica.Data.Flushes : null;
        var lastChange = links.LastChange;
        var lastNumber = shard.Replica.Status.LastNumber;
        var lastOrdered = shard.Replica.Writes.LastOrderedClock;
        var status = held ?? _dispatcher.Run(batch.Commands, batch.Session);
        var awaitsCopies = _copies.AfterRun(batch, lastNumber) || batch.OwesCopy;
        var commit = _copies.CommitOf(batch, lastOrdered);
        if (links.LastChange != lastChange)
            batch.Session.Announcement = links.AwaitPeers();
        else if (batch.Session.Announcement is { IsOver: true })
            batch.Session.Announcement = null;
        shard.DrainAfterBatch();
        var isReadOnFullLog = isLogFull && ReferenceEquals(flushes, shard.Replica.Data.Flushes);
        var wait = ReplyRule.Decide(FactsOf(batch, awaitsCopies, isReadOnFullLog));
        batch.OwesCopy = wait == ReplyWait.Copy && status == BatchStatus.Suspended;
        batch.OwedCommit = status == BatchStatus.Suspended ? commit : null;
        if (status == BatchStatus.Suspended)
            Park(batch);
        else if (commit is { } mark)
            shard.HoldForCommit(batch, status, mark, awaitsCopy: wait == ReplyWait.Copy);
        else if (wait == ReplyWait.Copy)
            shard.HoldForCopy(batch, status);
        else
            _gate.Return(batch, status, wait == ReplyWait.None, log.Awaited, log.Answerable);
        if (_removals.IsDue || shard.Replica.HasSliceDue)
            QueueSlice();
        EndBurstSoon();
    }

    private void EndBurstSoon()
    {
        if (_memory.TryBeginBurst(shard.Replica.ElapsedMs))
            _burstOver.TellAfterReadySockets();
    }

    private void QueueLinkFlush()
    {
        shard.QueueFlush();
        // A round of consensus costs every voter a wake-up and a sync, however few commands share it.
        if (Remote.ExpectsRequests)
            PollLoop.Current?.ExtendRound();
    }

    private void QueueSlice()
    {
        if (_isSliceQueued)
            return;
        _isSliceQueued = true;
        _nextSlice.TellAtEndOfRound();
    }
}

using KvStore.Commands.Dispatch;
using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Blocking;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Execution.Tracking;
using KvStore.Commands.Messaging;
using KvStore.Commands.Remote;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.Replication.Writes;
using KvStore.Loop;
using KvStore.Node.Clients;
using KvStore.Node.Polling;
using KvStore.Node.PubSub;
using KvStore.Node.Shards;

namespace KvStore.Node.Store;

/// <summary>
/// Runs clients' batches on a shard, and hands each to the shard's <see cref="ReplyGate"/>, which returns it to its
/// connection or keeps it while it waits. Used on the store's turn.
/// </summary>
internal sealed class BatchRunner(
    Shard shard, CommandParts commands, PeerLinks links, Publishers publishers, IActorRef store)
{
    /// <summary>A client's timeout may be longer than a timer can be.</summary>
    private const long MaxTimerMs = 60_000;

    private readonly ReplyBurst _burst = commands.Memory.Burst;
    private readonly Reminder _burstOver = new(store, BurstOver.Instance);
    private readonly ReplyGate _gate = shard.Gate;
    private readonly WriteWindow _window = shard.Replica.Window;
    private readonly ClientWrites _writes = shard.Replica.Writes;
    private readonly Reminder _nextSlice = new(store, NextSlice.Instance);
    private readonly BlockedClients _blocked = commands.Blocked;
    private readonly RemovalRunner _removals = commands.Slices;
    private readonly ClientTracking _tracking = commands.Tracking;
    private readonly Connections _connections = commands.Connections;
    private readonly CommandDispatcher _dispatcher = new(commands);
    private ITimerScheduler _timers = null!;
    private bool _isSliceQueued;
    private bool _hasTicked;

    // When the timer for blocking commands fires, on the replica's clock.
    private long _timerAtMs = long.MaxValue;

    public CommandDispatcher Dispatcher => _dispatcher;

    private RemoteExecution Remote => _dispatcher.Remote;

    /// <summary>Call it before the first batch.</summary>
    public void Start(ITimerScheduler timers)
    {
        (_timers, _blocked.Woken) = (timers, _gate.Wake);
        Remote.Connect(shard.Peers.Send, QueueLinkFlush);
        shard.Departure.HasCallers = () => Remote.HasCallers;
    }

    /// <summary>Does the periodic work.</summary>
    public void Tick()
    {
        _blocked.Tick();
        _gate.Writers.Tick();
        Remote.Tick();
        _hasTicked = true;
    }

    /// <summary>Runs a batch that has arrived, and those of the blocking commands that it has served.</summary>
    public void Run(ClientBatch batch)
    {
        Admit(batch);
        if (_gate.HasWoken || _dispatcher.HasReadyWaiters || _blocked.DueAtMs < _timerAtMs)
            RunWaiting();
    }

    /// <summary>Runs or returns the batches whose wait is over, after the invalidations of this turn.</summary>
    public void RunWaiting()
    {
        if (_hasTicked && shard.Replica.Disks.IsAvoided)
            ReadmitWaiting();
        _hasTicked = false;
        do
        {
            ServeBlocked();
            Remote.Settle();
            _tracking.Flush();
            while (_gate.TryAdmit(shard.AwaitsClockReservation, out var batch))
                Execute(batch);
            while (!_window.IsFull && _gate.Writers.TryTake(out var writer))
                Admit(writer);
            while (Remote.TryTake(out var session))
                Admit(RemoteBatch.Of(session));
            while (publishers.TryTake(out var publisher))
                Admit(publisher);
            while (_gate.TryResume(out var resumed))
                Admit(resumed);
            ServeBlocked();
        }
        while (_gate.HasWoken);
        // A slow sync can make a reservation durable only after it has run out, and an idle node asks for no other.
        if (_gate.Count(HoldReason.ClockReservation) > 0 || (_removals.HasWork && shard.AwaitsClockReservation))
            ExtendClockReservation();
        if ((_removals.HasWork && !shard.AwaitsClockReservation) || shard.Replica.HasTombstonesToCollect)
            QueueSlice();
        EndBurstSoon();
        _gate.ReturnAnnounced(shard.Log.Answerable);
    }

    /// <summary>Handles a message about clients; false for any other.</summary>
    public bool Receive(object message)
    {
        switch (message)
        {
            case ClientGone gone:
                _connections.End(gone.Session);
                return true;
            case ClientLeft left:
                _blocked.Check(left.Session);
                return true;
            case LinkMessage ofLink:
                Remote.Receive(ofLink);
                return true;
            case Flush:
                shard.EndRound(Remote);
                return true;
            case BlockedDue:
                _timerAtMs = long.MaxValue;
                return true;
            case BurstOver:
                _burst.End(shard.Replica.ElapsedMs);
                return true;
            case NextSlice:
                _isSliceQueued = false;
                _removals.RunSlice();
                shard.Replica.CollectTombstones();
                // Another long command may be waiting too.
                if (_gate.GrantSlice())
                    QueueSlice();
                return true;
            default:
                return false;
        }
    }

    private void Admit(ClientBatch batch)
    {
        if (publishers.TryHold(batch))
            return;
        // Its connection may return it within the same round, before any other socket was read.
        if (batch.Session is { Waiting: BatchYield { IsOver: false }, Closing: false })
        {
            _gate.Return(batch, BatchStatus.Suspended, isReadOnly: false, awaited: 0, answerable: 0);
            QueueSlice();
        }
        else if (_window.IsFull && IsHeldForPeers(batch))
        {
            _window.Waits++;
        }
        else if (_gate.Admits(batch, shard.AwaitsClockReservation && !IsHandedBack(batch)))
        {
            Execute(batch);
        }
        else
        {
            ExtendClockReservation();
        }
    }

    // A command that has begun, such as one whose reply has come, goes on. The higher levels wait in their rounds.
    private bool IsHeldForPeers(ClientBatch batch) =>
        batch.Session is { Waiting: null or BatchYield, Closing: false, Levels.Write: <= ConsistencyLevel.Leader }
        && batch.Commands.HasWritesAhead && _gate.Writers.TryHold(batch);

    // Its writes do not run here, so it needs no clock reservation.
    private bool IsHandedBack(ClientBatch batch) => batch.IsForwarded && shard.Replica.Disks.IsAvoided;

    private void ReadmitWaiting()
    {
        var left = _gate.Count(HoldReason.ClockReservation);
        while (left-- > 0 && _gate.TryAdmit(awaitsClockReservation: false, out var batch))
            Admit(batch);
    }

    private bool ShowsNoData(ClientBatch batch) =>
        (IsHandedBack(batch) && batch.Commands.Next == 0) || StatusCommands.AreAll(batch.Commands);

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

    private void Execute(ClientBatch batch)
    {
        var log = shard.Log;
        var isReadOnly = log.AnswersReads;
        var (lastChange, publishedBytes) = (links.LastChange, publishers.PublishedBytes);
        var writtenBytes = _writes.WrittenBytes;
        var status = _dispatcher.Run(batch.Commands, batch.Session);
        batch.WrittenBytes = _writes.WrittenBytes - writtenBytes;
        batch.OnPublished(publishers.PublishedBytes - publishedBytes);
        if (links.LastChange != lastChange)
            batch.Session.Announcement = links.AwaitPeers();
        else if (batch.Session.Announcement is { IsOver: true })
            batch.Session.Announcement = null;
        shard.Drain();
        isReadOnly |= shard.Replica.Disks.Own.Condition != DiskCondition.Quick && ShowsNoData(batch);
        _gate.Return(batch, status, isReadOnly, log.Awaited, log.Answerable);
        if (_removals.HasWork || (status == BatchStatus.Suspended && batch.Session.Waiting is SliceWait))
            QueueSlice();
        EndBurstSoon();
    }

    private void EndBurstSoon()
    {
        if (_burst.TryBegin(shard.Replica.ElapsedMs))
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

using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Engine;
using KvStore.Loop;
using KvStore.Node.Clients;
using KvStore.Node.Log;
using KvStore.Node.Polling;
using KvStore.Node.Replication;
using KvStore.Node.Reporting;
using KvStore.Serving.Forwarding;
using KvStore.Serving.Pipeline;

namespace KvStore.Node.Shards;

/// <summary>
/// One replica with its log, its peers and the replies that wait for them. It feeds the replica and carries out the
/// replica's outbox: the log first, then the messages and replies that depend on it. Used on the store's turn.
/// </summary>
internal sealed class Shard(Replica replica, IStoreLog log, ClusterLink link, OperatorLog operatorLog, IActorRef store)
{
    /// <summary>The topic to which mutations are published.</summary>
    public const string Topic = "kv.mutations";

    private const string Unsettled = "ERR the last request may or may not have been applied: ";
    public const string Ended = "ERR this node has stopped; the last request may or may not have been applied";

    private const string Uncopied =
        "TIMEOUT no other node has confirmed a copy; the last request may or may not have been applied";

    private readonly Reminder _flush = new(store, Flush.Instance);
    private readonly EarlyArrivals _early = new(replica);
    private ITimerScheduler _timers = null!;
    private bool _isFlushQueued;
    private bool _isFlushing;
    private bool _isHedgeTimed;

    // The origin whose numbers the replies wait for.
    private IncarnationId _copiedOrigin;

    public Replica Replica => replica;

    public IStoreLog Log => log;

    public Departure Departure { get; } = new(replica);

    public ReplyGate Gate { get; } = new();

    public CommitGate Uncommitted => field ??= new(replica, Gate);

    public PeerDirectory Peers { get; } = new(link.Cluster.SelfUniqueAddress, link, replica);

    /// <summary>Adds keyspace events to mutations that are being published.</summary>
    public Func<Mutations, PeerMessage> AttachEvents { get; set; } = static mutations => mutations;

    /// <summary>True while writes must wait for a clock reservation. A blocked log refuses them instead.</summary>
    public bool AwaitsClockReservation => replica.Ready && !replica.Persistence.MayStamp && !log.IsBlocked;

    // Only when a client or a leader waits for the disk anyway. A thread that is not a loop may be the one that
    // receives heartbeats.
    private bool MayWaitForDisk =>
        PollLoop.Current is not null && (Gate.AwaitingSync > 0 || replica.Quorum.AwaitsSync);

    /// <summary>Begins recovery from the log.</summary>
    public void Start(ITimerScheduler timers)
    {
        (_timers, replica.Quorum.Thrift.IsEnabled) = (timers, true);
        log.Start(timers);
    }

    /// <summary>Closes the log and fails the clients that still wait.</summary>
    /// <param name="isInOrder">False if the store failed in the middle of a turn.</param>
    public void Stop(bool isInOrder)
    {
        if (isInOrder)
            Peers.PublishWaiting();
        log.Stop(isInOrder);
        Uncommitted.Abandon(Ended);
        Gate.AbandonAll(Ended);
        replica.Dispose();
    }

    /// <summary>Applies a peer's message. Mutations that arrive here are never published again.</summary>
    public void Receive(PeerMessage message, IActorRef sender)
    {
        Peers.Learn(message, sender);
        if (message is EarlyMutations early)
            _early.Add(early.Mutations);
        else
            Deliver(message);
        while (_early.Take() is { } next)
            Deliver(next);
    }

    /// <summary>Asks further peers for the answers that are overdue.</summary>
    public void OnHedgeDue()
    {
        _isHedgeTimed = false;
        HedgeWhenDue();
    }

    /// <summary>Takes in a part or a probe. Returns the message that it completes; null for none.</summary>
    public PeerMessage? Join(PartMessage part, IActorRef sender)
    {
        // A probe alone shows no progress.
        if (part is not WindowProbe { IsEcho: false })
        {
            replica.Markers.NoteTransfer(part.Replica);
            if (Peers.Large.IsOfLongTransfer(part, sender.Path.Address))
                replica.Health.NoteLongTurn(part.Replica);
        }
        try
        {
            // The sender waits for a log that is behind, but not for a full disk.
            return Peers.Large.Receive(part, sender, hasRoom: log.MayReceive(part) || log.IsBlocked);
        }
        catch (FormatException error)
        {
            operatorLog.Unreadable(sender.Path.Address, error.Message);
            return null;
        }
    }

    /// <summary>Does the periodic work.</summary>
    /// <param name="isStopping">True once the node has been told to stop.</param>
    public void Tick(bool isStopping)
    {
        replica.Leadership.Declines = isStopping || Peers.IsLeaving || log.IsBlocked || replica.Disks.IsAvoided
            || replica.Data.Writes.Disk.Own.Refusal is not null;
        replica.Tick();
        replica.Flush();
        log.Tick();
        Uncommitted.Settle(log.Answerable, isTick: true);
        Peers.PublishWaiting();
        Peers.Large.Tick();
        Departure.Observe();
        operatorLog.Observe();
        operatorLog.Blocked(log.Refusal ?? replica.Data.Writes.Disk.Own.Refusal);
    }

    /// <summary>Carries out the replica's outbox. Every turn ends with this.</summary>
    /// <param name="isEndOfRound">True after a <see cref="Flush"/>: one fsync then covers the whole round.</param>
    public void Drain(bool isEndOfRound = false)
    {
        var outbox = replica.Outbox;
        var isWritten = log.Write(outbox.Items);
        while (Gate.TryTakeEffect(isWritten, out var held))
            Send(held);
        foreach (var effect in outbox.Effects)
        {
            if (Gate.MaySend(effect, isWritten))
                Send(effect);
        }
        // Peers work while this node syncs, or runs its next commands.
        if (isEndOfRound || (outbox.Items.Count > 0 && !_isFlushing))
            ActorEngine.SendDeferred();
        outbox.Clear();
        Settle(isWritten, isEndOfRound);
        if (replica.NeedsFlush && (!log.DefersFlush || replica.Groups.NeedsFlush))
            QueueFlush();
    }

    /// <summary>The same after a batch, but leaves an empty outbox to the end of the round.</summary>
    public void DrainAfterBatch()
    {
        if (!_isFlushQueued || replica.Outbox.Items.Count + replica.Outbox.Effects.Count > 0)
            Drain();
    }

    /// <summary>
    /// Ends a round in one turn, so that a peer gets the mutations and the replies that wait for them in one write.
    /// </summary>
    public void EndRound(RemoteExecution remote)
    {
        _isFlushing = true;
        replica.Flush();
        Drain();
        if (remote.NeedsFlush)
        {
            remote.Flush(beforeRound: ActorEngine.SendDeferred);
            replica.Flush();
        }
        _isFlushQueued = _isFlushing = false;
        if (remote.NeedsFlush)
            QueueFlush();
        HedgeWhenDue();
    }

    /// <summary>Holds a batch's replies until a peer has logged all that this node has written so far.</summary>
    public void HoldForCopy(ClientBatch batch, BatchStatus status)
    {
        _copiedOrigin = replica.Incarnation;
        Gate.HoldForCopy(batch, status, replica.CopyWait.Request(), log.Awaited);
        if (!log.DefersFlush)
            QueueFlush();
    }

    /// <summary>Holds a batch's replies until a majority has logged the writes up to a mark.</summary>
    public void HoldForCommit(ClientBatch batch, BatchStatus status, StreamMark mark, bool awaitsCopy)
    {
        _copiedOrigin = awaitsCopy ? replica.Incarnation : _copiedOrigin;
        Uncommitted.Hold(batch, status, mark, log.Awaited, awaitsCopy ? replica.CopyWait.Request() : 0);
        if (!log.DefersFlush)
            QueueFlush();
    }

    /// <summary>Sends the store a <see cref="Flush"/> at the end of this round.</summary>
    public void QueueFlush()
    {
        if (_isFlushQueued)
            return;
        _isFlushQueued = true;
        _flush.TellAtEndOfRound();
    }

    private void Settle(bool isWritten, bool isEndOfRound)
    {
        // Report a full disk at once, since space may be back before the next tick. Only a tick reports the recovery,
        // which limits the number of lines.
        if (log.IsBlocked)
            operatorLog.Blocked(log.Refusal);
        if (!isWritten && log.Refusal is { } refusal)
        {
            // The node can't know when there will be space. Peers see a gap, and are backfilled from the backlog.
            Gate.DropEffects();
            // Not the refusal's own error code: that tells clients that nothing was applied.
            Gate.Abandon(Unsettled + refusal, keepsReads: log.AnswersReads);
        }
        Uncommitted.Settle(log.Answerable, isTick: false);
        if (Gate.AwaitingCopy > 0)
            SettleCopies();
        if (isEndOfRound)
            log.SyncIfDue(MayWaitForDisk);
        else if (log.IsSyncDue)
            QueueFlush();
        log.SnapshotIfDue();
        Gate.Release(log.Answerable);
        if (replica.Disks.IsOverdue && !replica.Persistence.HasUnwritten && Gate.AwaitingSync > 0)
            GiveUpReplies();
    }

    private void SettleCopies()
    {
        var copies = replica.CopyWait;
        if (_copiedOrigin != replica.Incarnation)
        {
            Gate.AbandonUncopied(Uncopied, keepsReads: false);
            return;
        }
        // The log must say that replies no longer wait, before one leaves without a copy.
        var isAlone = copies.Released == long.MaxValue;
        Gate.ReleaseCopied(copies.Released, leastAwaited: isAlone ? log.Awaited : 0, log.Answerable);
        if (copies.State == CopyState.Refusing)
            Gate.AbandonUncopied(Uncopied, keepsReads: true);
    }

    // The clients of healthy nodes must not wait for this disk, and its own clients not for ever.
    private void GiveUpReplies()
    {
        var cause = replica.Disks.Own.Describe(replica.Administration.Settings.Name);
        Gate.Abandon(
            $"TIMEOUT {cause}; the last request may or may not have been applied",
            batch => batch.IsForwarded || replica.Disks.IsHung);
    }

    // One timer serves many rounds, since starting it wakes another thread.
    private void Deliver(PeerMessage message)
    {
        log.Hear(message);
        // What cannot be logged is dropped. The numbers show the gap, and it is backfilled later.
        if (log.MayReceive(message))
            replica.Receive(message);
    }

    private void HedgeWhenDue()
    {
        if (_isHedgeTimed)
            return;
        if (IsHedgeDue(replica.Quorum.Thrift.HedgeAtMs))
            replica.Quorum.Hedge();
        if (IsHedgeDue(replica.CopyWait.HedgeAtMs))
            replica.CopyWait.Hedge();
        if (IsHedgeDue(replica.Quorum.Commits.HedgeAtMs))
            replica.Quorum.Commits.Hedge();
        if (IsHedgeDue(Peers.PublicationDueAtMs))
            Peers.PublishWaiting();
    }

    // Starts the timer for one that is still to come.
    private bool IsHedgeDue(long? atMs)
    {
        if (atMs - replica.ElapsedMs is not { } leftMs)
            return false;
        if (leftMs <= 0)
            return true;
        // The one that is running ends soon enough.
        if (_isHedgeTimed)
            return false;
        _isHedgeTimed = true;
        _timers.StartSingleTimer(HedgeDue.Instance, HedgeDue.Instance, TimeSpan.FromMilliseconds(leftMs));
        return false;
    }

    private void Send(in Effect effect)
    {
        switch (effect.Kind)
        {
            case EffectKind.Publish:
                var message = effect.Message is Mutations mutations ? AttachEvents(mutations) : effect.Message;
                // Whoever waits for these sends another message after them, which does not wait.
                ActorEngine.LetSendsWait((effect.Message as Mutations)?.Origin == replica.Incarnation);
                var isAwaited = Gate.AwaitingCopy + Uncommitted.Count > 0;
                if (isAwaited && message is Mutations plain && plain.Origin == replica.Incarnation)
                    Peers.PublishForCopy(plain);
                else
                    Peers.Publish(message);
                ActorEngine.LetSendsWait(mayWait: false);
                break;
            case EffectKind.Send:
                Peers.Send(effect.Replica, effect.Message);
                break;
            case EffectKind.Announce:
                Peers.Announce(effect.Message);
                break;
            default:
                Peers.Broadcast(effect.Message);
                break;
        }
    }
}

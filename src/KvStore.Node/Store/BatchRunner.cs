using KvStore.Commands.Dispatch;
using KvStore.Commands.Forwarding;
using KvStore.Commands.Sharing;
using KvStore.Commands.Slices;
using KvStore.Node.Clients;
using KvStore.Node.Polling;
using KvStore.Node.Shards;

namespace KvStore.Node.Store;

/// <summary>
/// Runs clients' batches on a shard, and hands each to the shard's <see cref="ReplyGate"/>, which returns it to its
/// connection or keeps it while it waits. Used on the store's turn.
/// </summary>
internal sealed class BatchRunner(Shard shard, CommandDispatcher dispatcher, PeerLinks links, IActorRef store)
{
    private readonly ReplyGate _gate = shard.Gate;
    private readonly Reminder _nextSlice = new(store, NextSlice.Instance);
    private readonly ForwardedRunner _forwarded = new(shard, new ForwardedExecutor(dispatcher.Executor), links);
    private bool _isSliceQueued;

    /// <summary>Runs a batch that has arrived or resumed.</summary>
    public void Run(ClientBatch batch)
    {
        if (_gate.Admits(batch, shard.AwaitsClockReservation))
        {
            Execute(batch);
            return;
        }
        shard.Replica.Persistence.ExtendClockReservation();
        shard.Drain();
    }

    /// <summary>Runs or returns the batches whose wait is over, after the invalidations of this turn.</summary>
    public void RunWaiting()
    {
        _forwarded.RunWaiting();
        dispatcher.Executor.Tracking.Flush();
        while (_gate.TryAdmit(shard.AwaitsClockReservation, out var batch))
            Execute(batch);
        while (_gate.TryResume(out var resumed))
            Run(resumed);
        _gate.ReturnHeld(shard.Log.Answerable);
        _gate.ReturnAnnounced(shard.Log.Answerable);
    }

    /// <summary>Handles a message about clients; false for any other.</summary>
    public bool Receive(object message)
    {
        switch (message)
        {
            case ClientGone gone:
                dispatcher.Executor.End(gone.Session);
                return true;
            case NextSlice:
                _isSliceQueued = false;
                // Another long command may be waiting too.
                if (_gate.GrantSlice())
                    QueueSlice();
                return true;
            default:
                return false;
        }
    }

    private void Execute(ClientBatch batch)
    {
        var log = shard.Log;
        var isReadOnly = log.AnswersReads;
        var lastChange = links.LastChange;
        var status = dispatcher.Run(batch.Commands, batch.Session);
        if (links.LastChange != lastChange)
            batch.Session.Announcement = links.AwaitPeers();
        else if (batch.Session.Announcement is { IsOver: true })
            batch.Session.Announcement = null;
        // Start the write phase now even if no reply waits for it, before the read phase goes stale.
        var write = dispatcher.StartWritePhase(batch.Session);
        shard.Drain();
        if (write is null || status == BatchStatus.Suspended)
            _gate.Return(batch, status, isReadOnly, log.Awaited, log.Answerable);
        else
            _gate.AwaitVoters(batch, status, write, log.Awaited);
        if (status == BatchStatus.Suspended && batch.Session.Waiting is SlicedReply)
            QueueSlice();
    }

    private void QueueSlice()
    {
        if (_isSliceQueued)
            return;
        _isSliceQueued = true;
        _nextSlice.TellAtEndOfRound();
    }
}

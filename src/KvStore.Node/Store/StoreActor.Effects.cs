using KvStore.Core.Replication.Context;
using KvStore.Engine;
using KvStore.Loop;
using KvStore.Protocol.Peer;

namespace KvStore.Node.Store;

/// <content>What the replica asked for: the log first, then messages and replies that build on it.</content>
public sealed partial class StoreActor
{
    // Where its own clients wait for the disk anyway, and no coordinator could be answered meanwhile. A thread that is
    // no loop may be the one on which heartbeats come in.
    private bool MayWaitForDisk =>
        PollLoop.Current is not null && _gate.Count(HoldReason.Sync) > 0 && !_replica.Quorum.AwaitsSync;

    private void DrainOutbox(bool isEndOfRound = false)
    {
        var outbox = _replica.Outbox;
        var isWritten = _log.Write(outbox.Items);
        while (_gate.TryTakeEffect(isWritten, out var held))
            Send(held);
        foreach (var effect in outbox.Effects)
        {
            if (_gate.MaySend(effect, isWritten))
                Send(effect);
        }
        // Peers work while this node syncs and answers.
        if (outbox.Items.Count > 0)
            ActorEngine.SendDeferred();
        outbox.Clear();
        Settle(isWritten, isEndOfRound);
        WakeForBallots();
        if (_replica.NeedsFlush && (!_log.DefersFlush || _replica.Quorum.NeedsFlush))
            QueueFlush();
    }

    private void QueueFlush()
    {
        if (_flushIsQueued)
            return;
        _flushIsQueued = true;
        _flush.TellAtEndOfRound();
    }

    private void WakeForBallots()
    {
        if (_replica.Quorum.BallotsDueMs is not { } dueMs || _ballotsDueAtMs <= _replica.ElapsedMs + dueMs)
            return;
        _ballotsDueAtMs = _replica.ElapsedMs + dueMs;
        Timers.StartSingleTimer(BallotsDue.Instance, BallotsDue.Instance, TimeSpan.FromMilliseconds(dueMs));
    }

    private void QueueSlice()
    {
        if (_sliceIsQueued)
            return;
        _sliceIsQueued = true;
        _nextSlice.TellAtEndOfRound();
    }

    private void Settle(bool isWritten, bool isEndOfRound)
    {
        // At once, since space may be back before the next tick. Only a tick says that it is, which bounds the lines.
        if (_log.IsBlocked)
            _operatorLog.Blocked(_log.Refusal);
        if (!isWritten && _log.Refusal is { } refusal)
        {
            // The node can't know when there will be space. What it published meanwhile is a gap for the peers, and
            // backfilled from the backlog.
            _gate.DropEffects();
            // Not with the code of a refusal: clients ask another node then, and this may have been applied.
            _gate.Abandon(Unsettled + refusal, keepsReads: _log.AnswersReads);
        }
        // One sync covers a round: a peer's mutations, and the question behind them whether they are held.
        if (isEndOfRound)
            _log.SyncIfDue(MayWaitForDisk);
        else if (_log.IsSyncDue)
            QueueFlush();
        _log.SnapshotIfDue();
        _gate.Release(_log.Answerable, mayContinue: _log.AnswersOnItsTurn);
    }

    private void Send(in Effect effect)
    {
        switch (effect.Kind)
        {
            case EffectKind.Publish:
                _link.Publish(MutationsTopic, effect.Message, PeerCodec.SizeOf(effect.Message));
                break;
            case EffectKind.Send:
                _peers.Send(effect.Replica, effect.Message);
                break;
            default:
                _peers.Broadcast(effect.Message);
                break;
        }
    }
}

using System.Diagnostics.CodeAnalysis;
using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Messaging;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Context;
using KvStore.Node.Clients;

namespace KvStore.Node.Shards;

/// <summary>
/// Holds what may not pass yet, for one <see cref="HoldReason"/> each: batches that may not be executed, replies that
/// may not leave, and messages to peers that may not be sent. For each reason what came first passes first. It holds
/// at most one batch for each connection, so the gateway's limit of clients bounds it, and the messages of the turns
/// in which the log changes its segment. Used on the store's turn only.
/// </summary>
internal sealed class ReplyGate
{
    private readonly Queue<ClientBatch> _awaitingClock = new();
    private readonly List<ClientBatch> _suspended = [];

    // Batches that block or wait for another group. There may be many, so they are not searched but woken.
    private readonly Dictionary<ClientSession, ClientBatch> _blocked = [];
    private readonly Queue<ClientBatch> _woken = new();

    // So many of the suspended batches are tried again, whatever they wait for.
    private int _retries;

    // Replies wait until so many items of the log are written, or synced.
    private readonly Queue<(long Items, ClientBatch Batch, BatchStatus Status)> _awaitingSync = new();
    private readonly List<(long Items, ClientBatch Batch, BatchStatus Status)> _awaitingPeers = [];
    private readonly Queue<Effect> _awaitingWrite = new();

    /// <summary>The batches that are held for <see cref="HoldReason.WriteWindow"/>.</summary>
    public WriterQueue Writers { get; init; } = new(reserveBytes: 0);

    /// <summary>Those that wait for the message window instead.</summary>
    public WriterQueue Publishers { get; } = new(PeerLinks.MarkBytes / 2);

    /// <summary>Called with each error that replaces the replies of a batch.</summary>
    public Action<string>? Failed { get; set; }

    /// <summary>True if <see cref="TryResume"/> has a batch that was in a blocking command.</summary>
    public bool HasWoken => _woken.Count > 0;

    /// <summary>How many batches, or messages to peers, are held for a reason.</summary>
    public int Count(HoldReason reason) => reason switch
    {
        HoldReason.ClockReservation => _awaitingClock.Count,
        HoldReason.WriteWindow => Writers.Count + Publishers.Count,
        HoldReason.Suspension => _suspended.Count + _blocked.Count + _woken.Count,
        HoldReason.Sync => _awaitingSync.Count,
        HoldReason.Announcement => _awaitingPeers.Count,
        _ => _awaitingWrite.Count,
    };

    /// <summary>
    /// Whether a batch may be executed now; otherwise it is held for <see cref="HoldReason.ClockReservation"/>.
    /// </summary>
    /// <param name="batch">The batch.</param>
    /// <param name="awaitsClockReservation">
    /// Whether nothing can be written before a clock reservation is synced.
    /// </param>
    public bool Admits(ClientBatch batch, bool awaitsClockReservation)
    {
        if (!awaitsClockReservation || !batch.Commands.HasWritesAhead)
            return true;
        Hold(HoldReason.ClockReservation, batch);
        _awaitingClock.Enqueue(batch);
        return false;
    }

    /// <summary>Takes out the next batch that a clock reservation has kept waiting, once none does.</summary>
    public bool TryAdmit(bool awaitsClockReservation, [NotNullWhen(true)] out ClientBatch? batch)
    {
        batch = null;
        if (awaitsClockReservation || !_awaitingClock.TryDequeue(out batch))
            return false;
        batch.HeldFor = null;
        return true;
    }

    /// <summary>
    /// Has the suspended batches tried again before they have what they wait for: a message has come for one of their
    /// clients.
    /// </summary>
    public void RetrySuspended() => _retries = _suspended.Count;

    /// <summary>Resumes a connection's batch next, if it is held in a blocking command.</summary>
    public void Wake(ClientSession session)
    {
        if (_blocked.Remove(session, out var batch))
            _woken.Enqueue(batch);
    }

    /// <summary>
    /// Has the long command or batch go on that has waited longest for its next slice of the store's time; false where
    /// none waits.
    /// </summary>
    public bool GrantSlice()
    {
        foreach (var batch in _suspended)
        {
            if (batch.Session.Waiting is not SliceWait { IsOver: false } command)
                continue;
            command.GoOn();
            return true;
        }
        return false;
    }

    /// <summary>Takes out the next batch whose command has what it has waited for.</summary>
    public bool TryResume([NotNullWhen(true)] out ClientBatch? batch)
    {
        if (_woken.TryDequeue(out batch))
        {
            batch.HeldFor = null;
            return true;
        }
        var at = _retries > 0 ? 0 : _suspended.FindIndex(static b => b.MayResume);
        if (at < 0 || _suspended.Count == 0)
            return false;
        _retries = Math.Max(0, _retries - 1);
        batch = _suspended[at];
        _suspended.RemoveAt(at);
        batch.HeldFor = null;
        return true;
    }

    /// <summary>
    /// Gives a batch that was executed back to its connection if its replies may leave; otherwise it is held for
    /// <see cref="HoldReason.Sync"/>, or for <see cref="HoldReason.Suspension"/> where it was not executed to its end.
    /// </summary>
    /// <param name="batch">The batch.</param>
    /// <param name="status">Where its run ended.</param>
    /// <param name="isReadOnly">
    /// Whether it was executed while all writes were refused, and its replies wait for nothing.
    /// </param>
    /// <param name="awaited">How many items of the log its replies wait for.</param>
    /// <param name="answerable">For how many items replies may leave now.</param>
    public void Return(ClientBatch batch, BatchStatus status, bool isReadOnly, long awaited, long answerable)
    {
        if (status == BatchStatus.Suspended)
        {
            Hold(HoldReason.Suspension, batch);
            if (batch.Session.Waiting is { IsWoken: true, IsOver: false })
                _blocked.Add(batch.Session, batch);
            else
                _suspended.Add(batch);
            batch.OnSuspended();
        }
        else if (batch.Session.Announcement is { IsOver: false })
        {
            Hold(HoldReason.Announcement, batch);
            _awaitingPeers.Add((isReadOnly ? 0 : awaited, batch, status));
        }
        else if (isReadOnly || awaited <= answerable)
        {
            batch.OnExecuted(status);
        }
        else
        {
            Hold(HoldReason.Sync, batch);
            _awaitingSync.Enqueue((awaited, batch, status));
        }
    }

    /// <summary>Has the batches whose changes have reached the peers wait for the log alone.</summary>
    /// <param name="answerable">As for <see cref="Return"/>.</param>
    public void ReturnAnnounced(long answerable)
    {
        for (var i = 0; i < _awaitingPeers.Count; i++)
        {
            var (items, batch, status) = _awaitingPeers[i];
            if (batch.Session.Announcement is { IsOver: false })
                continue;
            _awaitingPeers.RemoveAt(i--);
            (batch.HeldFor, batch.Session.Announcement) = (null, null);
            Return(batch, status, isReadOnly: false, items, answerable);
        }
    }

    /// <summary>Gives back the batches whose replies wait for no more than so many items.</summary>
    /// <param name="answerable">So many.</param>
    public void Release(long answerable)
    {
        while (_awaitingSync.TryPeek(out var first) && first.Items <= answerable)
        {
            _awaitingSync.Dequeue();
            GiveBack(first.Batch, first.Status);
        }
    }

    /// <summary>
    /// Gives all batches that were executed back with an error in place of their replies, and closes the connections:
    /// what was executed may or may not outlive this process, and the client shall know.
    /// </summary>
    /// <param name="error">The error.</param>
    /// <param name="keepsReads">A batch that only reads gets its replies.</param>
    public void Abandon(string error, bool keepsReads)
    {
        while (_awaitingSync.TryDequeue(out var held))
        {
            if (keepsReads && !held.Batch.Commands.HasWrites)
            {
                GiveBack(held.Batch, held.Status);
                continue;
            }
            Fail(held.Batch, error);
            GiveBack(held.Batch, BatchStatus.Close);
        }
    }

    /// <summary>Fails some of the batches whose replies wait for the log.</summary>
    public void Abandon(string error, Func<ClientBatch, bool> isGivenUp)
    {
        for (var left = _awaitingSync.Count; left > 0; left--)
        {
            var held = _awaitingSync.Dequeue();
            if (isGivenUp(held.Batch))
            {
                Fail(held.Batch, error);
                GiveBack(held.Batch, BatchStatus.Close);
            }
            else
            {
                _awaitingSync.Enqueue(held);
            }
        }
    }

    /// <summary>Fails all batches, whatever they wait for: the node ends.</summary>
    public void AbandonAll(string error)
    {
        Abandon(error, keepsReads: false);
        List<ClientBatch> others =
        [
            .. _awaitingPeers.Select(static held => held.Batch), .. _suspended, .. _blocked.Values, .. _woken,
            .. _awaitingClock,
        ];
        while (Writers.TryTake(out var writer) || Publishers.TryTake(out writer))
            others.Add(writer);
        _awaitingPeers.Clear();
        _suspended.Clear();
        _blocked.Clear();
        _woken.Clear();
        _awaitingClock.Clear();
        foreach (var batch in others)
        {
            Fail(batch, error);
            GiveBack(batch, BatchStatus.Close);
        }
    }

    /// <summary>
    /// Whether a message to peers may leave now; otherwise it is held for <see cref="HoldReason.SegmentChange"/>.
    /// </summary>
    /// <param name="effect">The message.</param>
    /// <param name="isWritten">Whether all that the replica wanted written is in the log.</param>
    public bool MaySend(in Effect effect, bool isWritten)
    {
        if (isWritten || !effect.AfterWrite)
            return true;
        _awaitingWrite.Enqueue(effect);
        return false;
    }

    /// <summary>Takes out the next message that has waited for the log, once all is written.</summary>
    public bool TryTakeEffect(bool isWritten, out Effect effect)
    {
        effect = default;
        return isWritten && _awaitingWrite.TryDequeue(out effect);
    }

    /// <summary>Forgets the messages that wait for the log, which the node can't write before there is space.</summary>
    public void DropEffects() => _awaitingWrite.Clear();

    private void Fail(ClientBatch batch, string error)
    {
        batch.Commands.Abandon(error);
        Failed?.Invoke(error);
    }

    private static void Hold(HoldReason reason, ClientBatch batch)
    {
        if (batch.HeldFor is { } earlier)
            throw new InvalidOperationException($"A batch that is held for {earlier} can't be held for {reason} too.");
        batch.HeldFor = reason;
    }

    private static void GiveBack(ClientBatch batch, BatchStatus status)
    {
        // From the call on the batch is its connection's.
        batch.HeldFor = null;
        batch.OnExecuted(status);
    }
}

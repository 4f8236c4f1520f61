using KvStore.Core.Replication.Context;
using KvStore.Node.Clients;
using KvStore.Serving.Pipeline;

namespace KvStore.Node.Shards;

/// <summary>
/// Holds the replies that await the disk or the peers, and the messages to peers that promise what is not written yet.
/// It has at most one batch for each connection, and the messages of the turns in which the log changes its segment.
/// Used on the store's turn only.
/// </summary>
internal sealed class ReplyGate
{
    // Replies wait until so many items of the log are written, or synced.
    private readonly Queue<(long Items, ClientBatch Batch, BatchStatus Status)> _awaitingSync = new();
    private readonly List<(long Items, ClientBatch Batch, BatchStatus Status)> _awaitingPeers = [];

    // Replies wait until a peer has this node's mutations up to a number, and then for the log.
    private readonly Queue<(long Mutation, long Items, ClientBatch Batch, BatchStatus Status)> _awaitingCopy = new();
    private readonly Queue<Effect> _awaitingWrite = new();

    /// <summary>Called with each error that replaces the replies of a batch.</summary>
    public Action<string>? Failed { get; set; }

    /// <summary>The batches whose replies wait for the log.</summary>
    public int AwaitingSync => _awaitingSync.Count;

    /// <summary>The batches whose replies wait for a copy on a peer.</summary>
    public int AwaitingCopy => _awaitingCopy.Count;

    /// <summary>Holds a batch until a peer has a mutation. Then it goes on as with <see cref="Return"/>.</summary>
    public void HoldForCopy(ClientBatch batch, BatchStatus status, long mutation, long awaited) =>
        _awaitingCopy.Enqueue((mutation, awaited, batch, status));

    /// <summary>Ends the waits for a copy of the mutations up to a number.</summary>
    /// <param name="released">That number.</param>
    /// <param name="leastAwaited">The replies also wait for so many items of the log.</param>
    /// <param name="answerable">As for <see cref="Return"/>.</param>
    public void ReleaseCopied(long released, long leastAwaited, long answerable)
    {
        while (_awaitingCopy.TryPeek(out var first) && first.Mutation <= released)
        {
            _awaitingCopy.Dequeue();
            Return(first.Batch, first.Status, isReadOnly: false, Math.Max(first.Items, leastAwaited), answerable);
        }
    }

    /// <summary>As <see cref="Abandon(string, bool)"/>, for the batches that wait for a copy.</summary>
    public void AbandonUncopied(string error, bool keepsReads)
    {
        while (_awaitingCopy.TryDequeue(out var held))
            Abandon(held.Batch, held.Status, error, keepsReads);
    }

    /// <summary>Gives a batch that was executed back to its connection, as soon as its replies may leave.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="status">Where its run ended.</param>
    /// <param name="isReadOnly">
    /// Whether it was executed while all writes were refused, and its replies wait for nothing.
    /// </param>
    /// <param name="awaited">How many items of the log its replies wait for.</param>
    /// <param name="answerable">For how many items replies may leave now.</param>
    public void Return(ClientBatch batch, BatchStatus status, bool isReadOnly, long awaited, long answerable)
    {
        if (batch.Session.Announcement is { IsOver: false })
            _awaitingPeers.Add((isReadOnly ? 0 : awaited, batch, status));
        else if (isReadOnly || awaited <= answerable)
            batch.OnExecuted(status);
        else
            _awaitingSync.Enqueue((awaited, batch, status));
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
            batch.Session.Announcement = null;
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
            first.Batch.OnExecuted(first.Status);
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
        AbandonUncopied(error, keepsReads);
        while (_awaitingSync.TryDequeue(out var held))
            Abandon(held.Batch, held.Status, error, keepsReads);
    }

    /// <summary>Fails some of the batches whose replies wait for the log.</summary>
    public void Abandon(string error, Func<ClientBatch, bool> isGivenUp)
    {
        for (var left = _awaitingSync.Count; left > 0; left--)
        {
            var held = _awaitingSync.Dequeue();
            if (isGivenUp(held.Batch))
                Fail(held.Batch, error);
            else
                _awaitingSync.Enqueue(held);
        }
    }

    /// <summary>Fails all batches, whatever they wait for: the node ends.</summary>
    public void AbandonAll(string error)
    {
        Abandon(error, keepsReads: false);
        _awaitingPeers.ForEach(held => Fail(held.Batch, error));
        _awaitingPeers.Clear();
    }

    /// <summary>Whether a message to peers may leave now; otherwise it is held until the log has it.</summary>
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

    /// <summary>Gives a batch back with an error in place of its replies, and closes its connection.</summary>
    public void Fail(ClientBatch batch, string error)
    {
        var isResumable = batch.Session.IsResumable;
        batch.Commands.Abandon(isResumable ? $"RESUME {error}" : error);
        Failed?.Invoke(error);
        batch.OnExecuted(BatchStatus.Close);
    }

    private void Abandon(ClientBatch batch, BatchStatus status, string error, bool keepsReads)
    {
        if (keepsReads && !batch.Commands.HasWrites)
            batch.OnExecuted(status);
        else
            Fail(batch, error);
    }
}

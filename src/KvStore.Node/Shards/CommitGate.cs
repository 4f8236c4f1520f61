using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Node.Clients;
using KvStore.Serving.Pipeline;

namespace KvStore.Node.Shards;

/// <summary>
/// Holds the replies that may show a write which no majority has logged. They then go on through the
/// <see cref="ReplyGate"/>. It has at most one batch for each connection. Used on the store's turn only.
/// </summary>
internal sealed class CommitGate(Replica replica, ReplyGate next)
{
    private const string Uncommitted =
        "TIMEOUT no majority has confirmed the data; the last request may or may not have been applied";

    private readonly Commits _commits = replica.Quorum.Commits;
    private readonly Queue<Held> _held = new();

    public int Count => _held.Count;

    /// <summary>Holds a batch that has run.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="status">Where its run ended.</param>
    /// <param name="mark">The writes that it may show.</param>
    /// <param name="awaited">How many items of the log its replies also wait for.</param>
    /// <param name="copy">The mutation of this node whose copy they also wait for; 0 for none.</param>
    public void Hold(ClientBatch batch, BatchStatus status, StreamMark mark, long awaited, long copy) =>
        _held.Enqueue(new(batch, status, mark, awaited, copy, replica.Groups.RunningMs));

    /// <summary>Passes on the batches whose writes are committed, and fails those that cannot expect it.</summary>
    /// <param name="answerable">For how many items of the log replies may leave now.</param>
    /// <param name="isTick">Only a tick gives a batch up, since that depends on time alone.</param>
    public void Settle(long answerable, bool isTick)
    {
        while (_held.TryPeek(out var first))
        {
            var standing = _commits.StandingOf(first.Mark);
            if (standing == CommitStanding.Open && !(isTick && IsOverdue(first)))
                return;
            _held.Dequeue();
            if (standing != CommitStanding.Committed)
                next.Fail(first.Batch, Uncommitted);
            else if (first.Copy > 0)
                next.HoldForCopy(first.Batch, first.Status, first.Copy, first.Awaited);
            else
                next.Return(first.Batch, first.Status, isReadOnly: false, first.Awaited, answerable);
        }
    }

    /// <summary>Fails all batches.</summary>
    public void Abandon(string error)
    {
        while (_held.TryDequeue(out var held))
            next.Fail(held.Batch, error);
    }

    private bool IsOverdue(in Held held) => replica.Groups.RunningMs - held.SinceMs >= _commits.PatienceMs;

    private readonly record struct Held(
        ClientBatch Batch, BatchStatus Status, StreamMark Mark, long Awaited, long Copy, long SinceMs);
}

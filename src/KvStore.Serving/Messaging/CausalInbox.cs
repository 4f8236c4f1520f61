using KvStore.Core;
using KvStore.Core.Replication.Messages;

namespace KvStore.Serving.Messaging;

/// <summary>
/// Delays the messages that peers have published until this node has applied the writes that preceded them. Each
/// sender's batches are delivered in order and at most once. At a limit they are delivered early, never dropped.
/// </summary>
/// <param name="covers">Whether this node has applied a position.</param>
/// <param name="fetch">Asks peers for the missing mutations of a position.</param>
/// <param name="deliver">Passes a batch to this node's subscribers.</param>
public sealed class CausalInbox(
    Func<VersionVector, bool> covers, Action<VersionVector> fetch, Action<PublishedBatch> deliver)
{
    /// <summary>Mutations that have not followed their message after this time were probably lost.</summary>
    public const long FetchAfterMs = 100;

    /// <summary>Enough for several backfills. After it, the writes may be lost with their node.</summary>
    public const long MaxWaitMs = 2000;

    /// <summary>
    /// The memory for one sender's batches. Half the default of <c>kv.limits.subscriber</c>, so that delivering them
    /// at once does not cut a subscriber off.
    /// </summary>
    public const long MaxQueuedBytes = 16 << 20;

    /// <summary>The memory of a batch beside its messages, roughly.</summary>
    private const int BatchBytes = 256;

    /// <summary>A sender that was silent for this long is forgotten, since it may be gone.</summary>
    private const long ForgetAfterMs = 60_000;

    private readonly Dictionary<IncarnationId, Sender> _senders = [];
    private int _waiting;

    /// <summary>Delivers or queues a batch.</summary>
    public void Receive(PublishedBatch batch, long nowMs)
    {
        ArgumentNullException.ThrowIfNull(batch);
        if (!_senders.TryGetValue(batch.Sender, out var sender))
            _senders.Add(batch.Sender, sender = new Sender());
        if (batch.Number <= sender.LastNumber)
            return;
        (sender.LastNumber, sender.HeardAtMs) = (batch.Number, nowMs);
        sender.Batches.Enqueue((batch, nowMs));
        sender.SizeBytes += batch.Messages.Length + BatchBytes;
        _waiting++;
        Release(sender, nowMs);
    }

    /// <summary>Delivers the batches whose wait is over. Call it whenever mutations may have been applied.</summary>
    public void Release(long nowMs)
    {
        if (_waiting == 0)
            return;
        foreach (var sender in _senders.Values)
            Release(sender, nowMs);
    }

    /// <summary>Fetches overdue mutations. Call it about ten times a second.</summary>
    public void Tick(long nowMs)
    {
        Release(nowMs);
        foreach (var (id, sender) in _senders)
        {
            if (sender.Batches.TryPeek(out var first) && nowMs - first.ArrivedAtMs >= FetchAfterMs)
                fetch(first.Batch.Position);
            else if (nowMs - sender.HeardAtMs >= ForgetAfterMs)
                _senders.Remove(id);
        }
    }

    private void Release(Sender sender, long nowMs)
    {
        while (sender.Batches.TryPeek(out var first))
        {
            var isAtLimit = sender.SizeBytes > MaxQueuedBytes || nowMs - first.ArrivedAtMs >= MaxWaitMs;
            if (!isAtLimit && !covers(first.Batch.Position))
                return;
            sender.Batches.Dequeue();
            sender.SizeBytes -= first.Batch.Messages.Length + BatchBytes;
            _waiting--;
            deliver(first.Batch);
        }
    }

    private sealed class Sender
    {
        public Queue<(PublishedBatch Batch, long ArrivedAtMs)> Batches { get; } = new();

        public long SizeBytes { get; set; }

        public long LastNumber { get; set; }

        public long HeardAtMs { get; set; }
    }
}

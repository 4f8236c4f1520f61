using KvStore.Core;
using KvStore.Core.Replication.Messages;

namespace KvStore.Serving.Messaging;

/// <summary>
/// Delays the messages that peers have published until this node has applied the writes that preceded them. Each
/// sender's batches are delivered in order and once. At a limit they are delivered early, never dropped.
/// </summary>
/// <param name="covers">Whether this node has applied a position.</param>
/// <param name="fetch">Asks peers for the missing mutations of a position.</param>
/// <param name="deliver">Passes a batch to this node's subscribers.</param>
/// <param name="missed">Called with a sender that no longer has some batches which have not arrived.</param>
public sealed class CausalInbox(
    Func<VersionVector, bool> covers, Action<VersionVector> fetch, Action<PublishedBatch> deliver,
    Action<IncarnationId> missed)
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

    /// <summary>Each restart of a peer adds a node. Beyond this many, the longest silent is forgotten.</summary>
    internal const int MaxNodes = 256;

    /// <summary>The memory of a batch beside its messages, roughly.</summary>
    private const int BatchBytes = 256;

    private readonly Dictionary<IncarnationId, Sender> _senders = [];
    private int _waiting;

    /// <summary>Called with a sender and a number, if its batches up to that one will not come.</summary>
    public Action<IncarnationId, long>? PassedOver { get; init; }

    /// <summary>Delivers or queues a batch.</summary>
    public void Receive(PublishedBatch batch, long nowMs)
    {
        ArgumentNullException.ThrowIfNull(batch);
        var sender = Hear(batch.Sender, nowMs);
        if (batch.Number <= sender.LastNumber)
            return;
        if (batch.Number > sender.LastNumber + 1)
        {
            if (sender.Repeats)
                return;
            sender.Skipped = batch.Number - 1;
        }
        sender.LastNumber = batch.Number;
        sender.Batches.Enqueue((batch, nowMs));
        sender.SizeBytes += SizeOf(batch);
        _waiting++;
        Release(sender, nowMs);
    }

    /// <summary>Says which of a sender's batches have arrived, and skips those that never will.</summary>
    public PublishedReceipt Answer(PublishedMark mark, IncarnationId self, long nowMs)
    {
        ArgumentNullException.ThrowIfNull(mark);
        var sender = Hear(mark.Sender, nowMs);
        // The sender takes a new incarnation of this node for a new receiver, which cannot have missed anything.
        var wasTakenForNew = mark.IsOfGroup && sender.Repeats && mark.Dropped > sender.LastNumber;
        if (mark.Dropped > sender.LastNumber)
        {
            sender.LastNumber = sender.Skipped = mark.Dropped;
            PassedOver?.Invoke(mark.Sender, mark.Dropped);
        }
        if (sender.Skipped > mark.Confirmed || wasTakenForNew)
            missed(mark.Replica);
        (sender.Repeats, sender.Skipped) = (true, 0);
        return new(self, mark.Serial, sender.LastNumber, HasGap: sender.LastNumber < mark.Last);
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
        foreach (var sender in _senders.Values)
        {
            if (sender.Batches.TryPeek(out var first) && nowMs - first.ArrivedAtMs >= FetchAfterMs)
                fetch(first.Batch.Position);
        }
    }

    internal static long SizeOf(PublishedBatch batch) => batch.Messages.Length + BatchBytes;

    private Sender Hear(IncarnationId id, long nowMs)
    {
        if (!_senders.TryGetValue(id, out var sender))
        {
            if (_senders.Count >= MaxNodes
                && _senders.Remove(_senders.MinBy(static known => known.Value.HeardAtMs).Key, out var gone))
                Release(gone, long.MaxValue);
            _senders.Add(id, sender = new Sender());
        }
        sender.HeardAtMs = nowMs;
        return sender;
    }

    private void Release(Sender sender, long nowMs)
    {
        while (sender.Batches.TryPeek(out var first))
        {
            var isAtLimit = sender.SizeBytes > MaxQueuedBytes || nowMs - first.ArrivedAtMs >= MaxWaitMs;
            if (!isAtLimit && !covers(first.Batch.Position))
                return;
            sender.Batches.Dequeue();
            sender.SizeBytes -= SizeOf(first.Batch);
            _waiting--;
            deliver(first.Batch);
        }
    }

    private sealed class Sender
    {
        public Queue<(PublishedBatch Batch, long ArrivedAtMs)> Batches { get; } = new();

        public long SizeBytes { get; set; }

        public long LastNumber { get; set; }

        /// <summary>True once it has sent a mark. Until then, it may be of a release that repeats no batch.</summary>
        public bool Repeats { get; set; }

        /// <summary>The last batch that was skipped since its last mark.</summary>
        public long Skipped { get; set; }

        public long HeardAtMs { get; set; }
    }
}

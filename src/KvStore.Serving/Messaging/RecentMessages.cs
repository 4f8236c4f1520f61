using KvStore.Core;
using KvStore.Core.Replication.Messages;

namespace KvStore.Serving.Messaging;

/// <summary>
/// The batches that this node has delivered lately. Within a group, a message has the same <i>count</i> on every node:
/// the number of its batch, followed by its place there. A <i>position</i> has a count for each sender.
/// </summary>
public sealed class RecentMessages
{
    /// <summary>Several times as long as a client needs to find the next node.</summary>
    public const long LifetimeMs = 30_000;

    /// <summary>Each subscriber that resumes may have all of it searched.</summary>
    public const long MaxBytes = 4 << 20;

    /// <summary>A batch is sent long before it has this many messages.</summary>
    private const int PlaceBits = 24;

    private readonly Dictionary<IncarnationId, Sender> _senders = [];
    private readonly Queue<(PublishedBatch Batch, long Event, long AtMs)> _batches = new();
    private long _bytes;

    /// <summary>Grows whenever a node is met or a sender's count grows.</summary>
    public long Events { get; private set; }

    /// <summary>The last message of each sender that this node has delivered, or never will.</summary>
    public IEnumerable<(IncarnationId Sender, long Count)> Position =>
        _senders.Where(static known => known.Value.Last > 0).Select(static known => (known.Key, known.Value.Last));

    /// <summary>The count of a message, whose place begins at 1.</summary>
    public static long CountOf(long batch, int place) => (batch << PlaceBits) + place;

    /// <summary>Notes that a node exists.</summary>
    public void Meet(IncarnationId node) => SenderOf(node);

    /// <summary>Keeps a batch that has been delivered.</summary>
    public void Add(PublishedBatch batch, long nowMs)
    {
        ArgumentNullException.ThrowIfNull(batch);
        PassOver(batch.Sender, batch.Number - 1);
        var sender = SenderOf(batch.Sender);
        sender.Last = Math.Max(sender.Last, EndOf(batch.Number));
        _batches.Enqueue((batch, ++Events, nowMs));
        _bytes += CausalInbox.SizeOf(batch);
        Trim(nowMs);
    }

    /// <summary>A sender's batches up to this one will not come.</summary>
    public void PassOver(IncarnationId node, long number)
    {
        var sender = SenderOf(node);
        if (number > 0 && EndOf(number) > sender.Last)
            (sender.Last, sender.Gone, sender.GoneEvent) = (EndOf(number), EndOf(number), ++Events);
    }

    /// <summary>Drops the oldest batches beyond the limits.</summary>
    public void Trim(long nowMs)
    {
        while (_batches.TryPeek(out var first) && (_bytes > MaxBytes || nowMs - first.AtMs >= LifetimeMs))
        {
            _bytes -= CausalInbox.SizeOf(_batches.Dequeue().Batch);
            if (_senders.TryGetValue(first.Batch.Sender, out var sender) && EndOf(first.Batch.Number) > sender.Gone)
                (sender.Gone, sender.GoneEvent) = (EndOf(first.Batch.Number), first.Event);
        }
    }

    /// <summary>The batches with messages after a position that a node has given; null if some are gone.</summary>
    public List<PublishedBatch>? After(IReadOnlyDictionary<IncarnationId, long> position, IncarnationId node)
    {
        ArgumentNullException.ThrowIfNull(position);
        // Of a sender that the other node never heard, only the messages since that node came can be missing.
        if (_senders.GetValueOrDefault(node)?.MetEvent is not { } since)
            return null;
        foreach (var (id, sender) in _senders)
        {
            if (position.TryGetValue(id, out var count) ? sender.Gone > count : sender.GoneEvent > since)
                return null;
        }
        return
        [
            .. from kept in _batches
               where position.TryGetValue(kept.Batch.Sender, out var count)
                   ? EndOf(kept.Batch.Number) > count
                   : kept.Event > since
               select kept.Batch,
        ];
    }

    private static long EndOf(long batch) => CountOf(batch + 1, place: 0) - 1;

    private Sender SenderOf(IncarnationId node)
    {
        if (_senders.TryGetValue(node, out var sender))
            return sender;
        if (_senders.Count >= CausalInbox.MaxNodes)
            _senders.Remove(_senders.MinBy(static known => known.Value.MetEvent).Key);
        return _senders[node] = new(++Events);
    }

    private sealed class Sender(long metEvent)
    {
        public long MetEvent => metEvent;

        public long Last { get; set; }

        /// <summary>The messages up to this count are not kept.</summary>
        public long Gone { get; set; }

        public long GoneEvent { get; set; }
    }
}
